import { type Clock, realClock, SkeinError } from "@skein/kernel";
import { expect, it } from "vitest";
import { retryOutages } from "../../src/formats/outages.js";
import { signal } from "./scratch-files.js";

it.each([
	["an unreachable store", 31_000, { retryIn: 0 }, true],
	["an address that has never responded", 0, { retryIn: 0 }, false],
	["a damaged file", 0, {}, true],
])("gives up on %s after %i ms", async (_, expected, details, isKnown) => {
	let waited = 0;
	const clock: Clock = {
		...realClock,
		schedule(milliseconds, callback) {
			waited += milliseconds;
			queueMicrotask(callback);
			return { cancel() {} };
		},
	};
	const error = new SkeinError("SKEIN_FILES_SOURCE", "EIO", { details });
	await expect(retryOutages(() => Promise.reject(error), { signal, clock, isKnown: () => isKnown })).rejects.toBe(
		error,
	);
	expect(waited).toBe(expected);
});
