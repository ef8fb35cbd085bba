/**
 * The program of Graphile Worker, and its worker. Jobs are added, fetched and completed in batches.
 * Graphile Worker stores no results, so the worker sends them to the program directly, without waiting for its commit.
 * Usage: `node graphile.js DATABASE CONCURRENCY`
 */
import { requireQueuePeer } from "../peers/installed.js";
import { forkWorker, IS_WORKER, sayReady, serveTurns } from "./serve-turns.js";

const { Logger, makeWorkerUtils, run } = requireQueuePeer("graphile-worker");
const [connectionString, concurrency] = process.argv.slice(2);
const logger = new Logger(() => (level: string, message: string) => {
	if (level === "error") console.error(message);
});

/** Returns a function that collects items, and passes those of one turn of the event loop to `flush`. */
function inBatches<Item>(flush: (items: Item[]) => unknown): (item: Item) => void {
	const items: Item[] = [];
	return (item) => {
		if (items.push(item) === 1) setImmediate(() => flush(items.splice(0)));
	};
}

if (IS_WORKER) {
	const finish = inBatches<number>((values) => process.send?.(values));
	const batching = { localQueue: { size: 500 }, completeJobBatchDelay: 0, failJobBatchDelay: 0 };
	await run({
		logger,
		noHandleSignals: true,
		parsedCronItems: [],
		taskList: { trivial: ({ value }: { value: number }) => finish(value) },
		preset: { worker: { connectionString, concurrentJobs: Number(concurrency), ...batching } },
	});
	sayReady();
} else {
	const worker = await forkWorker();
	const { addJobs } = await makeWorkerUtils({ connectionString, logger });
	const pending = new Map<number, (result: number) => void>();
	worker.on("message", (values: number[]) => {
		for (const value of values) {
			pending.get(value)?.(value + 1);
			pending.delete(value);
		}
	});
	const add = inBatches<object>(addJobs);
	serveTurns(
		(_steps, value) =>
			new Promise((resolve) => {
				pending.set(value, resolve);
				add({ identifier: "trivial", payload: { value } });
			}),
	);
}
