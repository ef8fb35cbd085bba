/** `allocate` reserves memory on a node, which the scheduler chooses. */
import { randomUUID } from "node:crypto";
import { parseBytes, SkeinError } from "@skein/kernel";
import type { Placer } from "@skein/runtime";
import { addPlaceVerb, callAt, callHere, inBackground, optionsOfPlacer, place, withOptions } from "@skein/runtime/seam";
import { HeldCall } from "./held-call.js";
import { holdMemory, readMemory, writeMemory } from "./memory-service.js";
import { createMemory, isLost, type RemoteMemory } from "./remote-memory.js";
import {
	announceMemory,
	memoryAway,
	type OpenedMemory,
	openMemory,
	readKept,
	removeMemory,
	type Sought,
	seekMemory,
	writeKept,
} from "./seek-memory.js";

/** The options of `allocate`. */
export interface AllocateOptions {
	/** The size in bytes, or a string such as `"64Mi"`. */
	readonly size: number | string;
	/**
	 * A name under which the memory is persisted on disk until it is freed. It outlives its program and its node, and
	 * allocating the same name and size returns the same memory. Default: not persisted.
	 */
	readonly persist?: string;
}

/** The longest name that every file system accepts, encoded and with its extension. */
const MAX_NAME_LENGTH = 200;

declare module "@skein/runtime/verbs" {
	interface PlaceVerbs {
		/** Like `allocate`, on a node that the placer's options allow. */
		allocate(size: number | string | AllocateOptions): Promise<RemoteMemory>;
	}
}

addPlaceVerb("allocate", (placer, size: number | string | AllocateOptions) => allocateBy(placer, size));

/**
 * Allocates zero-filled memory on a node that the scheduler chooses. It counts against that node's `resources.memory`,
 * and the call waits until a node has enough. It exists until it is freed, or until the program or worker thread that
 * allocated it ends.
 *
 * @param size bytes, or a string such as `"64Mi"`
 * @throws SKEIN_CONFIG_INVALID, SKEIN_UNSCHEDULABLE, SKEIN_MEMORY_FULL, SKEIN_MEMORY_AWAY
 * @example const memory = await allocate("64Mi"); await memory.write(0, bytes);
 */
export const allocate = async (size: number | string | AllocateOptions): Promise<RemoteMemory> =>
	allocateBy(place(), size);

export async function allocateBy(placer: Placer, given: number | string | AllocateOptions): Promise<RemoteMemory> {
	const { size, persist, ...unknown } = typeof given === "object" ? given : { size: given };
	for (const key of Object.keys(unknown)) throw invalid(`unknown option "${key}"`);
	const byteLength = parseBytes(size, "allocate(size)");
	const isKept = persist !== undefined;
	if (!Number.isSafeInteger(byteLength)) throw invalid(`${size} is not a whole number of bytes`);
	// An empty file is not valid memory yet.
	if (isKept && byteLength === 0) throw invalid("named memory must have at least one byte");
	return isKept ? keepBytes(placer, persist, byteLength) : holdBytes(placer, byteLength);
}

async function holdBytes(placer: Placer, byteLength: number): Promise<RemoteMemory> {
	const id = randomUUID();
	const where = inBackground(placer.withResources({ memory: byteLength }));
	const { call, first, node = first } = await HeldCall.start(where.spawnFn(holdMemory, id, byteLength));
	const calls = callAt({ node }, {}, placer);
	return createMemory({
		node,
		byteLength,
		isKept: false,
		isOver: () => call.isOver,
		read: (offset, length) => calls.spawnFn(readMemory, id, offset, length),
		write: (offset, bytes) => calls.spawnFn(writeMemory, id, offset, bytes),
		free: () => call.end(),
	});
}

async function keepBytes(placer: Placer, name: string, size: number): Promise<RemoteMemory> {
	if (!isName(name)) throw invalid("persist must be a string of 1 to about 200 characters");
	const here = callHere(placer);
	const { at, node } = await openByName(placer, name, size);
	const calls = callAt({ node }, {}, placer);
	const resultOf = async <T>(call: PromiseLike<T>): Promise<T> => {
		try {
			return await call;
		} catch (error) {
			throw isLost(error) ? memoryAway(name, node, error) : error;
		}
	};
	return createMemory({
		node,
		byteLength: size,
		isKept: true,
		isOver: () => false,
		read: (offset, length) => resultOf(calls.spawnFn(readKept, name, offset, length)),
		write: (offset, bytes) => resultOf(calls.spawnFn(writeKept, name, offset, bytes)),
		free: async () => {
			await resultOf(calls.spawnFn(removeMemory, name));
			await here.spawnFn(announceMemory, name, at, false);
		},
	});
}

interface Opened {
	readonly at: OpenedMemory;
	/** The name by which this process calls the node. */
	readonly node: string;
}

/** If the placer names a node, that node has the memory. Otherwise the memory is used where it is, or is new. */
async function openByName(placer: Placer, name: string, size: number): Promise<Opened> {
	const here = callHere(placer);
	const isPlaced = optionsOfPlacer(placer).node !== undefined;
	const { call, first } = await HeldCall.start<Sought>(here.spawnFn(seekMemory, name, isPlaced));
	try {
		const { node, exclude = [] } = first;
		const where = node === undefined ? withOptions(placer, { exclude }) : callAt({ node }, {}, placer);
		const opening = where.spawnFn(openMemory, name, size);
		const at = await opening;
		if (at.byteLength !== size)
			throw invalid(`node ${at.node} already has the named memory "${name}" with ${at.byteLength} bytes, not ${size}`);
		await here.spawnFn(announceMemory, name, at, true);
		return { at, node: opening.node ?? at.node };
	} finally {
		await call.end();
	}
}

/** Half of a surrogate pair cannot be encoded. */
function isName(name: unknown): boolean {
	if (typeof name !== "string" || name === "" || /[\uD800-\uDFFF]/u.test(name)) return false;
	return encodeURIComponent(name).length <= MAX_NAME_LENGTH;
}

const invalid = (what: string): SkeinError => new SkeinError("SKEIN_CONFIG_INVALID", `allocate(size): ${what}`);
