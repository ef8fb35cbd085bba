import { PassThrough } from "node:stream";
import { expect, it } from "vitest";
import { splitLines } from "../src/split-lines.js";

it("ends lines only at a line feed, wherever the chunks end", async () => {
	const input = new PassThrough();
	for (const byte of Buffer.from("a\u2028b\u2029c\n\nZoë")) input.write(Buffer.of(byte));
	input.end();
	const lines: string[] = [];
	for await (const line of splitLines(input)) lines.push(line);
	expect(lines).toEqual(["a\u2028b\u2029c", "", "Zoë"]);
});
