// Tests the count of jobs in the thread pool.

import { scryptSync } from "node:crypto";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { createGunzip, gzipSync } from "node:zlib";
import { expect, it, onTestFinished, vi } from "vitest";
import { watchPoolJobs } from "../src/pool-jobs.js";
import { realClock } from "../src/real-world.js";

it("a read counts until it ends, also if it starts on a simulated node whose clock is far behind", async () => {
	const jobs = watchPoolJobs();
	onTestFinished(jobs.stop);
	const simulated = vi.spyOn(realClock, "now").mockReturnValue(-3_600_000);
	const read = readFile(import.meta.filename);
	simulated.mockRestore();
	expect(jobs.isBusy).toBe(true);
	await read;
	expect(jobs.isBusy).toBe(false);
});

it("neither synchronous work counts, nor a stream of zlib that waits for its reader", async () => {
	const jobs = watchPoolJobs();
	onTestFinished(jobs.stop);
	scryptSync("password", "salt", 8);
	const packed = gzipSync(new Uint8Array(10_000_000));
	expect(jobs.isBusy).toBe(false);
	const stream = createGunzip({ chunkSize: 1_000_000 }).end(packed);
	expect(jobs.isBusy).toBe(true);
	await once(stream, "readable");
	expect(jobs.isBusy).toBe(false);
	stream.destroy();
});
