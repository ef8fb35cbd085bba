/**
 * The memory of an object. Large objects are in files that their readers map, if the operating system can do that.
 * Everything else is in memory that all threads share. Programs may rely on it that the arrays of a shared value are in
 * a `SharedArrayBuffer` either way.
 */

import { copyToMove } from "./byte-parts.js";
import type { SharedView } from "./map-memory.js";
import type { Reservation } from "./memory-budget.js";
import { type MemoryFile, MIN_FILE_BYTES, OpenMemoryFile } from "./memory-file.js";
import { allocateShared, type Packing, packInto } from "./pack-value.js";

/** An object's bytes, as one thread hands them to another. */
export interface HandedBytes {
	readonly place: SharedArrayBuffer | MemoryFile;
	/** Must be called when the other thread has them. */
	done(): void;
}

/** @throws SKEIN_CODEC_LIMIT */
export function storeBytes(packing: Packing): HandedBytes {
	const file = createFile(packing.byteLength);
	try {
		if (file !== undefined) {
			packing.store((bytes, at) => file.write(bytes, at));
			return { place: file.place, done: () => file.rest() };
		}
	} catch {
		// Files may have less space than other memory.
		file?.close();
	}
	return { place: packInto(packing), done: () => undefined };
}

/** Undefined if the other thread has ended. */
export const openPlace = (place: SharedArrayBuffer | MemoryFile): SharedArrayBuffer | OpenMemoryFile | undefined =>
	place instanceof SharedArrayBuffer ? place : OpenMemoryFile.open(place);

/** For bytes that have not arrived yet. @throws SKEIN_CODEC_LIMIT */
export const expectBytes = (byteLength: number, reservation: Reservation): ArrivingBytes =>
	new ArrivingBytes(createFile(byteLength) ?? allocateShared(byteLength), reservation, 0);

const createFile = (byteLength: number): OpenMemoryFile | undefined =>
	byteLength > MIN_FILE_BYTES ? OpenMemoryFile.create(byteLength) : undefined;

interface Waiting {
	readonly end: number;
	readonly resolve: () => void;
	readonly reject: (error: unknown) => void;
}

/** The bytes of an object on a node while they arrive in order. Whoever wants some of them waits until those have arrived. */
export class ArrivingBytes {
	readonly byteLength: number;
	readonly seat: Reservation;
	#file: OpenMemoryFile | undefined;
	#shared: SharedView | undefined;
	#isReleased = false;
	#memory: ArrayBufferLike | undefined;
	#here: number;
	#failure: { readonly error: unknown } | undefined;
	#waiting: Waiting[] = [];

	/** @param given where the bytes are, or will be. @param here how many of them have arrived */
	constructor(given: SharedArrayBuffer | OpenMemoryFile, reservation: Reservation, here?: number) {
		this.seat = reservation;
		this.#file = given instanceof OpenMemoryFile ? given : undefined;
		this.#memory = given instanceof OpenMemoryFile ? undefined : given;
		this.byteLength = given instanceof OpenMemoryFile ? given.place.byteLength : given.byteLength;
		this.#here = here ?? this.byteLength;
	}

	get file(): OpenMemoryFile | undefined {
		return this.#file;
	}

	get isComplete(): boolean {
		return this.#here === this.byteLength;
	}

	/** Whether this thread has the memory itself, and not only an open file. */
	get isMapped(): boolean {
		return (this.#memory ?? this.#shared) !== undefined;
	}

	/** For reading. */
	get memory(): ArrayBufferLike {
		this.#memory ??= this.#file!.map();
		return this.#memory;
	}

	/** What threads need to read the bytes. */
	get place(): SharedArrayBuffer | MemoryFile {
		return this.#file?.place ?? (this.#memory as SharedArrayBuffer);
	}

	/** Like `place`, in memory that all threads share. The bytes must be complete. Undefined after they were released. */
	share(): SharedView | undefined {
		if (this.#file === undefined) return { memory: this.#memory as SharedArrayBuffer, start: 0 };
		if (this.#isReleased) return undefined;
		this.#shared ??= this.#file.mapAsShared();
		if (this.#shared !== undefined) return this.#shared;
		const copy = allocateShared(this.byteLength);
		new Uint8Array(copy).set(new Uint8Array(this.memory));
		this.#file.close();
		this.#file = undefined;
		this.#memory = copy;
		return this.share();
	}

	/** Frees the memory as soon as nobody uses it any more. Idempotent. */
	release(): void {
		this.#isReleased = true;
		this.seat.free();
		this.#file?.close();
	}

	add(part: Uint8Array): void {
		if (this.#file === undefined) new Uint8Array(this.memory, this.#here).set(part);
		else this.#file.write(part, this.#here);
		this.advance(part.length);
	}

	/** Called when this many more bytes have been written. */
	advance(length: number): void {
		this.#here += length;
		for (const waiting of this.#take(this.#here)) waiting.resolve();
	}

	/** Called when the rest will not come. */
	fail(error: unknown): void {
		this.#failure = { error };
		for (const waiting of this.#take(Number.POSITIVE_INFINITY)) waiting.reject(error);
	}

	/** Resolves when the bytes up to `end` have arrived. */
	async arrived(end: number = this.byteLength): Promise<void> {
		if (end <= this.#here) return;
		if (this.#failure !== undefined) throw this.#failure.error;
		await new Promise<void>((resolve, reject) => this.#waiting.push({ end, resolve, reject }));
	}

	/** Returns a copy that can be moved. */
	async part(start: number, end: number): Promise<Uint8Array> {
		await this.arrived(end);
		return copyToMove(new Uint8Array(this.memory), start, end);
	}

	#take(end: number): Waiting[] {
		const due = this.#waiting.filter((waiting) => waiting.end <= end);
		this.#waiting = this.#waiting.filter((waiting) => waiting.end > end);
		return due;
	}
}
