/**
 * Results that stay on the node where they were created. The thread of the task offers the result to its caller, who
 * takes it over. Until then it belongs to the task, so it is freed if the task is aborted or its caller ends.
 */
import { randomUUID } from "node:crypto";

import { callAt, callHere, type KeptOffer, type ObjectStore, type RunningTask } from "@skein/runtime/seam";
import { HeldCall } from "./held-call.js";
import { notifyCaller } from "./lost-argument.js";
import { ownerAt } from "./object-address.js";
import { type HandedBytes, storeBytes } from "./object-memory.js";
import { offerObject, takeObject } from "./open-object.js";
import { encodeToPack } from "./pack-value.js";
import { SharedObject } from "./shared-object.js";

/** Resolves with true if the caller has taken over the result, and with false if it gets the value itself. */
export async function offerResult(task: RunningTask, bytes: HandedBytes): Promise<boolean> {
	const { offer, offered } = await openOffer(task, bytes);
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
