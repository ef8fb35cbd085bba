/**
 * Benchmarks of `skein/sync`, compared with the means that a program would use without it. Run it by itself:
 * `npx skein run benchmarks/src/measure-sync.ts`. The subject and its peer take turns, and each
 * result is the median of the rounds.
 */
import { Worker } from "node:worker_threads";
import { createRuntime, distributed } from "skein";
import { checkpoint, mpsc, type Sender, sleep } from "skein/sync";

const ROUNDS = 7;
const CAPACITY = 1_024;

const median = (values: readonly number[]): number => values.toSorted((a, b) => a - b)[values.length >> 1]!;
const rateOf = (count: number, since: number): number => (count / (performance.now() - since)) * 1_000;

/** What a program would write: an array and the promises of those who wait. */
class BareQueue {
	readonly #values: number[] = [];
	#wakeReader: (() => void) | undefined;
	#wakeWriter: (() => void) | undefined;

	async send(value: number): Promise<void> {
		while (this.#values.length >= CAPACITY) await new Promise<void>((wake) => (this.#wakeWriter = wake));
		this.#values.push(value);
		this.#wakeReader?.();
	}

	async receive(): Promise<number> {
		while (this.#values.length === 0) await new Promise<void>((wake) => (this.#wakeReader = wake));
		const value = this.#values.shift()!;
		this.#wakeWriter?.();
		return value;
	}
}

interface Ends {
	readonly send: (value: number) => Promise<void>;
	readonly receive: () => Promise<number | undefined>;
}

async function inOneThread({ send, receive }: Ends, count: number): Promise<number> {
	const since = performance.now();
	const writes = (async () => {
		for (let i = 0; i < count; i += 1) await send(i);
	})();
	for (let i = 0; i < count; i += 1) if ((await receive()) !== i) throw new Error("out of order");
	await writes;
	return rateOf(count, since);
}

export const sendAll = distributed(async (out: Sender<number>, count: number): Promise<void> => {
	for (let i = 0; i < count; i += 1) await out.send(i);
});

/** The best of many short rounds, because other programs interrupt long ones. */
export const costOfCheckpoint = distributed((rounds: number): number => {
	let best = Number.POSITIVE_INFINITY;
	for (let round = 0; round < rounds; round += 1) {
		const since = performance.now();
		for (let i = 0; i < 50_000; i += 1) checkpoint();
		best = Math.min(best, ((performance.now() - since) * 1e6) / 50_000);
	}
	return best;
});

const runtime = await createRuntime({ pool: { threads: 1 } });

/** From a thread to the program; the clock runs from the first message that arrives to the last. */
async function betweenThreads(count: number): Promise<number> {
	const [sender, receiver] = mpsc<number>(CAPACITY);
	const sent = runtime.spawnFn(sendAll, sender, count);
	await receiver.receive();
	const since = performance.now();
	let seen = 1;
	for await (const value of receiver) if (value !== seen++) throw new Error("out of order");
	await sent;
	return rateOf(count, since);
}

async function overPort(count: number): Promise<number> {
	const worker = new Worker(
		"const { parentPort, workerData } = require('node:worker_threads'); for (let i = 0; i < workerData; i += 1) parentPort.postMessage(i);",
		{ eval: true, workerData: count },
	);
	let [seen, since] = [0, 0];
	await new Promise<void>((over) =>
		worker.on("message", () => {
			if (seen++ === 0) since = performance.now();
			if (seen === count) over();
		}),
	);
	await worker.terminate();
	return rateOf(count, since);
}

const rates = { mpsc: [], bare: [], threads: [], port: [], checkpoint: [] } as Record<string, number[]>;
for (let round = 0; round < ROUNDS; round += 1) {
	const [sender, receiver] = mpsc<number>(CAPACITY);
	const bare = new BareQueue();
	rates.mpsc!.push(await inOneThread({ send: (n) => sender.send(n), receive: () => receiver.receive() }, 300_000));
	rates.bare!.push(await inOneThread({ send: (n) => bare.send(n), receive: () => bare.receive() }, 300_000));
	rates.threads!.push(await betweenThreads(200_000));
	rates.port!.push(await overPort(200_000));
	rates.checkpoint!.push(await runtime.spawnFn(costOfCheckpoint, 400));
}
const [own, bare, threads, port, nanoseconds] = Object.values(rates).map(median) as [
	number,
	number,
	number,
	number,
	number,
];
const millions = (rate: number): string => `${(rate / 1e6).toFixed(2)} M/s`;
console.log(`mpsc in one thread: ${millions(own)}, a bare queue ${millions(bare)}, ratio ${(own / bare).toFixed(2)}`);
console.log(
	`mpsc between threads: ${millions(threads)}, a MessagePort ${millions(port)}, ratio ${(threads / port).toFixed(2)}`,
);
console.log(`checkpoint(): ${nanoseconds.toFixed(1)} ns`);

const timers = (): number => process.getActiveResourcesInfo().filter((name) => name === "Timeout").length;
const before = timers();
const sleeping = Array.from({ length: 100_000 }, () => sleep("1s"));
console.log(`100,000 sleeping tasks: ${timers() - before} timer`);
await Promise.all(sleeping);
await runtime.shutdown();
