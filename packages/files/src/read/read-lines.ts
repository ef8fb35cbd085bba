/**
 * Reads the lines of text files as people save them: in UTF-8, UTF-16 or Windows-1252, with or without a byte-order mark,
 * and with the line ends of all systems.
 */
import { TextPieces } from "@skein/kernel";
import { fileError } from "../file-error.js";

/** The longest line in characters. A file with longer lines is hardly text, and would fill the memory. */
const MAX_LENGTH = 64 * 1024 * 1024;

/** Searching for a fixed text is many times faster than searching for a pattern. */
const split = (text: string): string[] =>
	(text.includes("\r") ? text.replaceAll("\r\n", "\n").replaceAll("\r", "\n") : text).split("\n");

/** @param encoding a name that `TextDecoder` accepts; if absent, it is recognised */
export async function* readLines(
	pieces: AsyncIterable<Uint8Array>,
	encoding?: string,
): AsyncGenerator<string, void, undefined> {
	const decoder = new TextPieces(encoding);
	let rest = "";
	/** The first half of a line end at the end of a piece. The other half may still follow. */
	let half = "";
	for await (const piece of pieces) {
		const text = half + decoder.decode(piece);
		half = text.endsWith("\r") ? "\r" : "";
		const lines = split(text.slice(0, text.length - half.length));
		lines[0] = rest + lines[0];
		rest = lines.pop() as string;
		yield* lines;
		if (rest.length > MAX_LENGTH)
			throw fileError("EINVAL", `a line has more than ${MAX_LENGTH} characters; is this a text file?`);
	}
	const lines = split(rest + half + decoder.end());
	// Text after the last line end is a line only if it is not empty.
	if (lines.at(-1) === "") lines.pop();
	yield* lines;
}
