import { distributed } from "skein";
import { step, waitFor } from "skein/durable";

/** Stands in for a real client, which a test would mock. */
export const bank = { pay: async (cents: number): Promise<string> => `paid ${cents}` };

export const refund = distributed({ idempotent: true }, async (cents: number): Promise<string> => {
	try {
		if ((await waitFor("approval", { timeout: "3d" })) !== true) return "declined";
	} catch (error) {
		if ((error as { code?: string }).code === "SKEIN_DURABLE_TIMEOUT") return "expired";
		throw error;
	}
	return step("pay", () => bank.pay(cents));
});
