/** What the owner of an object has. When it is sent, the receiver gets the value. */

import { getHeapStatistics } from "node:v8";
import { nextTurn, realClock } from "@skein/kernel";
import { registerValueKind, type StoredObject } from "@skein/runtime/seam";
import { collectGarbage, GC_TRIGGER_BYTES } from "./collect-garbage.js";
import type { HeldCall } from "./held-call.js";
import { readArgument } from "./lost-argument.js";
import { MIN_FILE_BYTES } from "./memory-file.js";
import { type ObjectAddress, objectGone } from "./object-address.js";
import { readObject } from "./read-object.js";
import type { HolderChange } from "./spread-tree.js";

/** How many bytes each node has. It refers to nothing, so that it does not keep the object. */
interface Holders {
	copies: Readonly<Record<string, number>>;
}

export class SharedObject implements StoredObject {
	readonly byteLength: number;
	readonly address: ObjectAddress;
	readonly #held: HeldCall;
	readonly #by: object | undefined;
	readonly #holders: Holders;

	/** @param by makes the calls of the object's owner */
	constructor(address: ObjectAddress, byteLength: number, held: HeldCall, by?: object) {
		this.address = address;
		this.byteLength = byteLength;
		this.#held = held;
		this.#by = by;
		this.#holders = { copies: { [address.node]: byteLength } };
		void follow(held.reports as AsyncIterable<HolderChange>, this.#holders, byteLength);
		freeWhenUnused(this, held);
	}

	get copies(): Readonly<Record<string, number>> {
		return this.#holders.copies;
	}

	get isGone(): boolean {
		return this.#held.isOver;
	}

	read(): unknown {
		if (this.isGone) return Promise.reject(objectGone(this.address));
		const value = readObject(this.address, this.#by);
		// The object must exist until it was read.
		return value instanceof Promise ? value.finally(keepUntilHere.bind(undefined, this)) : value;
	}

	async free(): Promise<void> {
		await this.#held.end();
		// The collector needs a turn of the event loop, which a loop that only shares and frees would never give it.
		if (this.byteLength > MIN_FILE_BYTES) await new Promise<void>((resolve) => void nextTurn(resolve));
	}
}

/** Bound to an object, it refers to that object until it was called. */
const keepUntilHere = (_: SharedObject): void => undefined;

/** Ends with the object. */
async function follow(changes: AsyncIterable<HolderChange>, holders: Holders, byteLength: number): Promise<void> {
	for await (const change of changes) {
		const { copies } = holders;
		if ("joined" in change) holders.copies = { ...copies, [change.joined]: byteLength };
		else holders.copies = Object.fromEntries(Object.entries(copies).filter(([name]) => name !== change.left));
	}
	noteEnd();
}

registerValueKind<SharedObject>({
	tag: "skein.object",
	is: (value) => value instanceof SharedObject,
	write({ address, isGone }, out) {
		out.add(address);
		// Threads that have the value are notified slightly later that it is gone.
		out.add(isGone);
	},
	copies: ({ copies }) => copies,
	read(input) {
		const address = input.next() as ObjectAddress;
		return input.next() === true ? Promise.reject(objectGone(address)) : readArgument(address);
	},
});

const GC_INTERVAL_MS = 5_000;
/** The collector stops the thread for less than half a millisecond for each megabyte. This is at most 2 % of the time. */
const GC_INTERVAL_MS_PER_BYTE = 25 / 1e6;

const unused = new FinalizationRegistry<HeldCall>((held) => held.drop());
let owned = 0;
let isWatching = false;

/**
 * Ends the call that holds an object when nothing refers to `owner` any more.
 *
 * U1  an idle thread does not collect its garbage by itself. So as long as it owns objects, the collector runs every few
 *     seconds.
 */
function freeWhenUnused(owner: object, held: HeldCall): void {
	unused.register(owner, held);
	owned += 1;
	if (!isWatching) watch();
}

/** Must be called once for each object when it does not exist any more. */
function noteEnd(): void {
	owned -= 1;
}

function watch(): void {
	isWatching = owned > 0;
	if (!isWatching) return;
	const delayMs = Math.max(GC_INTERVAL_MS, getHeapStatistics().used_heap_size * GC_INTERVAL_MS_PER_BYTE);
	realClock.schedule(delayMs, () => {
		if (owned > 0) collectGarbage(GC_TRIGGER_BYTES);
		watch();
	});
}
