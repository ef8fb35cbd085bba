// Tests that reading text leaves no ranges to the garbage collector.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { afterEach, expect, it, onTestFinished, vi } from "vitest";
import { openFile } from "../src/open-file.js";
import { readText } from "../src/read/read-lines.js";
import { LocalSource } from "../src/source/local-source.js";
import { WebSource } from "../src/source/web-source.js";
import { startMemoryBucket } from "./memory-bucket.js";

const BLOCK = 64 * 1024;
/** The second range ends between CR and LF, and the next line spans several ranges. */
const TEXT = `${"a".repeat(2 * BLOCK - 1)}\r\n${"é".repeat(8 * BLOCK)}\n${"short line\n".repeat(BLOCK)}no ending`;

afterEach(() => vi.unstubAllEnvs());

const SAVE = {
	async bucket(): Promise<string> {
		await startMemoryBucket({ "log.txt": TEXT });
		return "s3://bucket/log.txt";
	},
	disk(): string {
		const directory = mkdtempSync(join(tmpdir(), "skein-free-chunk-"));
		onTestFinished(() => rmSync(directory, { recursive: true }));
		writeFileSync(join(directory, "log.txt"), TEXT);
		return pathToFileURL(join(directory, "log.txt")).href;
	},
};

it.each([
	["bucket", true],
	["bucket", false],
	["disk", true],
	["disk", false],
] as const)("ranges from a %s are freed once they are read, unless they are cached (once: %s)", async (place, once) => {
	using read = vi.spyOn((place === "disk" ? LocalSource : WebSource).prototype, "read");
	await using file = await openFile(await SAVE[place](), { block: BLOCK });
	let text = "";
	for await (const part of readText(file, { once })) text += part;
	expect(text === TEXT).toBe(true);
	const ranges = await Promise.all(read.mock.results.map(({ value }) => value));
	expect(new Set(ranges.map(({ length }) => length === 0))).toEqual(new Set([once]));
});
