/**
 * A mutex that a run can hold across sleeps. One run for each name hands it out, and takes it back when the holder ends or after a lease.
 * Neither waits for a request that the holder has already sent. For work without waits, `durable({ limit: { key, concurrency: 1 } })` is enough.
 */
import { distributed, isSkeinError } from "skein";
import { continueAsNew, currentRun, durable, durableRun, sleep, step, waitFor } from "skein/durable";
import { request } from "./services.js";

export const mutex = distributed({ idempotent: true }, async (): Promise<void> => {
	const holder = await waitFor<string>("lock");
	// The signal is refused if the run has ended while it was queued.
	if (await durableRun(holder).signal("locked")) {
		const unlocked = waitFor(`unlock ${holder}`, { timeout: "1h" }).catch((error: unknown) => {
			if (!isSkeinError(error, "SKEIN_DURABLE_TIMEOUT")) throw error;
		});
		// A run that is cancelled while it sleeps runs no `finally`, so it never unlocks.
		const ended = Promise.allSettled([durableRun(holder).result()]);
		await Promise.race([unlocked, ended]);
	}
	return continueAsNew();
});

export async function withLock<T>(name: string, work: () => Promise<T>): Promise<T> {
	const { id } = currentRun();
	const lock = await durable({ key: name }).spawnFn(mutex);
	if (!(await lock.signal("lock", id))) throw new Error(`the mutex ${name} has failed or was cancelled`);
	await waitFor("locked");
	try {
		return await work();
	} finally {
		await lock.signal(`unlock ${id}`);
	}
}

export const migrate = distributed(
	{ idempotent: true },
	(table: string): Promise<string> =>
		withLock("database", async () => {
			await step("begin", () => request(`begin ${table}`));
			await sleep("1500ms");
			return step("end", () => request(`end ${table}`));
		}),
);
