/**
 * Sends messages of a ring over a socket, each as its length and its bytes. Small ones are sent together.
 *
 * The process stays alive until the operating system has accepted everything that was sent.
 */
import type { Socket } from "node:net";
import { promisify } from "node:util";
import { constants, deflateRaw, inflateRaw } from "node:zlib";
import { NONE, type Ring } from "../ring/ring.js";
import { messageStart } from "../ring/ring-memory.js";

/** Sent in place of a length. It means that no more messages will come. */
export const END = 0xffff_ffff;
/** Means the same, and also asks the end with the ring to close the channel for all. */
export const CLOSE = 0xffff_fffe;
/** Asks the end with the ring to respond with the byte CONFIRMED when it has all earlier messages, if it offers that. */
export const CONFIRM = 0xffff_fffb;
export const CONFIRMED = 3;

/** The size of a batch, unless a single message is larger. */
export const BATCH_BYTES: number = 64 * 1024;
/** Up to this size, a loop is faster than `set` with a subarray. */
const MAX_LOOP_COPY_BYTES = 64;

interface OutgoingOptions {
	/** Compresses each batch. Default: false. */
	readonly isPacked?: boolean;
	/** Whether slots stay taken when their messages were sent. Default: false. */
	readonly keepsSlots?: boolean;
}

export class OutgoingMessages {
	readonly #socket: Socket;
	readonly #ring: Ring;
	readonly #memory: Uint8Array;
	readonly #isCompressed: boolean;
	readonly #keepsSlots: boolean;
	#batch: Buffer = Buffer.allocUnsafe(BATCH_BYTES);
	#used = 0;
	#leaving = 0;
	/** Resolves when the socket has drained. Undefined while there is no backpressure. */
	#drained: Promise<void> | undefined;
	/** Compressing takes time, and batches must leave in their order. */
	#compressing: Promise<void> = Promise.resolve();

	constructor(socket: Socket, ring: Ring, { isPacked = false, keepsSlots = false }: OutgoingOptions = {}) {
		this.#socket = socket;
		this.#ring = ring;
		this.#memory = new Uint8Array(ring.memory.shared);
		this.#isCompressed = isPacked;
		this.#keepsSlots = keepsSlots;
	}

	/**
	 * Sends the messages in the slots that `now` and `later` return. Ends when one of them returns a negative number,
	 * and returns that.
	 */
	async pump(now: () => number, later: () => Promise<number>): Promise<number> {
		for (;;) {
			let slot = now();
			if (slot === NONE) {
				const full = this.flush();
				if (full !== undefined) await full;
				slot = await later();
			}
			if (slot < 0) return slot;
			this.#addSlot(slot);
			if (this.#used >= BATCH_BYTES) await this.flush();
			if (this.#drained !== undefined) await this.#drained;
		}
	}

	/** Resolves when everything was given to the socket. */
	async mark(mark: typeof END | typeof CLOSE | typeof CONFIRM): Promise<void> {
		this.#reserve(4);
		this.#used = this.#batch.writeUInt32LE(mark, this.#used);
		await this.flush();
	}

	/** Sends what has been added. Returns a promise under backpressure. */
	flush(): Promise<void> | undefined {
		if (this.#used === 0) return undefined;
		const sent = this.#batch.subarray(0, this.#used);
		this.#batch = Buffer.allocUnsafe(BATCH_BYTES);
		this.#used = 0;
		this.#leaving += 1;
		this.#socket.ref();
		if (!this.#isCompressed) return this.#write(sent);
		this.#compressing = this.#compressing.then(async () => this.#write(await compress(sent)));
		return this.#compressing;
	}

	/** Adds bytes that are not a message. */
	add(bytes: Uint8Array): void {
		this.#reserve(bytes.length);
		this.#batch.set(bytes, this.#used);
		this.#used += bytes.length;
	}

	/** Adds a message that is not in a slot. */
	addMessage(message: Uint8Array): void {
		this.#reserve(4 + message.length);
		this.#used = this.#batch.writeUInt32LE(message.length, this.#used);
		this.add(message);
	}

	#addSlot(slot: number): void {
		const length = this.#ring.length(slot);
		const start = messageStart(this.#ring.memory, slot);
		this.#reserve(4 + length);
		const at = this.#batch.writeUInt32LE(length, this.#used);
		if (length > MAX_LOOP_COPY_BYTES) this.#batch.set(this.#memory.subarray(start, start + length), at);
		else for (let i = 0; i < length; i++) this.#batch[at + i] = this.#memory[start + i]!;
		this.#used = at + length;
		if (!this.#keepsSlots) this.#ring.release(slot);
	}

	/** A long message is sent in a batch of its own. */
	#reserve(length: number): void {
		if (this.#batch.length - this.#used >= length) return;
		void this.flush();
		if (length > BATCH_BYTES) this.#batch = Buffer.allocUnsafe(length);
	}

	#write(bytes: Buffer): Promise<void> | undefined {
		const canWriteMore = this.#socket.write(bytes, () => {
			this.#leaving -= 1;
			if (this.#leaving === 0) this.#socket.unref();
		});
		if (canWriteMore) return undefined;
		this.#drained ??= untilDrained(this.#socket).then(() => {
			this.#drained = undefined;
		});
		return this.#drained;
	}
}

/** Also resolves if the socket closes. */
function untilDrained(socket: Socket): Promise<void> {
	return new Promise((resolve) => {
		const end = (): void => {
			socket.off("drain", end).off("close", end);
			resolve();
		};
		socket.on("drain", end).on("close", end);
		if (socket.closed) end();
	});
}

/**
 * Since version 2, control frames are sent between the messages: a type in place of a length, then the payload's length, and the payload.
 * Only ends that have announced version 2 get them. This one holds the next sequence number, as a double.
 */
export const NUMBER = 0xffff_fffd;
/** This frame holds compressed messages, each with its length. */
export const COMPRESSED = 0xffff_fffc;

const [deflate, inflate] = [promisify(deflateRaw), promisify(inflateRaw)];

function controlFrame(mark: typeof NUMBER | typeof COMPRESSED, content: Uint8Array): Buffer {
	const head = Buffer.allocUnsafe(8);
	head.writeUInt32LE(mark);
	head.writeUInt32LE(content.length, 4);
	return Buffer.concat([head, content]);
}

export function sequenceFrame(number: number): Buffer {
	const content = Buffer.allocUnsafe(8);
	content.writeDoubleLE(number);
	return controlFrame(NUMBER, content);
}

/** Returns the messages as they are if they do not get shorter. */
async function compress(messages: Buffer): Promise<Buffer> {
	const compressed = await deflate(messages, { level: constants.Z_BEST_SPEED });
	return compressed.length + 8 < messages.length ? controlFrame(COMPRESSED, compressed) : messages;
}

/** @throws Node's error if the bytes are not compressed, or would become more than `maxBytes` */
export const decompress = (compressed: Uint8Array, maxBytes: number): Promise<Buffer> =>
	inflate(compressed, { maxOutputLength: maxBytes });
