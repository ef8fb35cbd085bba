/**
 * An end of a socket channel whose ring is in another process. It has two rings of its own. Messages in the first one
 * are sent to the hub. The second one receives the messages that it has asked for, which are as many as it has free
 * slots.
 */
import { SkeinError } from "@skein/kernel";
import { lingerAtEnd, unlessStalled } from "../event-loop.js";
import { occupied, REFUSED } from "../occupied.js";
import { createRing } from "../ring/create-ring.js";
import { CLOSED, NONE, type Ring } from "../ring/ring.js";
import { RingSide } from "../ring/ring-side.js";
import { type Connection, handshake, type PeerOptions } from "./connect.js";
import { IncomingMessages } from "./incoming-messages.js";
import { CLOSE, CONFIRM, CONFIRMED, END, OutgoingMessages } from "./outgoing-messages.js";

export class Peer {
	readonly to: Ring;
	readonly from: Ring;
	/** Why the channel ended without being closed. */
	lost: SkeinError | undefined;
	readonly #options: PeerOptions;
	readonly #isHubOwn: boolean;
	readonly #written: Promise<boolean>;
	/** Gaps in the sequence numbers: how many messages had arrived before each, and the next sequence number. */
	#runs: { readonly arrived: number; readonly number: number }[] = [];
	/** How many slots were claimed for expected messages, and how many of these have come when the connection has ended. */
	#claimed = 0;
	#arrived = Number.POSITIVE_INFINITY;
	#reading = false;
	#isClosing = false;

	/** `connection` is the one that writes. */
	constructor(options: PeerOptions, connection: Connection) {
		const shape = { slots: connection.slots, messageBytes: options.of.bytes };
		this.#options = options;
		this.to = createRing(shape);
		this.from = createRing({ ...shape, consumers: options.features?.all === undefined ? "many" : "all" });
		this.#isHubOwn = connection.isOwn;
		this.#written = this.#write(connection);
	}

	/** Closes the channel for all ends. */
	close(): void {
		this.#isClosing = true;
		this.to.close();
	}

	/** Asks for messages from now on. */
	read(): void {
		if (this.#reading) return;
		this.#reading = true;
		handshake(this.#options, "read")
			.then((connection) => this.#read(connection))
			.catch((error) => this.#lose(error));
	}

	/**
	 * The sequence number of the message after the last one that was taken here. Returns undefined if the channel has no
	 * replay, or nothing has arrived.
	 */
	get position(): number | undefined {
		const taken = this.#taken;
		const run = this.#runs.findLast(({ arrived }) => arrived < taken);
		return run && run.number + taken - run.arrived;
	}

	/** How many messages were taken here. The ring's own counts wrap around, so only their difference is used. */
	get #taken(): number {
		const { claimed, taken, memory } = this.from;
		const waiting = claimed >= taken ? claimed - taken : ((claimed - taken) % memory.slots) + memory.slots;
		return Math.min(this.#claimed - waiting, this.#arrived);
	}

	/** Resolves after `close` when the hub has everything. @throws SKEIN_CHANNEL_LOST if it will never have it */
	async arrived(): Promise<void> {
		const transfer = this.#written.then((isWhole) => {
			if (!isWhole) throw this.lost;
		});
		if (!this.#isHubOwn) await transfer;
		else if (!(await unlessStalled(transfer, () => this.to.taken))) await Promise.race([transfer, this.#drained()]);
	}

	/** Only the hub knows whether its ring is full because of a reader in another program. */
	async #drained(): Promise<void> {
		const { socket, source } = await handshake({ ...this.#options, mayHost: false }, "drain");
		await source.next();
		socket.destroy();
	}

	/** Returns when the connection has ended, and says whether the hub has got all messages. */
	async #write({ socket, source, isPacked, confirms }: Connection): Promise<boolean> {
		const { to } = this;
		const items = new RingSide(to.items, () => (socket.destroyed ? CLOSED : to.take()), { holds: false });
		const outgoing = new OutgoingMessages(socket, to, { isPacked });
		/** How many messages the hub has acknowledged, and how many were sent before each pending request for an acknowledgement. */
		let confirmed = 0;
		const asked: number[] = [];
		let isEnded = false;
		/** A slot that is claimed after the regular end is released at once, and has no message. */
		let all: number | undefined;
		const isWhole = (): boolean => confirmed === (all ?? to.claimed);
		const ask = (): void => {
			if (isEnded || to.taken === (asked.at(-1) ?? confirmed)) return;
			if (confirms) {
				asked.push(to.taken);
				void outgoing.mark(CONFIRM);
			} else confirmed = to.taken;
		};
		const stopLingering = lingerAtEnd(() => {
			ask();
			return !isWhole();
		});
		void outgoing
			.pump(
				() => items.onLoop(),
				() => items.later(),
			)
			.then(() => {
				ask();
				isEnded = true;
				if (!socket.destroyed) all = to.taken;
				return outgoing.mark(this.#isClosing ? CLOSE : END);
			})
			.catch((error) => this.#lose(error));
		try {
			// Besides acknowledgements, the hub sends only that it accepts no more messages, from any end or from this one.
			for (let received = await source.next(); received !== undefined; received = await source.next()) {
				if (received.includes(REFUSED)) {
					this.#lose(occupied(this.#options.address, "writes to"));
					socket.destroy();
				}
				for (const byte of received) {
					if (byte === CONFIRMED) confirmed = asked.shift() ?? confirmed;
					else to.close();
				}
			}
			if (!to.isClosed || !isWhole()) this.#lose();
		} catch (error) {
			this.#lose(error);
		}
		stopLingering();
		return isWhole();
	}

	async #read({ socket, source }: Connection): Promise<void> {
		const { from } = this;
		const claim = (): number => {
			// While no loop reads here, the others do not wait for this program.
			let slot = socket.destroyed ? CLOSED : from.claim();
			if (slot === NONE && from.isLeft?.() === true) slot = from.claim(true);
			if (slot >= 0) this.#claimed += 1;
			return slot;
		};
		const freeSlots = new RingSide(from.space, claim, { holds: false });
		/** How many of the claimed slots have a message. They are next to each other. */
		let filled = 0;
		let missed = 0;
		const ask = async (): Promise<void> => {
			for (let asked = 0; (await freeSlots.later()) >= 0; asked = this.#claimed) {
				while (freeSlots.now() >= 0);
				const credit = Buffer.alloc(4);
				credit.writeUInt32LE(this.#claimed - asked);
				socket.write(credit);
			}
		};
		void ask();
		const onNumber = (number: number): void => {
			if (this.#options.features?.all !== undefined) {
				from.countDropped(BigInt(number - filled - missed));
				missed = number - filled;
				return;
			}
			const read = this.#runs.findLastIndex(({ arrived }) => arrived < this.#taken);
			this.#runs = [...this.#runs.slice(Math.max(0, read)), { arrived: filled, number }];
		};
		const nextSlot = (): number => (filled < this.#claimed ? filled++ % from.memory.slots : CLOSED);
		const incoming = new IncomingMessages(from, nextSlot, { onNumber });
		let mark: number | undefined;
		try {
			while (mark === undefined) {
				const chunk = await source.next();
				if (chunk === undefined) break;
				mark = await incoming.take(chunk);
			}
		} finally {
			socket.destroy();
			this.#arrived = incoming.drop() ? filled - 1 : filled;
			for (; filled < this.#claimed; filled++) from.abandon(filled % from.memory.slots);
			if (mark === undefined) this.#lose();
			from.close();
		}
	}

	#lose(cause?: unknown): void {
		const { address } = this.#options;
		const message = `the process that hosts the channel ${address} is gone, and its buffered messages are lost`;
		this.lost ??= cause instanceof SkeinError ? cause : new SkeinError("SKEIN_CHANNEL_LOST", message, { cause });
		this.to.close();
		this.from.close();
	}
}
