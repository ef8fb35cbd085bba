/**
 * Splits text files into lines: UTF-8, UTF-16 or Windows-1252, with or without a byte-order mark, and with any line
 * endings.
 */
import { TextPieces } from "@skein/kernel";
import { fileError } from "../file-error.js";

/** In characters. A file with longer lines is unlikely to be text, and would fill the memory. */
const MAX_LINE_LENGTH = 64 * 1024 * 1024;

/** Searching for a fixed string is many times faster than searching for a pattern. */
const split = (text: string): string[] =>
	(text.includes("\r") ? text.replaceAll("\r\n", "\n").replaceAll("\r", "\n") : text).split("\n");

/** @param encoding a name that `TextDecoder` accepts; detected by default */
export async function* readLines(
	chunks: AsyncIterable<Uint8Array>,
	encoding?: string,
): AsyncGenerator<string, void, undefined> {
	const decoder = new TextPieces(encoding);
	let rest = "";
	/** A CR at the end of a chunk, whose LF may still follow. */
	let pendingCr = "";
	for await (const chunk of chunks) {
		const text = pendingCr + decoder.decode(chunk);
		pendingCr = text.endsWith("\r") ? "\r" : "";
		const lines = split(text.slice(0, text.length - pendingCr.length));
		lines[0] = rest + lines[0];
		rest = lines.pop() as string;
		yield* lines;
		if (rest.length > MAX_LINE_LENGTH)
			throw fileError("EINVAL", `a line has more than ${MAX_LINE_LENGTH} characters; is this a text file?`);
	}
	const lines = split(rest + pendingCr + decoder.end());
	// Text after the last line ending is a line only if it is not empty.
	if (lines.at(-1) === "") lines.pop();
	yield* lines;
}
