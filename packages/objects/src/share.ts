/** `share` keeps a value in memory, for functions on all nodes. */
import { randomUUID } from "node:crypto";
import { isMainThread, threadId } from "node:worker_threads";
import { callHere, type Shared, SharedValue } from "@skein/runtime/seam";
import { HeldCall } from "./held-call.js";
import { type HandedBytes, storeBytes } from "./object-memory.js";
import { fillObject, holdObject } from "./open-object.js";
import { encodeToPack } from "./pack-value.js";
import { SharedObject } from "./shared-object.js";

/**
 * Copies a value into memory that all threads of this node share, and returns a reference to it. Pass the reference as
 * an argument in place of the value: each node fetches the value only once. Functions must not modify it.
 *
 * The value is retained until `free()`, or until nothing refers to it and no call uses it. It ends with the program or
 * worker thread that shared it.
 *
 * @throws SKEIN_CODEC_UNSENDABLE, SKEIN_CODEC_LIMIT, SKEIN_OBJECT_FULL
 * @example
 * ```ts
 * import { distributed, spawnFn } from "skein";
 * import { share } from "skein/objects";
 *
 * export const pick = distributed((weights: Float32Array, index: number) => weights[index]);
 *
 * const model = await share(new Float32Array([0.5, 1.5]));
 * console.log(await spawnFn(pick, model, 1)); // prints 1.5
 * await model.free();
 * ```
 */
export async function share<T>(value: T): Promise<Shared<T>> {
	return new SharedValue({ object: await storeObject(value) }) as unknown as Shared<T>;
}

/** @param by makes the calls; default: the current runtime @param of names the call, if the value is a kept result */
export async function storeObject(value: unknown, by?: object, of?: string): Promise<SharedObject> {
	const packing = encodeToPack(value, "the shared value");
	const { place, done } = storeBytes(packing);
	try {
		return await holdBytes(place, by, of);
	} finally {
		done();
	}
}

async function holdBytes(memory: HandedBytes["place"], by?: object, of?: string): Promise<SharedObject> {
	const id = randomUUID();
	const used = new Int32Array(new SharedArrayBuffer(4));
	const thread = isMainThread ? undefined : threadId;
	const holding = callHere(by, { background: true }).spawnFn(holdObject, id, used, thread, of);
	const { call, first: node } = await HeldCall.start(holding);
	try {
		await callHere(by).spawnFn(fillObject, id, memory);
	} catch (error) {
		await call.end();
		throw error;
	}
	return new SharedObject({ id, node, ...(of !== undefined && { of }) }, memory.byteLength, call, by);
}
