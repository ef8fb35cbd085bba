import type { Readable } from "node:stream";

/**
 * Yields the lines of a stream, without their `\n`. Use it for JSON lines: `readline` also ends a line at
 * U+2028 and U+2029, which JSON does not escape.
 */
export async function* splitLines(input: Readable, encoding: BufferEncoding = "utf8"): AsyncIterable<string> {
	let rest = "";
	for await (const chunk of input.setEncoding(encoding) as AsyncIterable<string>) {
		const lines = chunk.split("\n");
		lines[0] = rest + lines[0];
		rest = lines.pop()!;
		yield* lines;
	}
	if (rest !== "") yield rest;
}
