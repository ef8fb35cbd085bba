/**
 * Objects as a thread sees them.
 *
 * R1  what was shared is decoded once in each thread, and cached while there is space. The parts that use the shared memory
 *     directly take no space.
 * R2  no call sees what another one has changed in a kept result. What cannot change is decoded once, too, and the rest
 *     again for each call.
 */
import { sendByCopy } from "@skein/codec";
import { isSkeinError } from "@skein/kernel";
import { callHere, findCurrentTask, objectCache } from "@skein/runtime/seam";
import { reserveCallView } from "./call-views.js";
import { collectEventually } from "./collect-garbage.js";
import { onObjectGone } from "./gone-objects.js";
import type { OpenedObject } from "./local-object.js";
import type { SharedView } from "./map-memory.js";
import { DATA_OFFSET, type MemoryFile, MIN_FILE_BYTES, OpenMemoryFile } from "./memory-file.js";
import type { ObjectAddress } from "./object-address.js";
import { openPlace } from "./object-memory.js";
import { findObject, openObject, pinObject } from "./open-object.js";
import { unpackValue } from "./pack-value.js";

/** How many bytes of encoded values a thread caches. The last one is cached whatever its size. */
const CACHE_BYTES = 64 * 1024 * 1024;

/** The objects by id. The one that was read last is at the end. Undefined in a thread that has read none. */
let known: Map<string, KnownObject> | undefined;

/** The value, or a promise of it. @param by makes the calls; default: the current runtime */
export function readObject(address: ObjectAddress, by?: object): unknown {
	known ??= knowObjects();
	const before = known.get(address.id);
	const one = before?.mayBeAwaited === true ? before : new KnownObject(address, by);
	known.delete(address.id);
	known.set(address.id, one);
	if (one.isOpen) return one.read();
	return one.opening.then(
		() => one.read(),
		(error: unknown) => {
			// The calls that open it end with the task that started them, and the others still need it.
			const hasEnded = isSkeinError(error, "SKEIN_TASK_CANCELLED") || isSkeinError(error, "SKEIN_TASK_DEADLINE");
			if (one === before && hasEnded) return readObject(address, by);
			throw error;
		},
	);
}

/** The bytes of an object in which the arrays of its value are. */
export interface ObjectBytes {
	readonly id: string;
	readonly isKept: boolean;
	readonly bytes: Uint8Array;
	/** Other processes of this machine can map this file from `start` on, as long as it begins with `id`. */
	readonly file:
		| { readonly process: number; readonly number: number; readonly id: string; readonly start: number }
		| undefined;
}

/** The object to which each buffer belongs. Undefined in a thread in which nobody watches. */
let owners: WeakMap<ArrayBufferLike, { readonly object: KnownObject; readonly start: number }> | undefined;

/**
 * For code that passes values on to another language. The returned function finds the bytes for the buffer of an array that this
 * thread reads from now on.
 * @param onGone is called when an object has left the memory of a node of this process
 */
export function watchMemory(onGone: (id: string) => void): (buffer: ArrayBufferLike) => ObjectBytes | undefined {
	owners ??= new WeakMap();
	onObjectGone((id) => {
		onGone(id);
		return false;
	});
	return (buffer) => {
		const owner = owners!.get(buffer);
		return owner?.object.bytesIn(buffer, owner.start);
	};
}

/** In a function of its own, because what it gives away would keep the variables of `readObject`, and so the first object. */
function knowObjects(): Map<string, KnownObject> {
	const objects = new Map<string, KnownObject>();
	objectCache.clear = () => objects.clear();
	onObjectGone((id) => {
		const one = objects.get(id);
		one?.close();
		return objects.delete(id) && !one!.isOutput;
	});
	return objects;
}

class KnownObject {
	readonly opening: Promise<void>;
	/** How many bytes of the cached value were copied. */
	copied = 0;
	/** Whether a task wrote it through `currentTask().output`. Its views are then in shared memory (U4). */
	isOutput = false;
	/** Simulated nodes share one thread, and each of them has a clock of its own. */
	readonly #clock = findCurrentTask()?.clock;
	readonly #address: ObjectAddress;
	readonly #by: object | undefined;
	#memory: SharedArrayBuffer | OpenMemoryFile | undefined;
	#start = 0;
	#file: MemoryFile | undefined;
	/** The thread records here that it has read the object. */
	#used: Int32Array | undefined;
	#isClosed = false;
	/** What all calls get. */
	#value: { readonly value: unknown } | undefined;

	constructor(address: ObjectAddress, by: object | undefined) {
		this.#address = address;
		this.#by = by;
		this.opening = this.#open();
		this.opening.catch(() => {
			if (known!.get(address.id) === this) known!.delete(address.id);
		});
	}

	get isOpen(): boolean {
		return this.#memory !== undefined;
	}

	/** False if another simulated node is opening it, which may be killed and then never responds. */
	get mayBeAwaited(): boolean {
		return this.isOpen || this.#clock === findCurrentTask()?.clock;
	}

	/** Returns the value, or a promise of it. */
	read(): unknown {
		// It was evicted from the node's memory after the read started. It may be on disk.
		if (this.#isClosed) return readObject(this.#address, this.#by);
		this.#used![0] = 1;
		if (this.#value !== undefined) return this.#value.value;
		const { memory: view, start } = this.#viewOfOutput() ?? { memory: this.#view(), start: this.#start };
		owners?.set(view, { object: this, start });
		const { value, copied } = unpackValue(view, start);
		const isKept = this.#address.of !== undefined;
		if (isKept && !freezeAll(value)) return value;
		this.#value = { value };
		this.copied = copied;
		evict();
		return value;
	}

	/** Undefined if the object was evicted from the node's memory. */
	bytesIn(view: ArrayBufferLike, start: number): ObjectBytes | undefined {
		if (this.#isClosed) return undefined;
		const { id, of } = this.#address;
		const place = this.#file;
		const file = place && { process: place.process, number: place.file, id: place.id, start: DATA_OFFSET };
		return { id, isKept: of !== undefined, bytes: new Uint8Array(view, start, place?.byteLength), file };
	}

	/** Called when the object was evicted from the node's memory. */
	close(): void {
		this.#isClosed = true;
		if (this.#memory instanceof OpenMemoryFile) this.#memory.close();
		if (this.isOutput) collectEventually((this.#memory as OpenMemoryFile).place.byteLength);
	}

	async #open(): Promise<void> {
		const here = callHere(this.#by);
		this.#take(await here.spawnFn(findObject, this.#address.id));
		// A pinned object stays in memory, so its file fails to open only for a lasting cause, such as a lack of descriptors.
		for (let withoutFile = false; this.#memory === undefined; withoutFile = true) {
			const pinned = here.spawnFn(pinObject, this.#address);
			try {
				// The call ends early only if it fails.
				if ((await pinned.progress.next()).done === true) await pinned;
				this.#take(await here.spawnFn(openObject, this.#address, withoutFile));
			} finally {
				pinned.abort();
			}
		}
	}

	/** The object may have left the memory of the node since it was opened. */
	#take(opened: OpenedObject | undefined): void {
		this.#used = opened?.used;
		this.#file = opened?.file;
		this.#start = opened?.start ?? 0;
		this.#memory = opened && openPlace(opened.memory);
		this.isOutput = this.#memory instanceof OpenMemoryFile && this.#memory.isOutput();
	}

	#viewOfOutput(): SharedView | undefined {
		const view = this.isOutput ? (this.#memory as OpenMemoryFile).mapAsShared(reserveCallView("read")) : undefined;
		if (view === undefined) return undefined;
		sendByCopy(view.memory);
		return view;
	}

	#view(): ArrayBufferLike {
		const memory = this.#memory!;
		if (memory instanceof OpenMemoryFile) return memory.map();
		// A copy also replaces the private mapping of a file that this thread could not open (R2).
		const isCopied =
			this.#address.of !== undefined && (memory.byteLength <= MIN_FILE_BYTES || this.#file !== undefined);
		return isCopied ? new Uint8Array(memory).slice().buffer : memory;
	}
}

/** Evicts the least recently read values. */
function evict(): void {
	let copied = 0;
	for (const one of known!.values()) copied += one.copied;
	for (const [id, one] of known!) {
		if (copied <= CACHE_BYTES || known!.size === 1) return;
		known!.delete(id);
		copied -= one.copied;
	}
}

/**
 * Freezes the plain objects and arrays of a decoded value. Returns whether nothing in the value can be changed any more:
 * typed arrays, dates, maps and instances of classes cannot be frozen.
 */
function freezeAll(value: unknown): boolean {
	let isAll = true;
	const left = [value];
	while (left.length > 0) {
		const one = left.pop();
		// A frozen value was visited before.
		if (typeof one !== "object" || one === null || Object.isFrozen(one)) continue;
		const prototype = Object.getPrototypeOf(one) as unknown;
		if (prototype === Object.prototype || prototype === Array.prototype || prototype === null)
			for (const part of Object.values(Object.freeze(one))) left.push(part);
		else isAll = false;
	}
	return isAll;
}
