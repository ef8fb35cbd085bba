/**
 * Serves the requests of one connection: calls, streams and subscriptions, within the limits of a client.
 *
 * S1  an error says `mayHaveRun: false` only if the call never started.
 * S2  a cancel or a disconnect stops streams, subscriptions and functions. A message to an actor is not taken back.
 * S3  results, items and the events of each subscription take turns on a slow link.
 * S4  a subscription that is too far behind is paused, and resumes with a replay. A client that has no other request is dropped.
 * S5  subscriptions take their slots in the order of their arrival, so a new one cannot displace one that resumes after a reconnection.
 */
import { type ClientRequest, STREAM_WINDOW, toWire } from "@skein/client/protocol";
import { isSkeinError, SkeinError } from "@skein/kernel";
import { NO_CONTEXT } from "../call-context.js";
import type { Callable, CallHandle } from "../exposed-functions.js";
import type { CallLimits } from "../http/call-limits.js";
import { problemOf } from "../http/problems.js";
import type { Grant } from "../sessions.js";
import { encodeEvents } from "./encode-events.js";
import { EventQueues } from "./event-queues.js";
import { checkFields, decodeArguments, violation } from "./read-message.js";
import { readRun } from "./read-run.js";
import { RequestSlots } from "./request-slots.js";
import type { SocketAccess } from "./socket-access.js";
import { encodeMessage, type SocketWriter } from "./socket-writer.js";

interface RequestOptions {
	readonly limits: CallLimits;
	readonly settings: { readonly maxSubscriptions: number; readonly maxUnread: number };
}

interface OpenRequest {
	readonly id: number;
	/** The call or stream, once it has been made. */
	call?: Pick<CallHandle, "node">;
	hasEnded?: boolean;
	isSubscription?: boolean;
	isAbortable?: boolean;
	/** How many more items the client takes. */
	credit: number;
	/** How many more bytes a stream may write before it waits for its next turn. */
	allowance: number;
	/** Ends a wait for credit, or for the start of a subscription. */
	wake?(): void;
	stop?(): void;
	/** Set while a subscription receives events. */
	pause?: (() => void) | undefined;
}

export class SocketRequests {
	/** Whether any request has been allowed. */
	hasServed = false;
	/** How many requests had credentials that were refused. */
	refusals = 0;
	readonly slots: RequestSlots = new RequestSlots();
	readonly #writer: SocketWriter;
	readonly #events: EventQueues;
	readonly #access: SocketAccess;
	readonly #options: RequestOptions;
	readonly #open = new Map<number, OpenRequest>();
	#subscriptions = 0;
	/** Replays are sent one by one. Together they could exceed `maxUnread` many times over. */
	#replayed: Promise<void> | undefined;

	constructor(writer: SocketWriter, access: SocketAccess, options: RequestOptions) {
		this.#writer = writer;
		this.#access = access;
		this.#options = options;
		this.#events = new EventQueues(writer, options.settings.maxUnread, (id) =>
			this.#open.size > 1 ? this.#open.get(id)?.pause?.() : writer.terminate(),
		);
	}

	/** @throws SKEIN_GATEWAY_PROTOCOL */
	start(message: ClientRequest, length: number): void {
		const request: OpenRequest = { id: message[1], credit: STREAM_WINDOW, allowance: 0 };
		if (this.#open.has(request.id)) throw violation(`the request id ${request.id} is in use`);
		this.#open.set(request.id, request);
		const fail = (error: unknown): void => this.#fail(request, error);
		try {
			checkFields(message);
			if (message[0] === "listen" || message[0] === "run-stream") this.#subscribe(request);
			this.slots.start(request, () => this.#serve(request, message, length).catch(fail));
		} catch (error) {
			fail(error);
		}
	}

	credit(id: number, items: number): void {
		const request = this.#open.get(id);
		if (request === undefined) return;
		request.credit += items;
		request.wake?.();
	}

	cancel(id: number): void {
		const request = this.#open.get(id);
		if (request !== undefined) this.#end(request);
	}

	cancelAll(): void {
		for (const request of this.#open.values()) this.#end(request);
	}

	async #serve(request: OpenRequest, message: ClientRequest, length: number): Promise<void> {
		const { session } = this.#access;
		switch (message[0]) {
			case "method": {
				const grant = await this.#access.actor(message[2], message[3]);
				const fn = grant.method(message[4]);
				return this.#respond(request, grant.name, () =>
					this.#call(request, fn, fn.readDecoded(decodeArguments(message[5]), length)),
				);
			}
			case "function": {
				const fn = await session.fn(message[2]);
				request.isAbortable = true;
				return this.#respond(request, session.name, () =>
					this.#call(request, fn, fn.readDecoded(decodeArguments(message[3]), length)),
				);
			}
			case "listen": {
				const [, , actor, key, after] = message;
				const grant = await this.#access.actor(actor, key);
				return after === null
					? this.#listen(request, grant, { actor })
					: this.#replay(request, grant, { actor, after });
			}
			case "run-state":
			case "run-stream": {
				const run = await session.run(message[2], message[0] === "run-stream" ? (message[4] ?? undefined) : undefined);
				if (message[0] === "run-state") return this.#respond(request, run.name, () => run.state());
				return this.#respond(request, run.name, () => {
					const reading = new AbortController();
					request.stop = () => reading.abort();
					this.#writer.send("stream", request.id, run.generation);
					void this.#sendStream(request, readRun(run, message[3], reading.signal), (wire) => wire);
				});
			}
		}
	}

	/** Runs `work` within `maxCalls` and `callsPerSecond`, and sends its result unless it has started a stream. */
	async #respond(request: OpenRequest, client: string, work: () => unknown): Promise<void> {
		if (request.hasEnded) return;
		this.#options.limits.enter(client);
		let result: unknown;
		try {
			result = await work();
			this.hasServed = true;
		} finally {
			this.#options.limits.leave(client);
		}
		if (!request.isSubscription) await this.#send(request, "result", toWire(result));
	}

	#call(request: OpenRequest, fn: Callable, args: unknown[]): unknown {
		this.hasServed = true;
		if (fn.result.kind === "stream") {
			this.#subscribe(request);
			const stream = fn.stream(args, NO_CONTEXT);
			request.call = stream;
			request.stop = () => stream.abort();
			this.#writer.send("stream", request.id);
			return void this.#sendStream(request, stream);
		}
		const handle = fn.call(args, NO_CONTEXT);
		request.call = handle;
		if (request.isAbortable) request.stop = () => handle.abort();
		return handle;
	}

	async #sendStream(request: OpenRequest, items: AsyncIterator<unknown>, encode = toWire): Promise<void> {
		try {
			while (!request.hasEnded) {
				const { done, value } = await items.next();
				await this.#send(request, done ? "result" : "item", (done ? toWire : encode)(value));
				request.credit -= 1;
				while (request.credit <= 0 && !request.hasEnded)
					await new Promise<void>((resolve) => {
						request.wake = resolve;
					});
			}
		} catch (error) {
			this.#fail(request, error);
		}
	}

	#replay(request: OpenRequest, grant: Grant, from: { actor: string; after: string }): Promise<void> {
		this.#replayed = Promise.resolve(this.#replayed)
			.then(() => this.#events.awaitCapacity())
			.then(() => this.#listen(request, grant, from));
		return this.#replayed;
	}

	/** Resolves when the missed events have been queued, or the subscription has failed. */
	async #listen(
		request: OpenRequest,
		grant: Grant,
		{ actor, after }: { actor: string; after?: string },
	): Promise<void> {
		if (request.hasEnded) return;
		try {
			this.hasServed = true;
			let position = after;
			const listener = grant.listen({
				after,
				onBatch: (batch) => {
					const messages = encodeEvents(batch, actor);
					// The confirmation of a new subscription has no events, and need not wait.
					if (position === undefined) this.#writer.sendEvents(request.id, messages[0]!);
					else this.#events.send(request.id, messages);
					position = batch.position;
				},
				onError: (error) => this.#fail(request, error),
			});
			request.stop = () => listener.close();
			await new Promise<void>((resolve, reject) => {
				request.wake = resolve;
				listener.ready.then(resolve, reject);
			});
			request.pause = () => {
				request.pause = undefined;
				listener.close();
				this.#events.afterEmpty(request.id, () => void this.#replay(request, grant, { actor, after: position! }));
			};
		} catch (error) {
			this.#fail(request, error);
		}
	}

	#subscribe(request: OpenRequest): void {
		const { maxSubscriptions } = this.#options.settings;
		if (this.#subscriptions >= maxSubscriptions)
			throw new SkeinError(
				"SKEIN_GATEWAY_RATE",
				`this connection has ${maxSubscriptions} subscriptions and streams, which is the limit (gateway.maxSubscriptions)`,
			);
		this.#subscriptions += 1;
		request.isSubscription = true;
	}

	async #send(request: OpenRequest, kind: "result" | "item", wire: unknown): Promise<void> {
		const message = encodeMessage([kind, request.id, wire]);
		request.allowance -= message.length;
		if (!request.isSubscription) while (!request.hasEnded && this.#writer.isFull) await this.#writer.drained();
		else if (request.allowance < 0) {
			// A stream holds one item, as when it waits for credit. After a disconnect, a run's would only stall at the same place.
			while (!request.hasEnded && this.#writer.isCongested) await this.#writer.nextTurn();
			request.allowance = this.#options.settings.maxUnread / this.#options.settings.maxSubscriptions / 2;
		}
		if (request.hasEnded) return;
		this.#writer.write(message);
		if (kind === "result") this.#end(request);
		else this.#writer.window.add(message.length);
	}

	#fail(request: OpenRequest, error: unknown): void {
		if (isSkeinError(error, "SKEIN_GATEWAY_ACCESS")) this.refusals += 1;
		if (request.hasEnded) return;
		// Over HTTP, a code is always a string.
		const { code } = Object(error);
		const problem = { ...problemOf(error), ...(Number.isFinite(code) && { code }) };
		this.#writer.send("error", request.id, { ...problem, mayHaveRun: mayHaveRun(request, error) });
		this.#end(request);
	}

	#end(request: OpenRequest): void {
		if (request.hasEnded) return;
		request.hasEnded = true;
		this.#open.delete(request.id);
		this.slots.cancel(request);
		this.#events.discard(request.id);
		if (request.isSubscription) this.#subscriptions -= 1;
		request.stop?.();
		request.wake?.();
	}
}

/** An error that the function has thrown comes from a node, even if it says that some other call has found none. */
function mayHaveRun({ call }: OpenRequest, error: unknown): boolean {
	if (call === undefined) return false;
	return !isSkeinError(error, "SKEIN_UNSCHEDULABLE") || call.node !== undefined || error.details.mayHaveRun === true;
}
