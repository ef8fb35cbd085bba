/** What the explored promises share: the form of a promise, and notes of what tasks have done. All nodes are in this process. */
import { setTimeout as pause } from "node:timers/promises";
import { currentTask, distributed, isSkeinError, type JoinHandle } from "skein";
import type { World } from "skein/testing";
import { expect } from "vitest";

export { pause };

export type Program = ((world: World) => Promise<void>) & { readonly faults?: boolean };

/** For a promise that holds only if no node fails. */
export const withoutFaults = (program: Program): Program => Object.assign(program, { faults: false });

/** For a promise that a simulation cannot show. `test` is the path of a file from the root of the repository. */
export interface RealTest {
	readonly test: string;
	/** What the simulation lacks. */
	readonly needs: string;
}

/** By the first cell of the row of each promise. A further proof of one row has more words after a colon. */
export type Proofs = Readonly<Record<string, Program | RealTest>>;

export const real = (needs: string, test: string): RealTest => ({ needs, test });

/** One run of a function or of a method. Times are simulated milliseconds. */
export interface Stay {
	readonly call: number;
	readonly node: string;
	readonly began: number;
	/** Undefined while it runs, and forever if its node was killed. */
	ended?: number;
	isAborted?: boolean;
}

/** In the order in which they began. Each run empties it first. */
export const stays: Stay[] = [];

export const staysOf = (call: number): Stay[] => stays.filter((stay) => stay.call === call);
export const numbers = (count: number): number[] => Array.from({ length: count }, (_, at) => at + 1);
export const ascending = (list: readonly number[]): number[] => [...new Set(list)].sort((one, other) => one - other);
export const CALLS = numbers(8);
/** In milliseconds. No program waits for so long. */
export const FOR_EVER = 1e9;

export function begin(call: number): Stay {
	const stay: Stay = { call, node: currentTask().node, began: performance.now() };
	stays.push(stay);
	return stay;
}

/** Takes so many milliseconds, or ends when the signal of its task fires. */
export async function work(call: number, time: number): Promise<number> {
	const stay = begin(call);
	const { signal } = currentTask();
	try {
		await pause(time, undefined, { signal });
		return call;
	} finally {
		stay.isAborted = signal.aborted;
		stay.ended = performance.now();
	}
}

export const workOnce = distributed((call: number, time: number): Promise<number> => work(call, time));
export const workAgain = distributed(
	{ idempotent: true, retries: 20 },
	(call: number, time: number): Promise<number> => work(call, time),
);

/** Whether `explore` has left all nodes alone so far. */
export const isCalm = (world: World): boolean => world.faults().length === 0;

/** Whether `explore` has ended this node. */
export const wasEnded = (world: World, name: string): boolean =>
	world.faults().some(({ kind, node }) => node === name && (kind === "kill" || kind === "stop"));

/** Waits in simulated time. All faults of a run are over long before the three minutes after which this fails. */
export async function until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
	const limit = performance.now() + 180_000;
	for (let time = 1; !(await holds()); time = Math.min(2 * time, 2_000)) {
		if (performance.now() > limit) throw new Error(`this has not happened within three minutes: ${what}`);
		await pause(time);
	}
}

export const untilBegun = (call: number, handle: Pick<JoinHandle<unknown>, "isFinished">): Promise<void> =>
	until(`call ${call} begins or ends`, () => staysOf(call).length > 0 || handle.isFinished());

export const untilStopped = (world: World, of: () => readonly Stay[] = () => stays): Promise<void> =>
	until("all tasks stop", () => of().every(({ ended, node }) => ended !== undefined || wasEnded(world, node)));

/** The value, the code of an error of Skein, or any other error. */
export const endOf = (promise: PromiseLike<unknown>): Promise<unknown> =>
	Promise.resolve(promise).catch((error: unknown) => (isSkeinError(error) ? error.code : error));

/** The codes of calls that a fault of a node has ended. */
const FAULT = /^SKEIN_(?:TASK_LOST|UNSCHEDULABLE|ACTOR_GONE)$/;

/** Expects what `endOf` gives. After a fault, the call may also have been lost. Returns whether it was not. */
export function expectEnd(world: World, end: unknown, wanted: unknown): boolean {
	if (!isCalm(world) && end !== wanted && typeof end === "string" && FAULT.test(end)) return false;
	expect(end).toEqual(wanted);
	return true;
}

export function expectAtMostOnce(): void {
	expect(stays.map(({ call }) => call).sort((one, other) => one - other)).toEqual(
		ascending(stays.map(({ call }) => call)),
	);
}

/** No stay has begun on a node while another one ran there. */
export function expectOneAtATime(): void {
	const overlaps = stays.flatMap((stay, at) =>
		stays.slice(at + 1).filter(({ node, began }) => node === stay.node && began < (stay.ended ?? 0)),
	);
	expect(overlaps).toEqual([]);
}
