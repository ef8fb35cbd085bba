/** The part that the programs of all contestants share: each waits for the request for a turn, makes calls, and reports on them. */
import { type ChildProcess, fork } from "node:child_process";

export interface Load {
	/** A call without steps adds 1 to its argument, and each step does the same. */
	readonly steps: 0 | 3;
	/** The number of calls that have no result yet. */
	readonly inFlight: number;
}

export interface TurnRequest extends Load {
	/** For so many milliseconds, new calls are made. The turn lasts until these have ended. */
	readonly ms: number;
}

export interface TurnReport {
	readonly calls: number;
	readonly ms: number;
	/** The median time from storing a call to its result. */
	readonly p50Micros: number;
}

/** Stores a call, and resolves with its result. */
export type Call = (steps: Load["steps"], value: number) => Promise<number>;

export function serveTurns(call: Call): void {
	let next = 0;
	process.on("message", async ({ steps, inFlight, ms }: TurnRequest) => {
		const start = performance.now();
		const times: number[] = [];
		const loop = async (): Promise<void> => {
			for (let now = performance.now(); now - start < ms;) {
				const [value, before] = [next++, now];
				const result = await call(steps, value);
				if (result !== value + (steps || 1)) throw new Error(`the call with ${value} has returned ${result}`);
				now = performance.now();
				times.push(now - before);
			}
		};
		await Promise.all(Array.from({ length: inFlight }, loop));
		const took = performance.now() - start;
		const p50Micros = Float64Array.from(times).sort()[times.length >> 1]! * 1_000;
		process.send?.({ calls: times.length, ms: took, p50Micros } satisfies TurnReport);
	});
	sayReady();
}

export function sayReady(): void {
	process.on("disconnect", () => process.exit());
	process.send?.("ready");
}

/** Whether this process was started by `forkWorker`. */
export const IS_WORKER: boolean = process.argv.at(-1) === "worker";

/** Runs this program a second time, as the process that does the jobs. */
export async function forkWorker(): Promise<ChildProcess> {
	const worker = fork(process.argv[1]!, [...process.argv.slice(2), "worker"]);
	worker.once("exit", () => process.exit(1));
	await new Promise((ready) => worker.once("message", ready));
	return worker;
}
