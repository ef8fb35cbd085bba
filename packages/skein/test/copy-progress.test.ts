import { expect, it } from "vitest";
import { createProgressLine } from "../src/cli/copy-progress.js";

it("the progress of a copy is redrawn at most every 100 ms, fits the terminal, and is erased", () => {
	const written: string[] = [];
	let now = 0;
	const line = createProgressLine({ columns: 41, write: (text) => written.push(text) }, { now: () => now });
	for (now of [0, 50, 1_000]) line.update({ files: 1, totalFiles: 2, bytes: now / 10, totalBytes: 400 });
	line.erase();
	expect(written.join("").split("\r\x1b[K")).toEqual([
		"",
		"0 B of 400 B (0%), 1 of 2 files",
		"100 B of 400 B (25%), 1 of 2 files, 100 ",
		"",
	]);
});
