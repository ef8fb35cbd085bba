/**
 * One object on a node. Its bytes are in memory. When others need the memory, the bytes of an own object spill to disk
 * until somebody reads them here, and a copy of another node's object is released, because it can be fetched again.
 */
import { transfer } from "@skein/codec";
import { checkBounds, inParts } from "./byte-parts.js";
import type { StoredBytes } from "./disk-space.js";
import { notifyThreads } from "./gone-objects.js";
import type { Reservation, Resident } from "./memory-budget.js";
import type { MemoryFile } from "./memory-file.js";
import type { ObjectOwner, ObjectView } from "./object-address.js";
import { type ObjectAddress, objectGone } from "./object-address.js";
import type { ObjectCapacity } from "./object-capacity.js";
import type { ArrivingBytes } from "./object-memory.js";
import { expectBytes } from "./object-memory.js";
import { SpreadTree } from "./spread-tree.js";

/** What a thread needs to read an object. */
export interface OpenedObject {
	readonly memory: SharedArrayBuffer | MemoryFile;
	/** Where the bytes begin in that memory. */
	readonly start: number;
	/** The file that has the same bytes, if there is one. */
	readonly file: MemoryFile | undefined;
	/** The thread writes 1 here whenever it reads the object. */
	readonly used: Int32Array;
}

export interface LocalObjectOptions {
	readonly address: ObjectAddress;
	readonly rooms: ObjectCapacity;
	/** Who keeps the object here. Undefined for a copy. */
	readonly owner?: ObjectOwner;
	/** Which other nodes have copies from here. */
	readonly readers?: SpreadTree;
	/** Shared memory in which threads record that they read the object. */
	readonly used?: Int32Array;
	/** Called once. */
	readonly onDrop: () => void;
}

export class LocalObject implements Resident {
	readonly readers: SpreadTree;
	readonly isOwn: boolean;
	/** Resolves when the object is gone from this node. */
	readonly gone: Promise<void>;
	readonly #options: LocalObjectOptions;
	readonly #used: Int32Array;
	/** Undefined while the bytes are only on disk. */
	#bytes: Promise<ArrivingBytes> | undefined;
	#stored: StoredBytes | undefined;
	#isGone = false;
	#isInMemory = false;
	#pins = 0;
	#end = (): void => undefined;

	constructor(options: LocalObjectOptions) {
		this.#options = options;
		this.isOwn = options.owner !== undefined;
		this.readers = options.readers ?? new SpreadTree(() => undefined);
		this.#used = options.used ?? new Int32Array(new SharedArrayBuffer(4));
		this.gone = new Promise((resolve) => {
			this.#end = resolve;
		});
	}

	get isInMemory(): boolean {
		return this.#isInMemory;
	}

	get isPinned(): boolean {
		return this.#pins > 0;
	}

	/** When the object is in memory, it stays there until the result is called. */
	pin(): () => void {
		this.#pins += 1;
		return () => {
			this.#pins -= 1;
			this.#options.rooms.unpinned();
		};
	}

	/** Must be called once before anything else. Whoever opens the object gets the error if the bytes do not come. */
	hold(coming: Promise<ArrivingBytes>): void {
		this.#bytes = coming;
		const occupy = async (): Promise<void> => {
			const bytes = await coming;
			await bytes.arrived();
			this.#isInMemory = true;
			bytes.seat.occupy(this);
		};
		occupy().catch(() => undefined);
	}

	/** @param withoutFile whether the thread cannot open a file. @throws SKEIN_OBJECT_GONE, SKEIN_OBJECT_FULL */
	async open(withoutFile = false): Promise<OpenedObject> {
		if (this.#bytes === undefined) this.hold(this.#load());
		const bytes = await this.#bytes!;
		await bytes.arrived();
		const shared = this.#options.address.of === undefined || withoutFile ? bytes.share() : undefined;
		return { ...(shared ?? { memory: bytes.place, start: 0 }), file: bytes.file?.place, used: this.#used };
	}

	async byteLength(): Promise<number> {
		return this.#stored?.length ?? (await this.#bytes!).byteLength;
	}

	/** Where other processes of this machine find the bytes. Undefined if they cannot, or if the bytes are not complete. */
	async file(): Promise<MemoryFile | undefined> {
		const bytes = await this.#bytes;
		return bytes?.isComplete === true ? bytes.file?.place : undefined;
	}

	/** Undefined for a copy, and until the bytes are here. */
	async inspect(): Promise<ObjectView | undefined> {
		const { address, owner } = this.#options;
		if (owner === undefined || (this.#bytes ?? this.#stored) === undefined) return undefined;
		const { id, of } = address;
		const where = this.#stored === undefined ? "memory" : "disk";
		const byteLength = await this.byteLength().catch(() => undefined);
		if (byteLength === undefined) return undefined;
		const copies = this.readers.nodes;
		return { id, ...(of !== undefined && { of }), byteLength, in: where, owner, copies };
	}

	/** Returns bytes that can be moved to another node. @throws SKEIN_MEMORY_BOUNDS, SKEIN_OBJECT_GONE */
	async part(start: number, end: number): Promise<Uint8Array> {
		checkBounds(await this.byteLength(), start, end - start);
		if (this.#stored === undefined) return (await this.#bytes!).part(start, end);
		this.#checkHere();
		const part = new Uint8Array(Buffer.allocUnsafeSlow(end - start).buffer);
		await this.#stored.read(start, part);
		return transfer(part);
	}

	wasRead(): boolean {
		return Atomics.exchange(this.#used, 0, 0) === 1;
	}

	async leave(): Promise<void> {
		if (!this.isOwn) {
			this.drop();
			return;
		}
		const bytes = await this.#bytes!;
		const { memory } = bytes;
		const stored = await this.#options.rooms.disk.store(new Uint8Array(memory));
		if (stored === undefined) return;
		if (this.#isGone || this.isPinned) {
			await stored.free();
			if (this.#isGone) this.#options.rooms.freed();
			return;
		}
		this.#stored = stored;
		this.#isInMemory = false;
		this.#bytes = undefined;
		bytes.release();
		this.#notifyThreads(bytes);
	}

	/** The memory is freed as soon as no function uses it any more. Idempotent. */
	drop(): void {
		if (this.#isGone) return;
		this.#isGone = true;
		const released = this.#bytes?.then((bytes) => {
			bytes.release();
			this.#notifyThreads(bytes);
		});
		// A copy can always be evicted.
		void Promise.allSettled([released, this.#stored?.free()]).then(() => this.isOwn && this.#options.rooms.freed());
		this.#options.onDrop();
		this.#end();
	}

	#notifyThreads({ byteLength, isMapped }: ArrivingBytes): void {
		notifyThreads({ id: this.#options.address.id, byteLength }, isMapped);
	}

	/** After the object is gone, its disk space is reused. */
	#checkHere(): void {
		if (this.#isGone) throw objectGone(this.#options.address);
	}

	async #load(): Promise<ArrivingBytes> {
		const stored = this.#stored!;
		let reservation: Reservation | undefined;
		try {
			reservation = await this.#options.rooms.takeAgain(stored.length);
			this.#checkHere();
			const bytes = expectBytes(stored.length, reservation);
			for await (const part of inParts(stored.length, (start, end) => this.part(start, end))) bytes.add(part);
			this.#stored = undefined;
			await stored.free();
			return bytes;
		} catch (error) {
			reservation?.free();
			this.#bytes = undefined;
			throw error;
		}
	}
}
