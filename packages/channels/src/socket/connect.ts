/** Connects to the end of a channel that hosts the ring. */
import type { Socket } from "node:net";
import { type Clock, type Random, realClock, realRandom, reconnectBackoff, SkeinError } from "@skein/kernel";
import type { MappedFile } from "../mapped/map-file.js";
import type { MessageType } from "../message/message-type.js";
import { MAX_SLOTS } from "../ring/ring-memory.js";
import {
	ByteSource,
	type Handshake,
	INSTANCE,
	LATEST_VERSION,
	readHandshake,
	refusedWith,
	sendHandshake,
	VERSION,
} from "./handshake.js";
import { guardDialled, PROGRAM } from "./keep-alive.js";
import { Multiplexer } from "./multiplexer.js";
import { type Dialled, dialSocket, isUnreachable, withoutDelay } from "./open-sockets.js";
import { missingIn, type WireOptions } from "./socket-options.js";

export interface Connection {
	readonly socket: Socket;
	readonly source: ByteSource;
	readonly slots: number;
	readonly file?: MappedFile | undefined;
	/** Whether both ends compress what they send. */
	readonly isPacked: boolean;
	/** Whether the other end acknowledges on request that it has all messages. */
	readonly confirms: boolean;
	/** Whether the other end is in this process. */
	readonly isOwn: boolean;
}

export interface PeerOptions extends Dialled {
	/** Whether this process would host the ring if no other did. */
	readonly mayHost: boolean;
	readonly of: MessageType<unknown>;
	readonly features?: WireOptions | undefined;
	/** How many slots a new channel would get. */
	readonly slots?: number;
}

/**
 * @throws the error of Node's `connect` if nobody listens; SKEIN_CHANNEL_TYPE if the channel has messages of another type
 */
export async function handshake(
	{ of, mayHost, features, slots: wanted, ...dialled }: PeerOptions,
	does: Handshake["does"],
	number?: number,
): Promise<Connection> {
	const { address, target } = dialled;
	const name = "host" in target ? target.name : undefined;
	const isFar = name === undefined && "host" in target && target.isFar === true;
	const socket = name === undefined ? await reach(dialled) : await openStream(dialled, name);
	const source = new ByteSource(socket);
	sendHandshake(socket, {
		channel: VERSION,
		does,
		of: of.description,
		mayHost,
		knows: LATEST_VERSION,
		process: process.pid,
		instance: INSTANCE,
		...(isFar && { program: PROGRAM }),
		...(name !== undefined && { name, slots: wanted }),
		...(features && { wishes: features }),
		...(number === undefined ? {} : { number }),
	});
	const response = await readHandshake(source);
	const { slots = 0, file, knows = 1, isPacked = false, offers = [], isLocal = false } = response ?? {};
	if (Number.isInteger(slots) && slots > 0 && slots <= MAX_SLOTS) {
		const missing = missingIn(offers, features);
		if (missing.length === 0) {
			socket.unref();
			if (isLocal && does === "write" && "host" in target && isWildcard(target.host)) warnLocal(address);
			if (isFar && knows >= 2) guardDialled(dialled, socket);
			const isOwn = response?.instance === INSTANCE;
			return { socket, source, slots, file, isPacked, isOwn, confirms: offers.includes("confirm") };
		}
		socket.destroy();
		const reason = `the program that hosts it was started without this option, or runs an earlier release of Skein`;
		throw new SkeinError("SKEIN_CHANNEL_INVALID", `the channel ${address} has no ${missing.join(", ")}: ${reason}`);
	}
	socket.destroy();
	throw refusedWith(
		dialled.address,
		response?.code,
		response?.refused ?? "it is not a channel, requires a secret, or has a different version",
	);
}

const isWildcard = (host: string): boolean => host === "0.0.0.0" || host === "::";

/** The program that owns the port bound it first, and so decides who can reach it. */
function warnLocal(address: string): void {
	const message =
		`other machines cannot reach the channel ${address}: a program that started earlier has bound its port for this ` +
		"machine only. Start this program first, or open the same address in both";
	process.emitWarning(message, { type: "SkeinWarning", code: "SKEIN_CHANNEL_LOST" });
}

interface Known {
	readonly opening: Promise<Multiplexer>;
	multiplexer?: Multiplexer;
}

/** This thread's multiplexed connections to other programs: one for all named channels at the same port. */
const multiplexers = new Map<string, Known>();

/** Opens a stream to the port of the channel with this name. */
async function openStream(channel: Dialled, name: string): Promise<Socket> {
	const dialled = { ...channel, address: channel.address.slice(0, -name.length - 1) };
	const key = `${dialled.address} ${dialled.secret}`;
	for (;;) {
		const known = multiplexers.get(key);
		const { opening } = known === undefined || known.multiplexer?.isOpen === false ? remember(key, dialled) : known;
		const multiplexer = await opening;
		if (multiplexer.isOpen) return multiplexer.open();
	}
}

function remember(key: string, dialled: Dialled): Known {
	const known: Known = { opening: connectMultiplexer(dialled) };
	multiplexers.set(key, known);
	known.opening.then(
		(multiplexer) => {
			known.multiplexer = multiplexer;
		},
		() => multiplexers.delete(key),
	);
	return known;
}

async function connectMultiplexer(dialled: Dialled): Promise<Multiplexer> {
	const isFar = "isFar" in dialled.target && dialled.target.isFar === true;
	const socket = await reach(dialled);
	const source = new ByteSource(socket);
	sendHandshake(socket, { channel: VERSION, does: "carry", knows: LATEST_VERSION, ...(isFar && { program: PROGRAM }) });
	const { knows = 1, code, refused } = (await readHandshake(source)) ?? {};
	if (knows < 2) {
		socket.destroy();
		throw refusedWith(
			dialled.address,
			code,
			refused ?? "it requires a secret, or its release of Skein supports only one channel per port",
		);
	}
	socket.unref();
	if (isFar) guardDialled(dialled, socket);
	return new Multiplexer(socket, source);
}

/** At this failure count, the backoff of `reconnectBackoff` is between 400 and 800 ms. */
const INITIAL_BACKOFF_STEP = 4;
const MAX_BACKOFF_MS = 30_000;

interface Outage {
	readonly failures: number;
	readonly until: number;
}

/**
 * A circuit breaker. After an address has timed out, attempts fail at once until a delay has passed. Then one attempt is let through, and
 * the delay grows if it fails too.
 */
export class Breaker {
	readonly #clock: Clock;
	readonly #random: Random;
	readonly #silent = new Map<string, Outage>();

	constructor(clock: Clock, random: Random) {
		this.#clock = clock;
		this.#random = random;
	}

	/** Must be called before each attempt. @throws SKEIN_CHANNEL_LOST */
	check(address: string): void {
		const silence = this.#silent.get(address);
		if (silence === undefined) return;
		const wait = Math.ceil(silence.until - this.#clock.now());
		if (wait > 0) {
			const message = `the channel ${address} did not respond; the next attempt is in ${wait} ms`;
			throw new SkeinError("SKEIN_CHANNEL_LOST", message, { details: { retryIn: wait } });
		}
		this.#silent.set(address, { ...silence, until: this.#clock.now() + this.#backoffAfter(silence.failures) });
	}

	onResponse(address: string): void {
		this.#silent.delete(address);
	}

	wasSilent(address: string): void {
		const failures = (this.#silent.get(address)?.failures ?? 0) + 1;
		this.#silent.set(address, { failures, until: this.#clock.now() + this.#backoffAfter(failures) });
	}

	#backoffAfter(failures: number): number {
		return reconnectBackoff(INITIAL_BACKOFF_STEP + failures - 1, MAX_BACKOFF_MS, this.#random);
	}
}

const breaker = new Breaker(realClock, realRandom);

/**
 * Connects to another program, unless its machine has just timed out.
 * @throws the error of Node's `connect` if nobody listens; SKEIN_CHANNEL_LOST
 */
export async function reach(dialled: Dialled): Promise<Socket> {
	const { address } = dialled;
	breaker.check(address);
	try {
		const socket = withoutDelay(await dialSocket(dialled));
		breaker.onResponse(address);
		return socket.on("error", () => socket.destroy());
	} catch (error) {
		if (!isUnreachable(error)) throw error;
		breaker.wasSilent(address);
		throw new SkeinError("SKEIN_CHANNEL_LOST", `the channel ${address} cannot be reached`, { cause: error });
	}
}
