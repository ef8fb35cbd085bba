/**
 * All output of commands goes through here. Names, errors and log lines come from programs and from other machines, so
 * control characters in them are escaped. File contents and the output of programs do not pass through this module.
 */

import { hasCycle } from "@skein/codec";
import { inJson } from "@skein/gateway/json";
import { inspectValue } from "@skein/kernel";
import { UsageError } from "./parse-flags.js";

/** Prints a message to stdout. It may have several lines. */
export const print = (text = ""): void => console.log(escapeLines(text));

/** Prints a message to stderr. It may have several lines. */
export const printError = (text: string): void => console.error(escapeLines(text));

/**
 * Prints a value as JSON, in the forms that the gateway uses: a `bigint` is a string, a `Map` or a `Set` an array.
 * @throws UsageError if the value has a cycle
 */
export function printJson(value: unknown, indent?: number | string, { warnsOfLosses = false } = {}): void {
	const losses = new Set<string>();
	function withLosses(this: Readonly<Record<string, unknown>>, key: string, written: unknown): unknown {
		if (typeof written === "number" && !Number.isFinite(written)) {
			losses.add(`JSON has no ${written}, so it is printed as null; leave out --json to see it`);
		} else if (written instanceof Blob) {
			losses.add(
				"JSON has no Blob, so it is printed without its content; return await blob.arrayBuffer() to get base64",
			);
		}
		return toJsonForm.call(this, key, written);
	}
	try {
		print(JSON.stringify(value, withLosses, indent) ?? "null");
		if (warnsOfLosses) for (const loss of losses) printError(`skein: ${loss}`);
	} catch (cause) {
		// A cycle through a `Map` or a `Set` overflows the stack, because their forms are new arrays.
		if (!(cause instanceof Error && /circular|call stack/.test(cause.message))) throw cause;
		throw new UsageError("the value has a cycle, which JSON cannot represent; leave out --json to see it", { cause });
	}
}

/** Like `printJson`, but if the value has a cycle, each object that occurs again is written as the note `"[cycle]"`. */
export function printJsonWithNotes(value: unknown, indent?: number): void {
	const seen = hasCycle(value) ? new Set<unknown>() : undefined;
	function withNotes(this: Readonly<Record<string, unknown>>, key: string, written: unknown): unknown {
		const own = this[key];
		if (seen?.has(own)) return "[cycle]";
		if (typeof own === "object" && own !== null) seen?.add(own);
		return toJsonForm.call(this, key, written);
	}
	print(JSON.stringify(value, withNotes, indent));
}

/** Scripts read the `data` of a `Buffer` and the own fields of an error, which the gateway's forms do not have. */
function toJsonForm(this: Readonly<Record<string, unknown>>, key: string, written: unknown): unknown {
	const value = this[key];
	if (Buffer.isBuffer(value)) return written;
	const form = inJson.call(this, key, written);
	return value instanceof Error ? { ...(form as object), ...(written as object) } : form;
}

/** Prints a value for display, in colour on a terminal. */
export function printValue(value: unknown): void {
	const text = formatValue(value);
	// Colours are control characters, too, so only a value that needs no escapes gets them.
	if (process.stdout.isTTY && escapeLines(text) === text) console.log(formatValue(value, { colors: true }));
	else print(text);
}

/** Only very long lists are truncated, and the text then says how many items are left out. */
export const formatValue = (value: unknown, options: { colors?: boolean; breakLength?: number } = {}): string =>
	inspectValue(value, { depth: null, maxStringLength: null, maxArrayLength: 10_000, ...options });

/** Control characters, and those that break a line or reverse its direction. */
const UNSAFE = /[\p{Cc}\u2028\u2029\u202a-\u202e\u2066-\u2069]/gu;

/** The escape is valid in a JSON string, too, where it stands for the same character. */
const escapeOf = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;

/** Escapes text that must stay on its line, such as a name. */
export const plainText = (text: string): string => text.replace(UNSAFE, escapeOf);

const escapeLines = (text: string): string =>
	text.replaceAll("\r\n", "\n").replace(UNSAFE, (one) => (one === "\n" || one === "\t" ? one : escapeOf(one)));
