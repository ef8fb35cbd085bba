// Tests that text from a bucket leaves no downloaded ranges to the garbage collector.
import { afterEach, expect, it, vi } from "vitest";
import { openFile } from "../src/open-file.js";
import { readText } from "../src/read/read-lines.js";
import { WebSource } from "../src/source/web-source.js";
import { startMemoryBucket } from "./memory-bucket.js";

const BLOCK = 64 * 1024;
/** The second range ends between CR and LF, and the next line spans several ranges. */
const TEXT = `${"a".repeat(2 * BLOCK - 1)}\r\n${"é".repeat(8 * BLOCK)}\n${"short line\n".repeat(BLOCK)}no ending`;

afterEach(() => vi.unstubAllEnvs());

it.each([true, false])("ranges are freed once they are read, unless they are cached (once: %s)", async (once) => {
	await startMemoryBucket({ "log.txt": TEXT });
	using read = vi.spyOn(WebSource.prototype, "read");
	await using file = await openFile("s3://bucket/log.txt", { block: BLOCK });
	let text = "";
	for await (const part of readText(file, { once })) text += part;
	expect(text === TEXT).toBe(true);
	const [_head, ...ranges] = await Promise.all(read.mock.results.map(({ value }) => value));
	expect(new Set(ranges.map(({ length }) => length === 0))).toEqual(new Set([once]));
});
