/**
 * The end of a socket channel that hosts the ring. Other ends connect to write into it or to read from it, with a
 * separate connection for each direction. A writer may have to wait for a free slot, which must not block other traffic.
 *
 * H1  A channel is closed in two steps: first all writers are notified, and finish what they have accepted. Then the ring
 *     is closed. So nothing that `send` has accepted is lost, in whatever order producers end and the channel is
 *     closed.
 * H2  A reader gets as many messages as it has free slots, and asks for one more with each slot that it releases.
 * H3  A closed channel still accepts connections for some time, so that a function that got it as an argument can connect late, and
 *     reads what is left. A program that opens a new channel at the address gets it at once.
 * H4  A program that has sent messages stays for up to 5 seconds, until a reader has them. If nobody has read from a channel
 *     that is closed, another program that opens it in this time gets these messages, and not a new channel.
 * H5  Neither `close` nor the exit waits for a reader in this process that has stopped reading. Nothing tells a slow one
 *     from one that waits for `close`, so a timeout decides. It does not run while a reader in another process is busy.
 * H6  A writer in this process may close while the ring is full. It then waits for busy readers in other processes, and
 *     so does the exit, also for those that connect later.
 * H7  `close` does not wait for a first reader if the program has a second end, and no other program has connected. H4 still
 *     holds.
 * H8  Another program that is connected and has sent nothing may be preparing to read. `close` and the exit wait for it as long
 *     as H3 allows. Messages of a channel that nobody reads in the end cause a warning.
 */
import type { Socket } from "node:net";
import { realClock } from "@skein/kernel";
import { holdLoop, isLingering, LINGER_MS, linger, lingerAtEnd, unlessStalled, warnIfUnread } from "../event-loop.js";
import type { Sharers } from "../mapped/sharers.js";
import type { MessageDescription, MessageType } from "../message/message-type.js";
import { enterWriter, REFUSED } from "../occupied.js";
import { NONE, OCCUPIED } from "../ring/ring.js";
import { RingSide } from "../ring/ring-side.js";
import type { Delivering } from "./delivery.js";
import type { ByteSource } from "./handshake.js";
import { type Handshake, INSTANCE, LATEST_VERSION, rejectHandshake, sendHandshake } from "./handshake.js";
import { IncomingMessages } from "./incoming-messages.js";
import { CLOSE, CONFIRMED } from "./outgoing-messages.js";
import { type Sending, serveReader } from "./serve-reader.js";
import { offersOf, type Test, testOf, type WireOptions } from "./socket-options.js";

/** How long a closed channel still accepts connections. */
const LATE_CONNECT_MS = 60_000;

export interface HubOptions {
	readonly ring: Delivering;
	readonly of: MessageType<unknown>;
	readonly features?: WireOptions | undefined;
	/** The processes that map the same memory, if that is possible. */
	readonly sharers?: Sharers | undefined;
	/** Called when nobody should find the channel any more. */
	readonly onRelease: () => void;
	/** Whether only programs on this machine can reach it. */
	readonly isLocal: boolean;
}

export class Hub {
	readonly #ring: Delivering;
	readonly #type: MessageType<unknown>;
	readonly #of: string;
	readonly #features: WireOptions;
	readonly #writers = new Set<Socket>();
	/** The transfers to all connected readers. */
	readonly #sendings = new Set<Sending>();
	readonly #sharers: Sharers | undefined;
	readonly #onRelease: () => void;
	readonly #isLocal: boolean;
	#isClosing = false;
	#isDraining = false;
	#closedAt = 0;
	/** Whether the main thread reads. Then it knows itself what it leaves in the ring. */
	#isReadHere = false;
	#hasSecondEnd = false;
	#hasMetOthers = false;
	/** The connections for writing on which other programs have sent nothing (H8). */
	readonly #silent = new Set<Socket>();
	#firstRead: Promise<void> | undefined;
	#checkUnread: (() => void) | undefined;
	#stopLingering = (): void => undefined;

	constructor({ ring, of, features = {}, sharers, onRelease, isLocal }: HubOptions) {
		this.#isLocal = isLocal;
		this.#sharers = sharers;
		if (sharers !== undefined) sharers.onCloseWanted = () => this.close();
		this.#onRelease = onRelease;
		this.#ring = ring;
		this.#type = of;
		this.#of = JSON.stringify(of.description);
		this.#features = features;
	}

	/** Whether nobody is connected and nothing waits to be read. */
	get isUnused(): boolean {
		return this.#writers.size + this.#sendings.size === 0 && !this.#ring.hasMessages;
	}

	/** Must be called before this thread reads. */
	readHere(): void {
		this.#ring.join();
		this.#isReadHere = true;
	}

	/** See H7. */
	noteSecondEnd(): void {
		this.#hasSecondEnd = true;
	}

	/** See H4. */
	lingerAtEnd(): void {
		this.#stopLingering = lingerAtEnd(() => this.#isInFlight);
	}

	/** Resolves after `close` when the readers have everything. */
	async arrived(): Promise<void> {
		if (this.#unread > 0) this.#checkUnread ??= warnIfUnread(() => this.#unread);
		await this.#firstRead;
		if (!this.#hasSecondEnd || this.#hasMetOthers) await linger(() => this.#isInFlight && this.#sendings.size === 0);
		const isSent = await this.#sent();
		// A reader disconnects when it has received the end of the stream.
		if (isSent) await linger(() => this.#sendings.size > 0);
	}

	/** Resolves with false if a reader in this process has stopped reading (H5). */
	async #sent(): Promise<boolean> {
		const awaited = new Set<Sending>();
		// A reader may connect meanwhile, and take over from one that fails.
		for (;;) {
			const sendings = [...this.#sendings].filter((one) => !awaited.has(one));
			if (sendings.length === 0) return true;
			for (const one of sendings) awaited.add(one);
			const transfer = Promise.all(sendings.map(({ sent }) => sent));
			if (!sendings.some(({ isOwn }) => isOwn)) await transfer;
			else if (!(await unlessStalled(transfer, () => this.#progress))) return false;
		}
	}

	/** See H6. */
	async #drain(): Promise<void> {
		this.#isDraining = true;
		const others = [...this.#sendings].filter(({ isOwn }) => !isOwn);
		await holdLoop(unlessStalled(Promise.all(others.map(({ sent }) => sent)), () => this.#progress));
	}

	/** Undefined while a reader in another process is busy. */
	get #progress(): number | undefined {
		const sendings = [...this.#sendings];
		if (sendings.some(({ isOwn, isBusy }) => !isOwn && isBusy())) return undefined;
		return sendings.reduce((sum, { window }) => sum + window.released, 0);
	}

	get #isInFlight(): boolean {
		const others = [...this.#sendings].filter(({ isOwn }) => !isOwn);
		if (others.some(({ window }) => window.away > 0)) return true;
		const isReadHere = this.#isReadHere || this.#sharers?.isReadOnlyHere === true;
		return this.#ring.hasMessages && (others.length > 0 || (!isReadHere && this.#sendings.size === 0));
	}

	/** How many messages wait for a first reader. */
	get #unread(): number {
		return this.#isInFlight && this.#ring.taken === 0 && this.#sendings.size === 0 ? this.#ring.claimed : 0;
	}

	/** Whether this closed channel still waits for the program that has sent the handshake (H4). */
	#waitsFor({ process: other = process.pid }: Partial<Handshake>): boolean {
		const isUnread = this.#unread > 0;
		return isUnread && other !== process.pid && (isLingering() || realClock.now() - this.#closedAt < LINGER_MS);
	}

	close(): void {
		if (this.#isClosing) return;
		this.#isClosing = true;
		this.#closedAt = realClock.now();
		if (this.#silent.size > 0 && this.#unread > 0) {
			this.#checkUnread = warnIfUnread(() => this.#unread);
			this.#firstRead = linger(() => this.#unread > 0, LATE_CONNECT_MS);
			void holdLoop(this.#firstRead.then(() => this.#sent()));
		}
		for (const writer of this.#writers) writer.write(Buffer.of(1));
		// The process must not end before its readers have everything that is in the ring.
		void holdLoop(this.#sent());
		if (this.#sharers !== undefined) void holdLoop(this.#sharers.close());
		this.#closeRing();
	}

	#closeRing(): void {
		if (!this.#isClosing || this.#writers.size > 0) return;
		this.#ring.close();
		realClock.schedule(LATE_CONNECT_MS, () => this.#release());
	}

	/** Releases the address. */
	#release(): void {
		this.#onRelease();
		this.#stopLingering();
		this.#checkUnread?.();
		this.#checkUnread = () => undefined;
		this.#sharers?.release();
	}

	/** Serves a new connection. */
	async meet(hello: Partial<Handshake>, socket: Socket, source: ByteSource): Promise<void> {
		if (this.#isClosing && hello.mayHost === true && !this.#waitsFor(hello)) {
			this.#release();
			rejectHandshake(socket, "SKEIN_CHANNEL_CLOSED", "it is closed");
			return;
		}
		if (hello.of !== undefined && JSON.stringify(hello.of) !== this.#of) {
			const hint = hello.of.trace === this.#type.description.trace ? "" : "; give all programs the same `trace`";
			const reason = `it has messages of the type ${this.#of}, not ${JSON.stringify(hello.of)}${hint}`;
			rejectHandshake(socket, "SKEIN_CHANNEL_TYPE", reason);
			return;
		}
		if (hello.does === "read" && this.#ring.isOccupied) {
			rejectHandshake(socket, "SKEIN_CHANNEL_OCCUPIED", "it accepts no more consumers");
			return;
		}
		const { where, from, compress = false } = hello.wishes ?? {};
		let wants: Test | undefined;
		try {
			wants = where && testOf(this.#type, where);
		} catch (error) {
			rejectHandshake(socket, "SKEIN_CHANNEL_INVALID", (error as Error).message);
			return;
		}
		if (hello.instance !== INSTANCE) this.#hasMetOthers = true;
		if (hello.instance !== INSTANCE && hello.does === "write") this.#silent.add(socket);
		const hasControlFrames = (hello.knows ?? 1) >= 2;
		const isPacked = hasControlFrames && (compress || this.#features.compress === true);
		const asked = hello.of === undefined ? { of: JSON.parse(this.#of) as MessageDescription } : {};
		const [slots, offers] = [this.#ring.memory.slots, offersOf(this.#features)];
		const [isLocal, longest] = [this.#isLocal, this.#type.bytes];
		sendHandshake(socket, {
			slots,
			longest,
			file: this.#sharers?.file,
			knows: LATEST_VERSION,
			instance: INSTANCE,
			offers,
			isPacked,
			isLocal,
			...asked,
		});
		if (hello.does === "share") await this.#sharers?.serve(socket, source, Number(hello.number));
		else if (hello.does === "write") await this.#readFrom(socket, source);
		else if (hello.does === "drain") await this.#drain().then(() => socket.end());
		else {
			let sending: Sending | undefined;
			const onSending = (one: Sending): void => {
				sending = one;
				this.#sendings.add(one);
				if (this.#isDraining) void this.#drain();
			};
			const { acknowledge: acknowledges = false } = this.#features;
			const reader = {
				wants,
				from,
				counts: hasControlFrames,
				isPacked,
				acknowledges,
				onSending,
				process: hello.process,
				isOwn: hello.instance === INSTANCE,
			};
			await serveReader({ ...reader, ring: this.#ring.forReader(), socket, source }).finally(() =>
				this.#sendings.delete(sending!),
			);
		}
	}

	/** Serves a connection that writes into the ring. Messages that have arrived count even if the socket has ended since. */
	async #readFrom(socket: Socket, source: ByteSource): Promise<void> {
		this.#writers.add(socket);
		if (this.#isClosing) socket.write(Buffer.of(1));
		const { ring, leave } = enterWriter(this.#ring);
		let isRefused = false;
		const claim = (): number => {
			const slot = ring.claim(this.#features.all === "drop-oldest");
			if (slot === OCCUPIED) {
				isRefused = true;
				socket.write(Buffer.of(REFUSED));
			}
			return slot;
		};
		const freeSlots = new RingSide(ring.space, claim, { holds: false });
		const nextSlot = (): number | Promise<number> => {
			const slot = freeSlots.onLoop();
			return slot === NONE ? freeSlots.later() : slot;
		};
		const incoming = new IncomingMessages(ring, nextSlot, { onConfirm: () => socket.write(Buffer.of(CONFIRMED)) });
		try {
			let mark: number | undefined;
			while (mark === undefined) {
				const chunk = await source.next();
				if (chunk === undefined) break;
				this.#silent.delete(socket);
				mark = await incoming.take(chunk);
			}
			if (mark === CLOSE) this.close();
		} catch (error) {
			if (!isRefused) throw error;
			// The other end disconnects when it has read the reason.
			while ((await source.next()) !== undefined);
		} finally {
			incoming.drop();
			leave();
			this.#writers.delete(socket);
			this.#silent.delete(socket);
			this.#closeRing();
			socket.end();
		}
	}
}
