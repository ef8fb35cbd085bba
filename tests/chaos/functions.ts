/** The functions of a chaos run. Each task first records that it has begun. */
import { setTimeout as wait } from "node:timers/promises";
import { currentTask, distributed } from "skein";
import { durable, durableRun, signalLink, sleep, step, waitFor } from "skein/durable";
import { write } from "./chaos-log.js";

const began = (directory: string, id: string): void => {
	const { node, attempt } = currentTask();
	write(directory, { event: "began", id, node, attempt });
};

export const runsAtOnce = distributed((directory: string, id: string): string => {
	began(directory, id);
	return id;
});

export const runsLonger = distributed(async (directory: string, id: string, milliseconds: number): Promise<string> => {
	began(directory, id);
	await wait(milliseconds, undefined, { signal: currentTask().signal }).catch(() => undefined);
	return id;
});

export const runsAgain = distributed(
	{ idempotent: true, retries: 2 },
	async (directory: string, id: string, milliseconds: number): Promise<string> => {
		began(directory, id);
		await wait(milliseconds);
		return id;
	},
);

export const alwaysFails = distributed((directory: string, id: string): never => {
	began(directory, id);
	throw new RangeError(id);
});

/** Yields the numbers from 0 to `count` in order. */
export const countsUp = distributed(async function* (
	directory: string,
	id: string,
	count: number,
): AsyncGenerator<number> {
	began(directory, id);
	for (let number = 0; number < count; number += 1) {
		if (number % 10 === 0) await wait(1);
		yield number;
	}
});

/** A durable run, which may begin several times. */
export const marksOrder = distributed(
	{ idempotent: true },
	async (directory: string, id: string, milliseconds: number): Promise<string> => {
		const { node, attempt, fencingToken = 0 } = currentTask();
		write(directory, { event: "marked", id, node, attempt, token: fencingToken });
		await wait(milliseconds);
		return id;
	},
);

/** The same with a race, a durable call of its own, and a signal, which that call sends. */
export const marksWorkflow = distributed(
	{ idempotent: true },
	async (directory: string, id: string, milliseconds: number): Promise<string> => {
		const { node, attempt, fencingToken = 0 } = currentTask();
		write(directory, { event: "marked", id, node, attempt, token: fencingToken });
		const work = step("work", () => wait(milliseconds).then(() => "work"));
		const winner = await Promise.race([work, sleep("15ms").then(() => "sleep")]);
		write(directory, { event: "won", id, winner });
		// Each attempt would give this step another result.
		const stored = await step("token", () => `the attempt with the token ${fencingToken}`);
		write(directory, { event: "won", id: `the step of ${id}`, winner: stored });
		const [, , run = ""] = (await signalLink("told")).split("/");
		const child = await durable().spawnFn(tellsRun, run, id);
		const [told, result] = await Promise.all([waitFor<string>("told"), child.result()]);
		return result === told ? told : "the signal is not that of the call";
	},
);

export const tellsRun = distributed({ idempotent: true }, async (run: string, id: string): Promise<string> => {
	await durableRun(run).signal("told", id);
	return id;
});
