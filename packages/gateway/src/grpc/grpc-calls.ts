/** Adds methods to a gRPC server. Their errors become a status, and their work ends when the client's call does. */

import { once } from "node:events";
import type * as Grpc from "@grpc/grpc-js";
import { isSkeinError, realDate, SkeinError, untilAborted } from "@skein/kernel";
import { type CallTerms, readTerms } from "../call-terms.js";
import type { Client, Clients } from "../clients.js";
import type { CallLimits } from "../http/call-limits.js";
import { ErrorStatuses } from "./error-statuses.js";

export interface Read<T> {
	decode(bytes: Uint8Array): T;
}

export interface Write<T> {
	encode(message: T): { finish(): Uint8Array };
}

/** The path of a method, and how its messages are read and written. */
export type Method<Q, A> = readonly [path: string, request: Read<Q>, response: Write<A>];

/** For methods that read and write their messages themselves. */
export const BYTES: Read<Uint8Array> & Write<Uint8Array> = {
	decode: (bytes) => bytes,
	encode: (bytes) => ({ finish: () => bytes }),
};

/** Who makes a call. */
export interface Asker {
	readonly client: Client;
	/** Names the connection, and the program that uses it. Several programs may use one connection of a proxy. */
	readonly peer: string;
	/** Fires when the client has left. */
	readonly gone: AbortSignal;
	readonly terms: CallTerms;
	readonly path: string;
	/** The request as it came. */
	readonly bytes: Uint8Array;
}

type Called = Pick<Grpc.ServerUnaryCall<unknown, unknown>, "getPeer" | "getDeadline" | "metadata">;
type Requested = Called & Pick<Grpc.ServerUnaryCall<Uint8Array, unknown>, "getPath" | "request">;

/** The milliseconds by which the timers of a call and of gRPC's server may differ. */
const SLACK = 50;
const DEADLINE_EXCEEDED = 4;

export interface Answers<A> {
	send(message: A): void;
	/** Ends the exchange from this side. */
	end(): void;
}

export interface Exchange<Q> {
	/** If it rejects, the client gets the error, and the exchange is over. */
	receive(message: Q): Promise<void>;
	/** Called at the end, maybe twice. */
	close(): Promise<void>;
}

export class GrpcCalls {
	readonly errors = new ErrorStatuses();
	readonly #grpc: typeof Grpc;
	readonly #server: Grpc.Server;
	readonly #limits: CallLimits;
	readonly #clients: Pick<Clients, "find">;
	readonly #longest: number;

	/** @param longest the most bytes of a request */
	constructor(
		grpc: typeof Grpc,
		server: Grpc.Server,
		{ limits, clients, longest }: { limits: CallLimits; clients: Pick<Clients, "find">; longest: number },
	) {
		this.#grpc = grpc;
		this.#server = server;
		this.#limits = limits;
		this.#clients = clients;
		this.#longest = longest;
	}

	/** Adds a method with one answer to one request. */
	value<Q, A>([path, read, write]: Method<Q, A>, answer: (request: Q, asker: Asker) => Promise<A>): void {
		const call = async (call: Grpc.ServerUnaryCall<Uint8Array, A>, reply: Grpc.sendUnaryData<A>): Promise<void> => {
			try {
				reply(null, await this.#limited(call, goneOf(call), (asker) => answer(decode(read, asker.bytes), asker)));
			} catch (error) {
				reply(this.#statusOf(error, call));
			}
		};
		this.#server.addService({ call: methodOf([path, BYTES, write]) }, { call });
	}

	/**
	 * Adds a method with any number of answers to one request. They are sent no faster than the client reads them.
	 * @param lastsUntil the call stays open after the last answer, until this fires or the client leaves. During that
	 * time it counts against no limit.
	 */
	stream<Q, A>(
		[path, read, write]: Method<Q, A>,
		answer: (request: Q, asker: Asker) => AsyncIterable<A>,
		lastsUntil?: AbortSignal,
	): void {
		const call = async (call: Grpc.ServerWritableStream<Uint8Array, A>): Promise<void> => {
			const gone = goneOf(call);
			try {
				await this.#limited(call, gone, async (asker) => {
					for await (const one of answer(decode(read, asker.bytes), asker))
						if (!call.write(one)) await once(call, "drain", { signal: gone });
				});
				// The library would keep a long request for as long as the call lasts.
				call.request = new Uint8Array();
				if (lastsUntil !== undefined) await untilAborted(AbortSignal.any([gone, lastsUntil]));
				call.end();
			} catch (error) {
				if (!gone.aborted) call.emit("error", this.#statusOf(error, call));
			}
		};
		this.#server.addService({ call: methodOf([path, BYTES, write], { responseStream: true }) }, { call });
	}

	/** Adds a method in which each side sends when it wants. The exchange is over when the client ends it or is gone. */
	exchange<Q, A>(method: Method<Q, A>, open: (answers: Answers<A>, client: Client, peer: string) => Exchange<Q>): void {
		const call = (call: Grpc.ServerDuplexStream<Q, A>): void => {
			let client: Client;
			try {
				client = this.#clientOf(call);
			} catch (error) {
				call.emit("error", this.#statusOf(error, call));
				return;
			}
			const send = (message: A): void => {
				if (call.writable) call.write(message);
			};
			const { receive, close } = open({ send, end: () => call.end() }, client, peerOf(call));
			const end = (): void => void close().then(() => call.end());
			const fail = (error: unknown): void => {
				call.emit("error", this.#statusOf(error, call));
				void close();
			};
			call.on("data", (message: Q) => void receive(message).catch(fail));
			call.on("end", end);
			call.on("cancelled", end);
		};
		this.#server.addService(
			{ call: methodOf(method, { requestStream: true, responseStream: true }) },
			{ call: call as Grpc.UntypedHandleCall },
		);
	}

	async #limited<T>(call: Requested, gone: AbortSignal, run: (asker: Asker) => Promise<T>): Promise<T> {
		const { request: bytes } = call;
		if (bytes.length > this.#longest) {
			const what = `the request has ${bytes.length} bytes, but gateway.maxBody allows ${this.#longest}`;
			throw new SkeinError("SKEIN_GATEWAY_SIZE", what);
		}
		const client = this.#clientOf(call);
		const terms = readTerms(call.metadata.getMap(), timeLeft(call));
		this.#limits.enter(client.name || call.getPeer().replace(/:\d+$/, ""));
		try {
			return await run({ client, peer: peerOf(call), gone, terms, path: call.getPath(), bytes });
		} finally {
			this.#limits.leave();
		}
	}

	/** @throws SKEIN_GATEWAY_ACCESS */
	#clientOf({ metadata }: Called): Client {
		return this.#clients.find(metadata.get("authorization")[0]?.toString());
	}

	#statusOf(error: unknown, call: Called): Grpc.StatusObject {
		const metadata = new this.#grpc.Metadata();
		// The client gets the same, whichever of its own timer, the server's and the call's is first.
		if (isSkeinError(error) && error.code === "SKEIN_TASK_DEADLINE" && timeLeft(call) < SLACK)
			return { code: DEADLINE_EXCEEDED, details: "Deadline exceeded", metadata };
		return this.errors.statusOf(error, metadata, Number(call.metadata.get("skein-error-bytes")[0]));
	}
}

const timeLeft = (call: Called): number => Number(call.getDeadline()) - realDate();

const peerOf = (call: Called): string => `${call.getPeer()} ${call.metadata.get("user-agent")}`;

/** @throws SKEIN_GATEWAY_BODY */
export function decode<Q>(read: Read<Q>, bytes: Uint8Array): Q {
	try {
		return read.decode(bytes);
	} catch (cause) {
		const what = `the request is not a valid message for this method: ${(cause as Error).message}`;
		throw new SkeinError("SKEIN_GATEWAY_BODY", what, { cause });
	}
}

function methodOf<Q, A>(
	[path, request, response]: Method<Q, A>,
	{ requestStream = false, responseStream = false } = {},
): Grpc.MethodDefinition<Q, A> {
	return {
		path,
		requestStream,
		responseStream,
		requestSerialize: onlyForClients,
		requestDeserialize: (bytes) => request.decode(bytes),
		responseSerialize: (message) => {
			const { buffer, byteOffset, length } = response.encode(message).finish();
			return Buffer.from(buffer, byteOffset, length);
		},
		responseDeserialize: onlyForClients,
	};
}

function onlyForClients(): never {
	throw new TypeError("a server does not encode requests or decode responses");
}

function goneOf(call: { on(event: "cancelled", listener: () => void): unknown }): AbortSignal {
	const gone = new AbortController();
	call.on("cancelled", () => gone.abort());
	return gone.signal;
}
