/**
 * Late binding without Skein: two bare workers take items from a shared counter, read a file for each, and spin. Nothing is
 * sent between threads during a round. Options: `order`, and `reads`, which file. This file is also the workers' script.
 */
import { once } from "node:events";
import { parentPort, Worker, workerData } from "node:worker_threads";
import type { ContestantOptions, Runner } from "../harness/contestant.js";
import { unevenCosts } from "./uneven-costs.js";
import { type FileName, readAndSpin } from "./uneven-work.js";

/** Enough to keep a worker busy while some of its items read. */
const ITEMS_IN_FLIGHT = 8;

interface Work {
	readonly file: FileName;
	readonly costs: readonly number[];
	/** The index of the next item. */
	readonly next: Int32Array;
}

async function takeItems({ file, costs, next }: Work): Promise<void> {
	for (let at = Atomics.add(next, 0, 1); at < costs.length; at = Atomics.add(next, 0, 1)) {
		await readAndSpin(file, costs[at]!);
	}
}

parentPort?.on("message", async () => {
	await Promise.all(Array.from({ length: ITEMS_IN_FLIGHT }, () => takeItems(workerData as Work)));
	parentPort!.postMessage("done");
});

export async function open({ order, reads }: ContestantOptions): Promise<Runner> {
	const costs = unevenCosts(order as "shuffled" | "rising");
	const work: Work = { file: reads as FileName, costs, next: new Int32Array(new SharedArrayBuffer(4)) };
	const workers = [0, 1].map(() => new Worker(new URL(import.meta.url), { workerData: work }));
	return {
		kind: "runs",
		async run() {
			work.next[0] = 0;
			for (const worker of workers) worker.postMessage("start");
			await Promise.all(workers.map((worker) => once(worker, "message")));
			return costs.length;
		},
		async close() {
			await Promise.all(workers.map((worker) => worker.terminate()));
		},
	};
}
