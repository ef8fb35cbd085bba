/** An approval with a timeout. An answer that was stored in time wins, even if no node ran then. */
import { type Duration, distributed } from "skein";
import { currentRun, sleep, step, waitFor } from "skein/durable";
import { request } from "./services.js";

const EXPIRED = Symbol();

export const refund = distributed({ idempotent: true }, async (cents: number, within: Duration): Promise<string> => {
	await step("ask", () => request(`ask about ${cents}`));
	await currentRun().setState("waiting for approval");
	const isApproved = await Promise.race([waitFor<boolean>("approval"), sleep(within).then(() => EXPIRED)]);
	if (isApproved === EXPIRED) return "expired";
	return isApproved === true ? step("pay", () => request(`pay ${cents}`)) : "declined";
});
