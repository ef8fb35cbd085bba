/**
 * Everything that a node does on one NATS server: its streams to other nodes, the listeners at which it accepts streams,
 * and the search for other nodes. It passes each message to the stream that it belongs to. The session owns the
 * connection.
 *
 * These are the subjects after the prefix: `door.<name>` for a listener, `link.<endpoint>.<stream>` for one side of a
 * stream, and `here`, on which nodes announce themselves.
 */
import { randomBytes } from "node:crypto";
import type { Msg } from "@nats-io/transport-node";
import { type Clock, type Random, SkeinError, scheduleResponseTimeout } from "@skein/kernel";
import type { ByteStream, NatsAddress } from "@skein/transport";
import { createAwayError } from "./connect-server.js";
import { createMessage, createOpening, isOpening, MessageType, type NatsMessage, readMessage } from "./nats-message.js";
import type { NatsOptions } from "./nats-options.js";
import { NatsStream } from "./nats-stream.js";
import { CONNECTIONS, connectionProbe, heartbeatProbe, isNoResponders, type Probe, sendProbe } from "./peer-probes.js";
import { Search } from "./search.js";
import { ServerSession } from "./server-session.js";
import { startHeartbeat } from "./start-heartbeat.js";

/** The milliseconds in which the node that uses a name must respond to a claim. */
const CLAIM_TIMEOUT_MS = 1_000;

export interface EndpointOptions extends NatsOptions {
	readonly address: NatsAddress;
	readonly shown: string;
	readonly clock: Clock;
	readonly random: Random;
	/** Whether the server is on another machine. Then the heartbeat thread starts with the first stream. */
	readonly isElsewhere: boolean;
	/** Called when there is no stream, listener or search any more. */
	onIdle(): void;
	onHold(on: boolean): void;
}

interface Opening {
	readonly stream: NatsStream;
	readonly listener: string;
	resolve(stream: ByteStream): void;
	reject(error: Error): void;
}

/** Asks the server's other clients whether a name is in use. */
interface Claim {
	readonly listener: string;
	resolve(isHeld: boolean | undefined): void;
	reject(error: Error): void;
}

export class Endpoint {
	readonly #options: EndpointOptions;
	readonly #session: ServerSession;
	readonly #id = randomBytes(9).toString("base64url");
	readonly #streams = new Map<string, NatsStream>();
	readonly #openings = new Map<string, Opening>();
	readonly #claims = new Map<string, Claim>();
	readonly #searches = new Set<Search>();
	readonly #opened: Promise<void>;
	#users = 0;
	/** Stops the heartbeat thread. */
	#heartbeat: (() => void) | undefined;
	/** Whether this node may ask the server about connections. */
	#mayProbe = true;

	constructor(options: EndpointOptions, timeout: number) {
		this.#options = options;
		this.#session = new ServerSession({
			...options,
			onUp: () => this.#onUp(),
			onDown: () => this.#onDown(),
			onDenied: (subject, error) => this.#onDenied(subject, error),
		});
		this.#opened = this.#session.open(timeout).then(() => {
			this.#session.subscribe(this.#subject("link", this.#id, "*"), (message) => this.#onMessage(message));
		});
		this.#opened.catch(() => {});
	}

	get isGuarded(): boolean {
		return this.#session.isGuarded;
	}

	/**
	 * Runs `use` when the connection is open. Until `release` is called, `use` counts as a user of the connection. If
	 * `use` fails, it is released. The process stays alive until `use` has returned.
	 */
	async enter<T>(use: (release: () => void) => Promise<T>): Promise<T> {
		this.#users += 1;
		let isReleased = false;
		const release = () => {
			if (isReleased) return;
			isReleased = true;
			this.#users -= 1;
			if (this.#users > 0) return;
			this.#options.onIdle();
			this.#session.close();
			this.#heartbeat?.();
		};
		this.#options.onHold(true);
		try {
			await this.#opened;
			this.#session.requireUp();
			return await use(release);
		} catch (error) {
			release();
			throw error;
		} finally {
			this.#options.onHold(false);
		}
	}

	/**
	 * Opens a stream to the node that listens as `name`. Rejects with SKEIN_TRANSPORT_UNREACHABLE or
	 * SKEIN_TRANSPORT_DENIED.
	 */
	dial(name: string, signal: AbortSignal): Promise<ByteStream> {
		return this.enter(
			(release) =>
				new Promise((resolve, reject) => {
					// The signal may have fired while the connection to the server was opening.
					signal.throwIfAborted();
					const token = createToken();
					const stream = this.#createStream(token, release);
					const fail = (error: Error) => {
						this.#openings.delete(token);
						stream.destroy();
						reject(error);
					};
					const listener = this.#subject("door", name);
					this.#openings.set(token, { stream, listener, resolve, reject: fail });
					const onAbort = () => this.#openings.has(token) && fail(new Error("the connection attempt timed out"));
					signal.addEventListener("abort", onAbort);
					const open = createOpening(MessageType.open, this.#session.connectionId);
					this.#session.publish(listener, open, this.#subject("link", this.#id, token));
				}),
		);
	}

	/**
	 * Opens a listener, and returns a function that closes it. Rejects with SKEIN_TRANSPORT_IN_USE if another node uses the
	 * name.
	 */
	openListener(name: string, onStream: (stream: ByteStream) => void): Promise<() => void> {
		return this.enter(async (release) => {
			const listener = this.#subject("door", name);
			if (await this.#isHeld(listener)) {
				const { shown } = this.#options;
				const message = `a node named "${name}" is already listening at ${shown}`;
				throw new SkeinError("SKEIN_TRANSPORT_IN_USE", message, { details: { uri: shown, name } });
			}
			const close = this.#session.subscribe(listener, (message) => this.#onInbound(message, onStream));
			try {
				await this.#session.flush();
			} catch (error) {
				close();
				throw error;
			}
			return () => {
				close();
				release();
			};
		});
	}

	/** Announces `name` from time to time, and reports other nodes. Returns a function that ends this. */
	search(name: string, onFound: (name: string) => void): Promise<() => void> {
		return this.enter(async (release) => {
			const { clock, random } = this.#options;
			const [all, own] = [this.#subject("here"), this.#subject("link", this.#id, createToken())];
			const search = new Search({ session: this.#session, clock, random, all, own, name, onFound });
			this.#searches.add(search);
			await search.waitForResponses();
			return () => {
				this.#searches.delete(search);
				search.close();
				release();
			};
		});
	}

	/** Starts the thread that responds through the server while this node is busy. Idempotent. */
	startHeartbeat(): void {
		this.#heartbeat ??= startHeartbeat({ ...this.#options, subject: this.#subject("beat", this.#id) });
	}

	#createStream(token: string, release: () => void): NatsStream {
		const { clock, onHold, isElsewhere } = this.#options;
		if (isElsewhere) this.startHeartbeat();
		const here = this.#subject("link", this.#id, token);
		const onGone = () => {
			this.#streams.delete(token);
			release();
		};
		const stream = new NatsStream({
			wire: this.#session,
			here,
			clock,
			isConnected: async (connection) => (this.#mayProbe ? this.#probe(connectionProbe(connection)) : undefined),
			// In the subject of a stream, the endpoint of the peer is the last part but one.
			askThread: (there) => this.#probe(heartbeatProbe(this.#subject("beat", there.split(".").at(-2) ?? ""))),
			onHold,
			onGone,
		});
		this.#streams.set(token, stream);
		return stream;
	}

	async #probe<T>(probe: Probe<T> | undefined): Promise<T | undefined> {
		const subject = this.#subject("link", this.#id, createToken());
		return probe && sendProbe({ session: this.#session, clock: this.#options.clock, subject }, probe);
	}

	/**
	 * If nobody responds to the claim, the node that uses the name may only be busy. But some clients subscribe to all
	 * subjects, and then the server never reports that nobody listens. So this also asks for a name that nobody can
	 * have. If the server does not report it for that one either, silence says nothing, and the name counts as free.
	 */
	async #isHeld(listener: string): Promise<boolean> {
		const nobodys = this.#subject("door", createToken());
		const [isHeld, isNobodysHeld] = await Promise.all([this.#claim(listener), this.#claim(nobodys)]);
		return isHeld ?? isNobodysHeld === false;
	}

	/** Whether a node listens on the subject. Undefined if there is no response at all. */
	async #claim(listener: string): Promise<boolean | undefined> {
		const token = createToken();
		const response = new Promise<boolean | undefined>((resolve, reject) =>
			this.#claims.set(token, { listener, resolve, reject }),
		);
		const onTimeout = () => this.#claims.get(token)?.resolve(undefined);
		const timer = scheduleResponseTimeout(this.#options.clock, CLAIM_TIMEOUT_MS, onTimeout);
		this.#session.publish(listener, createMessage({ type: MessageType.claim }), this.#subject("link", this.#id, token));
		return response.finally(() => {
			timer.cancel();
			this.#claims.delete(token);
		});
	}

	#onInbound(knock: Msg, onStream: (stream: ByteStream) => void): void {
		const message = readMessage(knock.data);
		const reply = knock.reply ?? "";
		if (message === undefined || !reply.startsWith(this.#subject("link", ""))) return;
		if (message.type === MessageType.claim) this.#session.publish(reply, createMessage({ type: MessageType.held }), "");
		if (!isOpening(message, MessageType.open)) return;
		void this.enter(async (release) => {
			const token = createToken();
			const stream = this.#createStream(token, release);
			const accept = createOpening(MessageType.accept, this.#session.connectionId);
			this.#session.publish(reply, accept, this.#subject("link", this.#id, token));
			stream.open(reply, message);
			onStream(stream);
		}).catch(() => {});
	}

	/** Handles a message for a stream. The last part of the subject names the stream. */
	#onMessage(arrived: Msg): void {
		const token = arrived.subject.slice(arrived.subject.lastIndexOf(".") + 1);
		if (isNoResponders(arrived)) this.#onNoResponders(token);
		const message = readMessage(arrived.data);
		if (message !== undefined) this.#sort(token, message, arrived.reply ?? "");
	}

	#sort(token: string, message: NatsMessage, reply: string): void {
		const [opening, stream] = [this.#openings.get(token), this.#streams.get(token)];
		if (message.type === MessageType.held) this.#claims.get(token)?.resolve(true);
		else if (opening !== undefined) this.#onResponse(token, opening, { message, reply });
		else if (stream !== undefined) stream.receive(message);
		else if (message.type === MessageType.data || message.type === MessageType.resume) this.#refuse(reply);
	}

	#onResponse(token: string, opening: Opening, { message, reply }: { message: NatsMessage; reply: string }): void {
		if (!isOpening(message, MessageType.accept)) return;
		this.#openings.delete(token);
		opening.stream.open(reply, message);
		opening.resolve(opening.stream);
	}

	/** Notifies the sender that its stream no longer exists, so that it does not wait. */
	#refuse(reply: string): void {
		if (!reply.startsWith(this.#subject("link", ""))) return;
		this.#session.publish(reply, createMessage({ type: MessageType.reset }), "");
	}

	/**
	 * Called when the server reports that nobody listens on the subject to which the stream `token` sent its last
	 * message.
	 */
	#onNoResponders(token: string): void {
		const problem = `cannot reach ${this.#options.shown}: no node of that name is connected there`;
		this.#claims.get(token)?.resolve(false);
		this.#streams.get(token)?.peerAway();
		this.#openings.get(token)?.reject(new SkeinError("SKEIN_TRANSPORT_UNREACHABLE", problem));
	}

	#onUp(): void {
		for (const stream of this.#streams.values()) stream.reconnected();
		for (const search of this.#searches) search.announce();
	}

	#onDown(): void {
		const waiting = [...this.#openings.values(), ...this.#claims.values()];
		for (const { reject } of waiting) reject(createAwayError(this.#options.shown, undefined));
		for (const stream of this.#streams.values()) stream.disconnected();
	}

	#onDenied(subject: string, error: SkeinError): void {
		if (subject === CONNECTIONS) this.#mayProbe = false;
		const waiting = [...this.#openings.values(), ...this.#claims.values()];
		for (const { listener, reject } of waiting) if (listener === subject) reject(error);
		for (const stream of [...this.#streams.values()]) if (stream.there === subject) stream.fail(error.message);
	}

	#subject(...parts: readonly string[]): string {
		return [this.#options.prefix ?? "skein", ...parts].join(".");
	}
}

/** Creates a random name. Nobody can guess it without having seen it. */
const createToken = (): string => randomBytes(12).toString("base64url");
