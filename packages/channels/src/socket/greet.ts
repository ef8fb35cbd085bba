/** Connects to the end of a channel that has the ring. */
import type { Socket } from "node:net";
import { type Clock, type Random, realClock, realRandom, reconnectPause, SkeinError } from "@skein/kernel";
import type { MappedFile } from "../mapped/map-file.js";
import type { MessageType } from "../message/message-type.js";
import { MAX_SLOTS } from "../ring/ring-memory.js";
import { ByteSource, type Greeting, hearFirst, NEWEST, refusedWith, sayFirst, VERSION } from "./greeting.js";
import { Line } from "./line.js";
import { type Dialled, dialSocket, isUnreachable, withoutDelay } from "./open-sockets.js";
import { guardDialled, PROGRAM } from "./pulse.js";
import { missingIn, type WrittenWishes } from "./wishes.js";

export interface Connection {
	readonly socket: Socket;
	readonly source: ByteSource;
	readonly slots: number;
	readonly file?: MappedFile | undefined;
	/** Whether both ends compress what they send. */
	readonly isPacked: boolean;
	/** Whether the other end says on request that it has all messages. */
	readonly confirms: boolean;
}

export interface PeerOptions extends Dialled {
	/** Whether this process would have the ring if nobody had it. */
	readonly mayHost: boolean;
	readonly of: MessageType<unknown>;
	readonly wishes?: WrittenWishes | undefined;
	/** How many slots a new channel would get. */
	readonly slots?: number;
}

/**
 * @throws the error of Node's `connect` if nobody listens; SKEIN_CHANNEL_TYPE if the channel has messages of another type
 */
export async function greet(
	{ of, mayHost, wishes, slots: wanted, ...dialled }: PeerOptions,
	does: Greeting["does"],
	number?: number,
): Promise<Connection> {
	const { address, target } = dialled;
	const name = "host" in target ? target.name : undefined;
	const isFar = name === undefined && "host" in target && target.isFar === true;
	const socket = name === undefined ? await reach(dialled) : await openStream(dialled, name);
	const source = new ByteSource(socket);
	sayFirst(socket, {
		channel: VERSION,
		does,
		of: of.description,
		mayHost,
		knows: NEWEST,
		process: process.pid,
		...(isFar && { program: PROGRAM }),
		...(name !== undefined && { name, slots: wanted }),
		...(wishes && { wishes }),
		...(number === undefined ? {} : { number }),
	});
	const answer = await hearFirst(source);
	const { slots = 0, file, knows = 1, isPacked = false, offers = [], isLocal = false } = answer ?? {};
	if (Number.isInteger(slots) && slots > 0 && slots <= MAX_SLOTS) {
		const missing = missingIn(offers, wishes);
		if (missing.length === 0) {
			socket.unref();
			if (isLocal && does === "write" && "host" in target && isWildcard(target.host)) warnLocal(address);
			if (isFar && knows >= 2) guardDialled(dialled, socket);
			return { socket, source, slots, file, isPacked, confirms: offers.includes("confirm") };
		}
		socket.destroy();
		const reason = `the program that hosts it was started without this option, or runs an earlier release of Skein`;
		throw new SkeinError("SKEIN_CHANNEL_INVALID", `the channel ${address} has no ${missing.join(", ")}: ${reason}`);
	}
	socket.destroy();
	throw refusedWith(
		dialled.address,
		answer?.code,
		answer?.refused ?? "it is not a channel, requires a secret, or has a different version",
	);
}

const isWildcard = (host: string): boolean => host === "0.0.0.0" || host === "::";

/** The program that has the port was there first, and decides who reaches it. */
function warnLocal(address: string): void {
	const message =
		`other machines cannot reach the channel ${address}: a program that started earlier has bound its port for this ` +
		"machine only. Start this program first, or open the same address in both";
	process.emitWarning(message, { type: "SkeinWarning", code: "SKEIN_CHANNEL_LOST" });
}

interface Known {
	readonly opening: Promise<Line>;
	line?: Line;
}

/** The lines from this thread to other programs: one for all channels with names behind the same port. */
const lines = new Map<string, Known>();

/** Opens a stream to the port of the channel with this name. */
async function openStream(channel: Dialled, name: string): Promise<Socket> {
	const dialled = { ...channel, address: channel.address.slice(0, -name.length - 1) };
	const key = `${dialled.address} ${dialled.secret}`;
	for (;;) {
		const known = lines.get(key);
		const { opening } = known === undefined || known.line?.isOpen === false ? remember(key, dialled) : known;
		const line = await opening;
		if (line.isOpen) return line.open();
	}
}

function remember(key: string, dialled: Dialled): Known {
	const known: Known = { opening: connectLine(dialled) };
	lines.set(key, known);
	known.opening.then(
		(line) => {
			known.line = line;
		},
		() => lines.delete(key),
	);
	return known;
}

async function connectLine(dialled: Dialled): Promise<Line> {
	const isFar = "isFar" in dialled.target && dialled.target.isFar === true;
	const socket = await reach(dialled);
	const source = new ByteSource(socket);
	sayFirst(socket, { channel: VERSION, does: "carry", knows: NEWEST, ...(isFar && { program: PROGRAM }) });
	const { knows = 1, code, refused } = (await hearFirst(source)) ?? {};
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
	return new Line(socket, source);
}

/** With this many failures, the pause of `reconnectPause` is between 400 and 800 ms. */
const FIRST = 4;
const LONGEST_PAUSE = 30_000;

interface Silence {
	readonly failures: number;
	readonly until: number;
}

/**
 * A circuit breaker. If an address did not answer, the next attempts fail at once, until a pause is over. Then one attempt is
 * let through, and the pause gets longer if that fails, too.
 */
export class Breaker {
	readonly #clock: Clock;
	readonly #random: Random;
	readonly #silent = new Map<string, Silence>();

	constructor(clock: Clock, random: Random) {
		this.#clock = clock;
		this.#random = random;
	}

	/** This must be called before each attempt. @throws SKEIN_CHANNEL_LOST */
	check(address: string): void {
		const silence = this.#silent.get(address);
		if (silence === undefined) return;
		const wait = Math.ceil(silence.until - this.#clock.now());
		if (wait > 0) {
			const message = `the channel ${address} did not respond; the next attempt is in ${wait} ms`;
			throw new SkeinError("SKEIN_CHANNEL_LOST", message, { details: { retryIn: wait } });
		}
		this.#silent.set(address, { ...silence, until: this.#clock.now() + this.#pauseAfter(silence.failures) });
	}

	answered(address: string): void {
		this.#silent.delete(address);
	}

	wasSilent(address: string): void {
		const failures = (this.#silent.get(address)?.failures ?? 0) + 1;
		this.#silent.set(address, { failures, until: this.#clock.now() + this.#pauseAfter(failures) });
	}

	#pauseAfter(failures: number): number {
		return reconnectPause(FIRST + failures - 1, LONGEST_PAUSE, this.#random);
	}
}

const breaker = new Breaker(realClock, realRandom);

/**
 * Connects to another program, unless its machine has just been silent.
 * @throws the error of Node's `connect` if nobody listens; SKEIN_CHANNEL_LOST
 */
export async function reach(dialled: Dialled): Promise<Socket> {
	const { address } = dialled;
	breaker.check(address);
	try {
		const socket = withoutDelay(await dialSocket(dialled));
		breaker.answered(address);
		return socket.on("error", () => socket.destroy());
	} catch (error) {
		if (!isUnreachable(error)) throw error;
		breaker.wasSilent(address);
		throw new SkeinError("SKEIN_CHANNEL_LOST", `the channel ${address} cannot be reached`, { cause: error });
	}
}
