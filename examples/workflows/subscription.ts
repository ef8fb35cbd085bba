/** A subscription that may last for years. Each period begins with an empty journal. */
import { distributed, isSkeinError } from "skein";
import { continueAsNew, currentRun, step, waitFor } from "skein/durable";
import { request } from "./services.js";

/** @param period in milliseconds. Resolves with the number of payments, after the signal "stop". The first period is always charged. */
export const subscribe = distributed({ idempotent: true }, async (period: number, paid: number): Promise<number> => {
	await step("charge", () => request(`charge period ${paid + 1}`), { retries: 5 });
	await currentRun().setState(paid + 1);
	try {
		// Unlike the loser of a race, a wait that has timed out takes no later signal.
		await waitFor("stop", { timeout: period });
		return paid + 1;
	} catch (error) {
		if (!isSkeinError(error, "SKEIN_DURABLE_TIMEOUT")) throw error;
		return continueAsNew(period, paid + 1);
	}
});
