/**
 * A mutex that a run can hold across sleeps. One run for each name hands it out, and takes it back when the holder ends or after a lease.
 * Neither waits for a request that the holder has already sent. For work without waits, `durable({ limit: { key, concurrency: 1 } })` is enough.
 */
import { randomUUID } from "node:crypto";
import { distributed, isSkeinError } from "skein";
import {
	continueAsNew,
	currentRun,
	durable,
	durableRun,
	NonRetryableError,
	type StepOptions,
	sleep,
	step,
	waitFor,
} from "skein/durable";
import { request } from "./services.js";

export const mutex = distributed({ idempotent: true }, async (name: string): Promise<void> => {
	const holder = await waitFor<string>("lock");
	const ticket = await step("ticket", () => randomUUID());
	await currentRun().setState(ticket);
	// The signal is refused if the run has ended while it was queued.
	if (await durableRun(holder).signal(`locked ${name}`, ticket)) {
		const unlocked = waitFor(`unlock ${ticket}`, { timeout: "1h" }).catch((error: unknown) => {
			if (!isSkeinError(error, "SKEIN_DURABLE_TIMEOUT")) throw error;
		});
		// A run that is cancelled while it sleeps runs no `finally`, so it never unlocks.
		const ended = Promise.allSettled([durableRun(holder).result()]);
		await Promise.race([unlocked, ended]);
	}
	await currentRun().setState("free");
	return continueAsNew(name);
});

type LockedStep = <R>(name: string, body: () => R, options?: StepOptions) => Promise<Awaited<R>>;

/** A run can lose the lock without noticing, at its timeout or at the end of the lease. So `work` gets a `step` that checks it first. */
export async function withLock<T>(name: string, work: (step: LockedStep) => Promise<T>): Promise<T> {
	const { id } = currentRun();
	const lock = await durable({ key: name, reuse: "after-end" }).spawnFn(mutex, name);
	if (!(await lock.signal("lock", id))) throw new Error(`the mutex ${name} has failed or was cancelled`);
	// The mutex never completes, so its result only reports that it has failed or was cancelled.
	const ticket = await Promise.race([waitFor<string>(`locked ${name}`), lock.result()]);
	const check = async (): Promise<void> => {
		if ((await durableRun(mutex, name).state()) !== ticket)
			throw new NonRetryableError(`this run has lost the mutex ${name}`);
	};
	try {
		return await work((title, body, options) => step(title, () => check().then(body), options));
	} finally {
		// This step keeps a retry of the run from resuming the work without the lock. Give the steps of the work their own retries.
		await step(`unlock ${ticket}`, () => lock.signal(`unlock ${ticket}`));
	}
}

export const migrate = distributed(
	{ idempotent: true },
	(table: string): Promise<string> =>
		withLock("database", async (step) => {
			await step("begin", () => request(`begin ${table}`));
			await sleep("1500ms");
			return step("end", () => request(`end ${table}`));
		}),
);
