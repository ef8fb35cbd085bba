/** Skein's actors and functions. They name their own ids, so that the same file runs on each release without a build. */
import { threadId } from "node:worker_threads";
import { type ActorRef, actor, currentTask, distributed, spawnActor, spawnFn, stopActor, tell } from "skein";
import { grow, halve, shift } from "./chain-loops.js";
import { CHILDREN, LENGTH, ROUND_TRIPS, TOKENS } from "./workloads.js";

const named = (name: string) => ({ id: `skein-benchmarks/messages/${name}`, module: import.meta.url });

export class Peer {
	#next!: ActorRef<Peer>;
	#collect: ((hops: number) => void) | undefined;

	thread(): number {
		return threadId;
	}

	link(next: ActorRef<Peer>): void {
		this.#next = next;
	}

	pong(count: number): number {
		return count + 1;
	}

	async ping(): Promise<number> {
		let count = 0;
		for (let i = 0; i < ROUND_TRIPS; i += 1) count = await this.#next.pong(count);
		return count;
	}

	pass(hops: number): void {
		if (this.#collect === undefined) tell(this.#next).pass(hops + 1);
		else this.#collect(hops);
	}

	/** Resolves with the hops of all tokens when they are back. */
	circle(): Promise<number> {
		return new Promise((resolve) => {
			let [back, total] = [0, 0];
			this.#collect = (hops) => {
				total += hops;
				back += 1;
				if (back === TOKENS) resolve(total);
			};
			for (let i = 0; i < TOKENS; i += 1) tell(this.#next).pass(1);
		});
	}
}
actor(Peer, { ...named("Peer"), reentrant: ["circle"] });

export class Skynet {
	async sum(from: number, size: number): Promise<number> {
		if (size === 1) return from;
		const part = size / CHILDREN;
		const sums = await Promise.all(Array.from({ length: CHILDREN }, (_, i) => sumInActor(from + i * part, part)));
		return sums.reduce((a, b) => a + b);
	}
}
actor(Skynet, named("Skynet"));

export async function sumInActor(from: number, size: number): Promise<number> {
	const child = spawnActor(Skynet);
	const sum = await child.sum(from, size);
	await stopActor(child);
	return sum;
}

export const fib = distributed(named("fib"), async (n: number): Promise<number> => {
	if (n < 2) return n;
	const [a, b] = [spawnFn(fib, n - 1), spawnFn(fib, n - 2)];
	return (await a) + (await b);
});

export const add = distributed(named("add"), (a: number, b: number): number => a + b);

/** 0.3.0 has no `output`. */
const output = (zeroed: boolean): Float64Array =>
	currentTask().output?.(Float64Array, LENGTH, { zeroed }) ?? new Float64Array(LENGTH);

export const makeStep = distributed(named("make"), (zeroed: boolean) => output(zeroed).fill(1));
export const growStep = distributed(named("grow"), (values: Float64Array, zeroed: boolean) =>
	grow(values, output(zeroed)),
);
export const shiftStep = distributed(named("shift"), (values: Float64Array, zeroed: boolean) =>
	shift(values, output(zeroed)),
);
export const halveStep = distributed(named("halve"), (values: Float64Array, zeroed: boolean) =>
	halve(values, output(zeroed)),
);
export const lastStep = distributed(named("last"), (values: Float64Array) => values.at(-1)!);
