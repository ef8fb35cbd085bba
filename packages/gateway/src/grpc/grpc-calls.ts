/** Adds methods to a gRPC server. Errors become statuses, and handlers are cancelled with the client's call. */

import { once } from "node:events";
import type * as Grpc from "@grpc/grpc-js";
import { isSkeinError, realDate, SkeinError, untilAborted } from "@skein/kernel";
import { type CallContext, readCallContext } from "../call-context.js";
import type { Client, Clients } from "../clients.js";
import type { CallLimits } from "../http/call-limits.js";
import { ErrorStatuses } from "./error-statuses.js";

export interface Decoder<T> {
	decode(bytes: Uint8Array): T;
}

export interface Encoder<T> {
	encode(message: T): { finish(): Uint8Array };
}

/** A method's path, and the codecs of its messages. */
export type Method<Q, A> = readonly [path: string, request: Decoder<Q>, response: Encoder<A>];

/** For methods that encode and decode their own messages. */
export const BYTES: Decoder<Uint8Array> & Encoder<Uint8Array> = {
	decode: (bytes) => bytes,
	encode: (bytes) => ({ finish: () => bytes }),
};

/** The client of a call, and its request. */
export interface Caller {
	readonly client: Client;
	/** Identifies the connection and the user agent. Several programs may share one connection of a proxy. */
	readonly peer: string;
	/** Aborts when the client cancels the call or disconnects. */
	readonly cancelled: AbortSignal;
	readonly context: CallContext;
	readonly path: string;
	/** The encoded request. */
	readonly bytes: Uint8Array;
}

type ServerCall = Pick<Grpc.ServerUnaryCall<unknown, unknown>, "getPeer" | "getDeadline" | "metadata">;
type SingleRequestCall = ServerCall & Pick<Grpc.ServerUnaryCall<Uint8Array, unknown>, "getPath" | "request">;

/** How far the timers of a call and of the gRPC server may differ. */
const TIMER_SLACK_MS = 50;
const DEADLINE_EXCEEDED = 4;

export interface ResponseStream<A> {
	send(message: A): void;
	/** Ends the stream from the server's side. */
	end(): void;
}

export interface DuplexHandler<Q> {
	/** If it rejects, the client gets the error, and the stream ends. */
	receive(message: Q): Promise<void>;
	/** Called when the stream ends, possibly twice. */
	close(): Promise<void>;
}

export class GrpcCalls {
	readonly errors = new ErrorStatuses();
	readonly #grpc: typeof Grpc;
	readonly #server: Grpc.Server;
	readonly #limits: CallLimits;
	readonly #clients: Pick<Clients, "find">;
	readonly #maxBytes: number;

	/** @param longest the most bytes of a request */
	constructor(
		grpc: typeof Grpc,
		server: Grpc.Server,
		{ limits, clients, maxBytes }: { limits: CallLimits; clients: Pick<Clients, "find">; maxBytes: number },
	) {
		this.#grpc = grpc;
		this.#server = server;
		this.#limits = limits;
		this.#clients = clients;
		this.#maxBytes = maxBytes;
	}

	unary<Q, A>([path, read, write]: Method<Q, A>, handler: (request: Q, caller: Caller) => Promise<A>): void {
		const call = async (call: Grpc.ServerUnaryCall<Uint8Array, A>, reply: Grpc.sendUnaryData<A>): Promise<void> => {
			try {
				reply(
					null,
					await this.#limited(call, cancellationOf(call), (caller) => handler(decode(read, caller.bytes), caller)),
				);
			} catch (error) {
				reply(this.#statusOf(error, call));
			}
		};
		this.#server.addService({ call: methodOf([path, BYTES, write]) }, { call });
	}

	/**
	 * Adds a server-streaming method, with backpressure.
	 * @param keepOpenUntil keeps the call open after the last response, until this aborts or the client disconnects.
	 * During that time the call does not count against any limit.
	 */
	stream<Q, A>(
		[path, read, write]: Method<Q, A>,
		handler: (request: Q, caller: Caller) => AsyncIterable<A>,
		keepOpenUntil?: AbortSignal,
	): void {
		const call = async (call: Grpc.ServerWritableStream<Uint8Array, A>): Promise<void> => {
			const cancelled = cancellationOf(call);
			try {
				await this.#limited(call, cancelled, async (caller) => {
					for await (const one of handler(decode(read, caller.bytes), caller))
						if (!call.write(one)) await once(call, "drain", { signal: cancelled });
				});
				// Otherwise grpc-js would retain a large request for as long as the call lasts.
				call.request = new Uint8Array();
				if (keepOpenUntil !== undefined) await untilAborted(AbortSignal.any([cancelled, keepOpenUntil]));
				call.end();
			} catch (error) {
				if (!cancelled.aborted) call.emit("error", this.#statusOf(error, call));
			}
		};
		this.#server.addService({ call: methodOf([path, BYTES, write], { responseStream: true }) }, { call });
	}

	/** Adds a bidirectional streaming method. The stream lasts until the client ends it or disconnects. */
	duplex<Q, A>(
		method: Method<Q, A>,
		open: (responses: ResponseStream<A>, client: Client, peer: string) => DuplexHandler<Q>,
	): void {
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

	async #limited<T>(call: SingleRequestCall, cancelled: AbortSignal, run: (caller: Caller) => Promise<T>): Promise<T> {
		const { request: bytes } = call;
		if (bytes.length > this.#maxBytes) {
			const message = `the request has ${bytes.length} bytes, but gateway.maxBody allows ${this.#maxBytes}`;
			throw new SkeinError("SKEIN_GATEWAY_SIZE", message);
		}
		const client = this.#clientOf(call);
		const context = readCallContext(call.metadata.getMap(), remainingTime(call));
		const caller = client.name || call.getPeer().replace(/:\d+$/, "");
		this.#limits.enter(caller);
		try {
			return await run({ client, peer: peerOf(call), cancelled, context, path: call.getPath(), bytes });
		} finally {
			this.#limits.leave(caller);
		}
	}

	/** @throws SKEIN_GATEWAY_ACCESS */
	#clientOf({ metadata }: ServerCall): Client {
		return this.#clients.find(metadata.get("authorization")[0]?.toString());
	}

	#statusOf(error: unknown, call: ServerCall): Grpc.StatusObject {
		const metadata = new this.#grpc.Metadata();
		// The client gets the same status whichever timer fires first: its own, the server's or the call's.
		if (isSkeinError(error) && error.code === "SKEIN_TASK_DEADLINE" && remainingTime(call) < TIMER_SLACK_MS)
			return { code: DEADLINE_EXCEEDED, details: "Deadline exceeded", metadata };
		return this.errors.statusOf(error, metadata, Number(call.metadata.get("skein-error-bytes")[0]));
	}
}

const remainingTime = (call: ServerCall): number => Number(call.getDeadline()) - realDate();

const peerOf = (call: ServerCall): string => `${call.getPeer()} ${call.metadata.get("user-agent")}`;

/** @throws SKEIN_GATEWAY_BODY */
export function decode<Q>(read: Decoder<Q>, bytes: Uint8Array): Q {
	try {
		return read.decode(bytes);
	} catch (cause) {
		const message = `the request is not a valid message for this method: ${(cause as Error).message}`;
		throw new SkeinError("SKEIN_GATEWAY_BODY", message, { cause });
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

function cancellationOf(call: { on(event: "cancelled", listener: () => void): unknown }): AbortSignal {
	const cancelled = new AbortController();
	call.on("cancelled", () => cancelled.abort());
	return cancelled.signal;
}
