// @ts-check
/**
 * A plugin for rolldown that escapes the characters outside of ASCII. One "…" in a message makes V8 keep the whole file with
 * two bytes for each character, in each thread, and makes the file slower to decode and to check against the compile cache.
 */
import { parseSync, Visitor } from "oxc-parser";

/** An escape after a backslash would mean something else. */
const NOT_ASCII = /(?<!\\)[\u0080-\uffff]/g;

/** @param {string} code */
export function toAscii(code) {
	if (code.search(NOT_ASCII) < 0) return code;
	/** A tag such as `String.raw` would see the escapes. @type {import("oxc-parser").Span[]} */
	const tagged = [];
	const visitor = new Visitor({ TaggedTemplateExpression: (node) => void tagged.push(node) });
	visitor.visit(parseSync("chunk.js", code).program);
	return code.replace(NOT_ASCII, (character, at) =>
		tagged.some(({ start, end }) => start <= at && at < end)
			? character
			: `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
	);
}

/** @returns {import("rolldown").Plugin} */
export function asciiOnly() {
	return {
		name: "ASCII only",
		// Rolldown prints the code again after `renderChunk`, which undoes the escapes.
		generateBundle(_options, bundle) {
			for (const file of Object.values(bundle)) if (file.type === "chunk") file.code = toAscii(file.code);
		},
	};
}
