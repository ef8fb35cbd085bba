/**
 * Copies a result that is to stay on its node, in the turn in which its task returns it. Later, a timer or the next message of an
 * actor could change it. So every thread loads this module at its start, and it imports little.
 */
import { ValueNotReady } from "@skein/codec";
import { fetchInside, type RunningTask, SMALL_VALUE_BYTES } from "@skein/runtime/seam";
import type { offerResult } from "./keep-result.js";
import { storeBytes } from "./object-memory.js";
import { storeAroundOutput } from "./output-file.js";
import { encodeToPack, type Packing } from "./pack-value.js";

type LoadOffers = () => Promise<{ readonly offerResult: typeof offerResult }>;

/**
 * Resolves with true if the caller has taken over the result, and with false if it gets the value itself. For a small
 * result it returns false at once.
 * @param load imports the rest of the object store
 */
export function keepResult(task: RunningTask, value: unknown, load: LoadOffers): Promise<boolean> | false {
	try {
		// The result outlives the task's own shared values. Their calls may still need this thread.
		const fetched = fetchInside(value);
		if (fetched === undefined) return offerIfLarge(task, value, load);
		task.holds(false);
		return fetched.then((whole) => offerIfLarge(task, whole, load));
	} catch (error) {
		return Promise.reject(error);
	}
}

function offerIfLarge(task: RunningTask, value: unknown, load: LoadOffers): Promise<boolean> | false {
	const packing = encode(value);
	return packing !== undefined && packing.byteLength > SMALL_VALUE_BYTES && storeAndOffer(task, packing, load);
}

async function storeAndOffer(task: RunningTask, packing: Packing, load: LoadOffers): Promise<boolean> {
	task.holds(true);
	const place = task.outputs && storeAroundOutput(packing, task.outputs);
	const bytes = place === undefined ? storeBytes(packing) : { place, done: () => undefined };
	const offers = await load().catch((error: unknown) => {
		bytes.done();
		throw error;
	});
	return task.enter(() => offers.offerResult(task, bytes));
}

/** Undefined for a value that can only be sent later, such as a `File`. */
function encode(value: unknown): Packing | undefined {
	try {
		return encodeToPack(value, "result");
	} catch (error) {
		if (ValueNotReady.in(error) !== undefined) return undefined;
		throw error;
	}
}
