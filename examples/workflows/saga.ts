/** A saga: if a booking fails, or the run is cancelled, the earlier bookings are undone. Start it with `onCancel: "throw"`. */
import { distributed, isSkeinError } from "skein";
import { NonRetryableError, step } from "skein/durable";
import { request } from "./services.js";

export const bookTrip = distributed({ idempotent: true }, async (parts: string[]): Promise<string> => {
	const toUndo: [index: number, part: string][] = [];
	try {
		for (const [index, part] of parts.entries()) {
			// A step that fails may still have had its effect, so the undo is noted first. It must accept a missing booking.
			toUndo.unshift([index, part]);
			await step(`book ${index}: ${part}`, () => book(part), { retries: 3 });
		}
		return "booked";
	} catch (error) {
		const failed: string[] = [];
		for (const [index, part] of toUndo)
			await undo(`release ${index}: ${part}`, () => request(`release ${part}`)).catch((why) =>
				failed.push(`${part} (${why})`),
			);
		if (failed.length > 0) throw new NonRetryableError(`after ${error}, these were not released: ${failed.join(", ")}`);
		throw error;
	}
});

/** A cancel may arrive while a failure is being undone. It is thrown only once, so the step is then repeated. */
async function undo(name: string, body: () => unknown): Promise<void> {
	const attempt = () => step(name, body, { retries: 10 });
	await attempt().catch((error) =>
		isSkeinError(error, "SKEIN_DURABLE_CANCELLED") ? attempt() : Promise.reject(error),
	);
}

function book(part: string): Promise<string> {
	if (part === "yacht") throw new NonRetryableError("no yacht is free");
	return request(`book ${part}`);
}
