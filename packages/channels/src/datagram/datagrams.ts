/**
 * Carries a channel over UDP multicast: each message is sent once, to all listeners, and may be lost. Every program has one ring for
 * sending and one for receiving.
 *
 * A datagram starts with the hash of the message type (4 bytes), the sender's id (4 bytes), and a sequence number (8 bytes, from 1). A
 * datagram without a payload means that the channel is closed.
 *
 * D1  A message is received at most once, and in order. So a replayed datagram is ignored.
 * D2  What a program did not receive counts in `dropped`: datagrams that were lost, and those for which it had no slot.
 */
import { createCipheriv, createDecipheriv, createHash, randomBytes, randomInt } from "node:crypto";
import { createSocket, type Socket } from "node:dgram";
import { once } from "node:events";
import { isIPv6 } from "node:net";
import { networkInterfaces } from "node:os";
import { platform, realClock, SkeinError, wait } from "@skein/kernel";
import { deriveKey } from "@skein/kernel/derive-key";
import type { ChannelSettings, WhenFull } from "../channel.js";
import { holdLoop, lingerAtEnd } from "../event-loop.js";
import type { MessageDescription } from "../message/message-type.js";
import { createRing } from "../ring/create-ring.js";
import type { Ring } from "../ring/ring.js";
import { messageStart } from "../ring/ring-memory.js";
import { RingSide } from "../ring/ring-side.js";

const HEADER_BYTES = 16;
/** The maximum payload of a UDP datagram over IPv4. */
const MAX_DATAGRAM_BYTES = 65_507;
/** The close datagram can be lost too, for example if a receiver's buffer is full. So it is sent after each of these delays. */
const CLOSE_DELAYS_MS = [0, 20, 200];

export interface DatagramTarget {
	/** The address of the multicast group. */
	readonly group: string;
	readonly port: number;
}

export interface DatagramOptions extends Pick<ChannelSettings<never, never>, "address" | "slots" | "secret"> {
	readonly whenFull?: WhenFull;
	readonly target: DatagramTarget;
	readonly of: { readonly description: MessageDescription; readonly bytes: number };
}

export class Datagrams {
	readonly to: Ring;
	readonly from: Ring;
	/** Resolves when the channel is closed, and everything has left this program. */
	readonly sent: Promise<void>;
	readonly #overwrites: boolean;
	/** Only these addresses may send. There is no list if other machines may send, too. */
	readonly #senders: ReadonlySet<string> | undefined;
	readonly #socket: Socket;
	readonly #seal: Seal;
	readonly #target: DatagramTarget;
	readonly #type: Buffer;
	readonly #number = randomInt(2 ** 32);
	/** The last sequence number from each sender. */
	readonly #seen = new Map<number, bigint>();
	#sent = 0n;
	/** Whether another program has closed the channel. */
	#isOver = false;

	/** @throws SKEIN_CHANNEL_INVALID for messages that are too long, and for an address that cannot be used here */
	static async open(options: DatagramOptions): Promise<Datagrams> {
		const { address, of, secret, target } = options;
		const seal = secret === undefined ? unsealed : await createSeal(secret);
		const maxBytes = MAX_DATAGRAM_BYTES - HEADER_BYTES - seal.bytes;
		if (of.bytes > maxBytes) {
			const message = `the channel ${address} has messages of up to ${of.bytes} bytes, but a datagram can have at most ${maxBytes}`;
			throw new SkeinError("SKEIN_CHANNEL_INVALID", message);
		}
		const socket = createSocket({ type: isIPv6(target.group) ? "udp6" : "udp4", reuseAddr: true });
		try {
			// Bound to the group's address, the socket gets no unicast datagrams. Not every operating system allows that.
			const isAtGroup = secret === undefined && platform.isLinux && !isIPv6(target.group);
			socket.bind(target.port, isAtGroup ? target.group : undefined);
			await once(socket, "listening");
			join(socket, target.group, secret === undefined);
		} catch (error) {
			socket.close();
			const message = `the channel ${address} cannot be opened: ${(error as Error).message}`;
			throw new SkeinError("SKEIN_CHANNEL_INVALID", message, { cause: error });
		}
		return new Datagrams(options, socket.unref(), seal);
	}

	private constructor({ of, slots, target, secret, whenFull }: DatagramOptions, socket: Socket, seal: Seal) {
		const shape = { slots, messageBytes: of.bytes };
		this.to = createRing(shape);
		this.from = createRing(shape);
		this.#overwrites = whenFull === "drop-oldest";
		this.#senders = secret === undefined ? ownAddresses(target.group) : undefined;
		this.#socket = socket;
		this.#seal = seal;
		this.#target = { group: target.group, port: socket.address().port };
		this.#type = createHash("sha256").update(JSON.stringify(of.description)).digest().subarray(0, 4);
		socket.on("message", (closed, { address }) => {
			if (this.#senders?.has(address.replace(/%.*/, "")) !== false) this.#receive(closed);
		});
		// A datagram that cannot be sent is lost, as any other may be.
		socket.on("error", () => undefined);
		const stopLingering = lingerAtEnd(() => this.to.claimed !== this.to.taken);
		this.sent = this.#pump().finally(stopLingering);
	}

	get port(): number {
		return this.#target.port;
	}

	/** Closes the channel for all ends that receive the datagram. */
	close(): void {
		this.to.close();
	}

	async #pump(): Promise<void> {
		const items = new RingSide(this.to.items, () => this.to.take(), { holds: false });
		for (;;) {
			const now = items.onLoop();
			const slot = now >= 0 ? now : await items.later();
			if (slot < 0) break;
			const start = messageStart(this.to.memory, slot);
			const message = Buffer.from(this.to.memory.shared, start, this.to.length(slot));
			const datagram = this.#write(message);
			this.to.release(slot);
			// An empty message would close the channel. Its sequence number is skipped, so receivers count it as dropped.
			if (message.length > 0) await this.#send(datagram);
		}
		for (const delayMs of CLOSE_DELAYS_MS) {
			if (this.#isOver) break;
			if (delayMs > 0) await holdLoop(wait(realClock, delayMs));
			await this.#send(this.#write());
		}
		this.from.close();
		this.#socket.close();
	}

	#write(message: Uint8Array = new Uint8Array()): Buffer {
		const head = Buffer.alloc(HEADER_BYTES);
		head.set(this.#type);
		head.writeUInt32LE(this.#number, 4);
		this.#sent += 1n;
		head.writeBigUInt64LE(this.#sent, 8);
		return this.#seal.close(Buffer.concat([head, message]));
	}

	#send(datagram: Buffer): Promise<void> {
		const { group, port } = this.#target;
		return holdLoop(new Promise<void>((resolve) => this.#socket.send(datagram, port, group, () => resolve())));
	}

	#receive(closed: Buffer): void {
		const datagram = this.#seal.open(closed);
		if (datagram === undefined || datagram.length < HEADER_BYTES || !datagram.subarray(0, 4).equals(this.#type)) return;
		const [sender, number] = [datagram.readUInt32LE(4), datagram.readBigUInt64LE(8)];
		const last = this.#seen.get(sender) ?? number - 1n;
		if (sender === this.#number || number <= last) return;
		this.#seen.set(sender, number);
		if (datagram.length === HEADER_BYTES) {
			this.#isOver = true;
			this.to.close();
			return;
		}
		if (number - last > 1n) this.from.countDropped(number - last - 1n);
		const length = datagram.length - HEADER_BYTES;
		const slot = length <= this.from.memory.messageBytes ? this.from.claim(this.#overwrites) : -1;
		if (slot < 0) {
			this.from.countDropped();
			return;
		}
		new Uint8Array(this.from.memory.shared).set(datagram.subarray(HEADER_BYTES), messageStart(this.from.memory, slot));
		this.from.commit(slot, length);
	}
}

/** The addresses from which programs of this machine send to a group. */
const ownAddresses = (group: string): ReadonlySet<string> =>
	new Set(
		isIPv6(group)
			? Object.values(networkInterfaces()).flatMap((all = []) => all.map(({ address }) => address))
			: ["127.0.0.1"],
	);

/** Without a secret, datagrams stay on this machine. */
function join(socket: Socket, group: string, isHostLocal: boolean): void {
	const own = isHostLocal && !isIPv6(group) ? "127.0.0.1" : undefined;
	socket.addMembership(group, own);
	if (own !== undefined) socket.setMulticastInterface(own);
	if (isHostLocal) socket.setMulticastTTL(0);
	socket.setMulticastLoopback(true);
}

export interface Seal {
	/** How many bytes sealing adds to a datagram. */
	readonly bytes: number;
	close(open: Buffer): Buffer;
	/** Returns undefined if the datagram is not from a program with the secret. */
	open(closed: Buffer): Buffer | undefined;
}

const CIPHER = "aes-256-gcm";
const [NONCE_BYTES, TAG_BYTES] = [12, 16];

/** Encrypts datagrams with the secret of their channel, so that only programs with the same secret can read or write them. */
const unsealed: Seal = { bytes: 0, close: (open) => open, open: (closed) => closed };

async function createSeal(secret: string): Promise<Seal> {
	const key = await deriveKey(secret, "skein datagrams");
	return {
		bytes: NONCE_BYTES + TAG_BYTES,
		close(open) {
			const nonce = randomBytes(NONCE_BYTES);
			const cipher = createCipheriv(CIPHER, key, nonce);
			return Buffer.concat([nonce, cipher.update(open), cipher.final(), cipher.getAuthTag()]);
		},
		open(closed) {
			if (closed.length < NONCE_BYTES + TAG_BYTES) return undefined;
			const decipher = createDecipheriv(CIPHER, key, closed.subarray(0, NONCE_BYTES));
			decipher.setAuthTag(closed.subarray(-TAG_BYTES));
			try {
				return Buffer.concat([decipher.update(closed.subarray(NONCE_BYTES, -TAG_BYTES)), decipher.final()]);
			} catch {
				return undefined;
			}
		},
	};
}
