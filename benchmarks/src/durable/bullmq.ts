/** The program of BullMQ, and its worker. Usage: `node bullmq.js PORT CONCURRENCY` */
import { type Job, Queue, QueueEvents, Worker } from "bullmq";
import { forkWorker, IS_WORKER, sayReady, serveTurns } from "./serve-turns.js";

const [port, concurrency] = process.argv.slice(2).map(Number);
const connection = { host: "127.0.0.1", port: port!, maxRetriesPerRequest: null };

/** BullMQ's documented way to have steps is that the job stores how far it has come. */
async function work(job: Job<{ value: number; step?: string }>): Promise<number> {
	let { value } = job.data;
	if (job.name === "trivial") return value + 1;
	for (const step of ["a", "b", "c"]) await job.updateData({ value: ++value, step });
	return value;
}

if (IS_WORKER) {
	await new Worker("bench", work, { connection, concurrency: concurrency! }).waitUntilReady();
	sayReady();
} else {
	await forkWorker();
	const queue = new Queue("bench", { connection });
	// By default it gets only the events after its first request, and the first calls could wait for ever.
	const events = new QueueEvents("bench", { connection, lastEventId: "0" });
	events.setMaxListeners(0);
	queue.setMaxListeners(0);
	await events.waitUntilReady();
	serveTurns(async (steps, value) =>
		(await queue.add(steps === 0 ? "trivial" : "steps", { value })).waitUntilFinished(events),
	);
}
