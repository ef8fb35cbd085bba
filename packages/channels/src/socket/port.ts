/**
 * An address at which this thread listens, with all its channels. Each has a name there; the one of `tcp://HOST:PORT` is
 * empty. The program that owns the port hosts the rings of all of them, also of those that only others use.
 */
import type { Socket } from "node:net";
import { threadId } from "node:worker_threads";
import { isSkeinError, SkeinError } from "@skein/kernel";
import type { ChannelSettings } from "../channel.js";
import type { Sharers } from "../mapped/sharers.js";
import { checkChoice, checkCount } from "../message/elements.js";
import type { MessageType } from "../message/message-type.js";
import { typeOf } from "../message/type-of.js";
import { WAYS } from "../overflow.js";
import { BroadcastRing } from "../ring/broadcast-ring.js";
import { NONE } from "../ring/ring.js";
import {
	allocateRing,
	bytesOfRing,
	enterRing,
	MAX_SLOTS,
	messageStart,
	openMemory,
	READER_RECORD,
	type RingMemory,
} from "../ring/ring-memory.js";
import { type Delivering, Delivery, type Reader } from "./delivery.js";
import { type ByteSource, type Handshake, rejectHandshake } from "./handshake.js";
import { Hub } from "./hub.js";
import { checkSocketOptions, type Row, testOf } from "./socket-options.js";

/** The maximum size of a new channel that another program requests. */
const MAX_CHANNEL_BYTES = 2 ** 28;

export interface Hosted {
	readonly hub: Hub;
	readonly ring: Delivering;
}

export class Port {
	/** Where other programs find it, such as `tcp://127.0.0.1:7500`. */
	address = "";
	readonly #channels = new Map<string, Hosted>();
	/** The channels that this thread has not opened itself. */
	readonly #foreign = new Set<Hosted>();
	/** Whether only programs on this machine can reach it. */
	readonly #isLocal: boolean;
	/** Called when the port has no channel any more. */
	onEmpty: () => void = () => undefined;

	constructor(isLocal: boolean) {
		this.#isLocal = isLocal;
	}

	has(name: string): boolean {
		return this.#channels.has(name);
	}

	/** Creates a channel. */
	add(
		name: string,
		{ of, slots, features, producers, consumers }: Omit<ChannelSettings<unknown>, "address" | "whenFull">,
		sharers?: Sharers,
	): Hosted {
		const all = features?.all;
		const shape = {
			slots,
			messageBytes: of.bytes,
			producers,
			consumers: all === undefined ? consumers : "all",
		} as const;
		const memory = sharers?.ring.memory ?? openMemory(allocateRing(shape), shape);
		const ring =
			all === undefined
				? new Delivery(memory, of, features, { wants: features?.where && testOf(of, features.where) })
				: new DeliveryToAll(memory, of, all === "drop-oldest");
		const onRelease = (): void => this.#remove(name, hosted);
		const hosted: Hosted = { ring, hub: new Hub({ ring, of, features, sharers, onRelease, isLocal: this.#isLocal }) };
		this.#channels.set(name, hosted);
		return hosted;
	}

	/** Serves a new connection after its handshake. */
	async serve(hello: Partial<Handshake>, socket: Socket, source: ByteSource): Promise<void> {
		const { name = "" } = hello;
		let hosted: Hosted;
		try {
			hosted = this.#channels.get(name) ?? this.#addForeign(name, hello);
		} catch (error) {
			rejectHandshake(socket, isSkeinError(error) ? error.code : "SKEIN_CHANNEL_INVALID", (error as Error).message);
			return;
		}
		try {
			await hosted.hub.meet(hello, socket, source);
		} finally {
			if (this.#foreign.has(hosted) && hosted.hub.isUnused) this.#remove(name, hosted);
		}
	}

	/** @throws SKEIN_CHANNEL_LOST, SKEIN_CHANNEL_INVALID */
	#addForeign(
		name: string,
		{ mayHost, of: description, slots = 64, wishes: features = {} }: Partial<Handshake>,
	): Hosted {
		if (mayHost !== true || description === undefined) {
			throw new SkeinError("SKEIN_CHANNEL_LOST", `there is no channel ${JSON.stringify(name)} at this port`);
		}
		checkCount("slots", slots, MAX_SLOTS);
		const of = typeOf(description);
		const { where: _, from: __, all, ...asked } = features;
		if (all !== undefined) checkChoice("whenFull", all, WAYS);
		const shared = checkSocketOptions("tcp://", of, { ...asked, ...(all && { consumers: "all", whenFull: all }) });
		if (bytesOfRing({ slots: slots + (shared?.replay ?? 0), messageBytes: of.bytes }) > MAX_CHANNEL_BYTES) {
			const message = `a channel of more than ${MAX_CHANNEL_BYTES} bytes must be opened first by the program that listens on the port`;
			throw new SkeinError("SKEIN_CHANNEL_INVALID", message);
		}
		const hosted = this.add(name, { of, slots, features: shared });
		this.#foreign.add(hosted);
		return hosted;
	}

	#remove(name: string, hosted: Hosted): void {
		this.#foreign.delete(hosted);
		if (this.#channels.get(name) !== hosted) return;
		this.#channels.delete(name);
		if (this.#channels.size > 0) return;
		this.onEmpty();
	}
}

/**
 * The ring of a socket channel in which every reader gets every message. Each connection that reads has an object of its
 * own, which is one reader of the ring.
 */
class DeliveryToAll extends BroadcastRing implements Delivering {
	readonly isNumbered = true;
	readonly hasOneReader = true;
	readonly position = undefined;
	readonly #of: MessageType<unknown>;
	readonly #overwrites: boolean;
	/** How many messages this reader has got. */
	#given = 0;

	constructor(memory: RingMemory, of: MessageType<unknown>, overwrites: boolean) {
		super(memory, enterRing(memory, threadId));
		this.#of = of;
		this.#overwrites = overwrites;
	}

	/** Programs that write over a socket do not wait for a slow reader that may miss messages. */
	override claim(overwrites: boolean = this.#overwrites): number {
		return super.claim(overwrites);
	}

	override forReader(): DeliveryToAll {
		return new DeliveryToAll(this.memory, this.#of, this.#overwrites);
	}

	get hasMessages(): boolean {
		return this.claimed !== this.taken;
	}

	join(): void {}

	leave(): void {
		this.vacate();
	}

	takeFor({ wants }: Reader): number {
		for (;;) {
			const slot = this.take();
			if (slot < 0 || wants === undefined || wants(this.#row(slot))) return slot;
			this.release(slot);
		}
	}

	/** A gap in the sequence numbers means that this reader has missed messages. */
	numberOf(): number {
		this.#given += 1;
		return this.#given - 1 + this.missed() + this.dropped;
	}

	oldSince(): readonly never[] {
		return [];
	}

	rowOf(message: Uint8Array): Row {
		return this.#of.view(message.buffer, message.byteOffset, message.length) as Row;
	}

	show(process: number | undefined, away: number): void {
		if (this.place === 0) return;
		this.words[this.place + READER_RECORD.process] = process ?? NONE;
		this.words[this.place + READER_RECORD.away] = away;
	}

	lend(): void {}

	settle(slot: number): void {
		this.release(slot);
	}

	#row(slot: number): Row {
		return this.#of.view(this.memory.shared, messageStart(this.memory, slot), this.length(slot)) as Row;
	}
}
