/** A fan-out with a window: one child for each item, and only a few at a time. */
import { distributed } from "skein";
import { durable, NonRetryableError, step } from "skein/durable";
import { request } from "./services.js";

export const sendOne = distributed({ idempotent: true }, (to: string) => step("mail", () => request(`mail ${to}`)));

export const sendAll = distributed({ idempotent: true }, async (list: string[], window: number): Promise<string[]> => {
	if (!(window >= 1)) throw new NonRetryableError(`the window must be at least 1, not ${window}`);
	const results: string[] = [];
	const next = list.entries();
	const work = async (): Promise<void> => {
		for (const [index, to] of next)
			results[index] = await (await durable({ retries: 3 }).spawnFn(sendOne, to)).result();
	};
	await Promise.all(Array.from({ length: Math.min(window, list.length) }, work));
	return results;
});
