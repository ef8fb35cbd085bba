// Tests the count of whole-file reads in flight.
import { readFile } from "node:fs/promises";
import { expect, it, onTestFinished, vi } from "vitest";
import { watchFileJobs } from "../src/file-jobs.js";
import { realClock } from "../src/real-world.js";

it("a read counts until it ends, also if it starts on a simulated node whose clock is far behind", async () => {
	const jobs = watchFileJobs();
	onTestFinished(jobs.stop);
	const simulated = vi.spyOn(realClock, "now").mockReturnValue(-3_600_000);
	const read = readFile(import.meta.filename);
	simulated.mockRestore();
	expect(jobs.isBusy).toBe(true);
	await read;
	expect(jobs.isBusy).toBe(false);
});
