/**
 * Results that stay on the node where they were created. The thread of the task offers the result to its caller, who
 * takes it over. Until then it belongs to the task, so it is freed if the task is aborted or its caller ends.
 */
import { randomUUID } from "node:crypto";

import { ValueNotReady } from "@skein/codec";
import {
	callAt,
	callHere,
	fetchInside,
	type KeptOffer,
	type ObjectStore,
	type RunningTask,
	SMALL,
} from "@skein/runtime/seam";
import { HeldCall } from "./held-call.js";
import { notifyCaller } from "./lost-argument.js";
import { ownerAt } from "./object-address.js";
import { type HandedBytes, storeBytes } from "./object-memory.js";
import { offerObject, takeObject } from "./open-object.js";
import { storeAroundOutput } from "./output-file.js";
import { encodeToPack, type Packing } from "./pack-value.js";
import { SharedObject } from "./shared-object.js";

/**
 * Resolves with true if the caller has taken over the result, and with false if it gets the value itself. For a small
 * result it returns false at once.
 */
export function keepResult(task: RunningTask, value: unknown): Promise<boolean> | false {
	try {
		// The result outlives the task's own shared values. Their calls may still need this thread.
		const fetched = fetchInside(value);
		if (fetched === undefined) return offerIfLarge(task, value);
		task.holds(false);
		return fetched.then((whole) => offerIfLarge(task, whole));
	} catch (error) {
		return Promise.reject(error);
	}
}

function offerIfLarge(task: RunningTask, value: unknown): Promise<boolean> | false {
	const packing = encode(value);
	return packing !== undefined && packing.byteLength > SMALL && offerResult(task, packing);
}

async function offerResult(task: RunningTask, packing: Packing): Promise<boolean> {
	task.holds(true);
	const { offer, offered } = await openOffer(task, storeResult(task, packing));
	const declined = new Promise<false>((resolve) => {
		task.answered = () => resolve(false);
	});
	notifyCaller(task, offer);
	const isTaken = await Promise.race([offered.then(() => true), declined]);
	if (!isTaken) offered.abort();
	return isTaken;
}

/** For a task with several results, which it announces itself. */
export const offerValue: ObjectStore["offer"] = async (task, value, announce) => {
	const { offer, offered } = await openOffer(task, storeBytes(encodeToPack(value, "result")));
	announce(offer);
	await offered;
	return offer.id;
};

function storeResult({ outputs }: RunningTask, packing: Packing): HandedBytes {
	const place = outputs && storeAroundOutput(packing, outputs);
	return place === undefined ? storeBytes(packing) : { place, done: () => undefined };
}

/** The call `offered` ends when the value was taken over. */
async function openOffer(task: Pick<RunningTask, "id" | "node" | "function">, { place, done }: HandedBytes) {
	const id = randomUUID();
	const offered = callHere().spawnFn(offerObject, id, place);
	try {
		// The call ends early only if it fails.
		if ((await offered.progress.next()).done === true) await offered;
	} finally {
		done();
	}
	return { offered, offer: { id, node: task.node, of: `${task.function} (task ${task.id})` } };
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

/** Takes ownership of a result that a node offers to this caller. */
export async function takeResult({ id, ...where }: KeptOffer, by: object | undefined): Promise<SharedObject> {
	const holder = callAt({ node: where.node }, { background: true }, by).spawnFn(
		takeObject,
		id,
		where.of,
		ownerAt(where.owner ?? where.node),
	);
	const { call, first: byteLength } = await HeldCall.start<number>(holder);
	return new SharedObject({ id, ...where }, byteLength, call, by);
}
