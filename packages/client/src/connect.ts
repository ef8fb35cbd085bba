/** Makes a client, and turns its calls, streams and subscriptions into requests. */
import { errorOf } from "./client-error.js";
import type { Client, ConnectOptions, EventOptions, RunItem, RunStreamOptions } from "./client-types.js";
import { createInbox, type Inbox } from "./inbox.js";
import { type ClientRequest, STREAM_WINDOW } from "./protocol.js";
import { type RequestHandle, Requests } from "./requests.js";
import { fromWire, toWire } from "./values.js";

/**
 * Returns a client of the gateway at `url`. It connects at its first use, and reconnects with backoff. In Node.js, its
 * connection keeps the process alive until `close()`.
 *
 * @param url such as `http://127.0.0.1:8080`, with the gateway's prefix if it has one. In a page it may be relative, and
 * the default is the page's origin.
 * @throws TypeError if the URL is invalid
 * @example
 * const client = connect("/api", { token });
 * await client.actor<Room>("my-app/Room", "lobby").say("hi");
 */
export function connect(url: string | URL = "/", options: ConnectOptions = {}): Client {
	const { origin, pathname } = new URL(url, (globalThis as { location?: URL }).location?.href);
	if (!/^(http|ws)/.test(origin)) throw new TypeError("the gateway's URL must begin with http:// or https://");
	const requests = new Requests(`${origin.replace("http", "ws")}${pathname.replace(/\/$/, "")}/socket`, options);
	const { signal } = options;
	const close = (): void => {
		signal?.removeEventListener("abort", close);
		requests.close();
	};
	signal?.addEventListener("abort", close);
	if (signal?.aborted) close();
	const call = (fn: string, ...args: unknown[]) => invoke(requests, args, (id, wire) => ["function", id, fn, wire]);
	return {
		actor: (actor, key) =>
			new Proxy({} as never, {
				// `await`, `JSON.stringify` and string conversion must not call the actor.
				get: (target: object, name) =>
					typeof name !== "string" || name in target || name === "then" || name === "toJSON"
						? target[name as never]
						: (...args: unknown[]) =>
								invoke(requests, args, (id, wire) => ["method", id, actor, key, name, wire], `${actor} ${key}`),
			}) as never,
		events: (actor, key, given = {}) => listen(requests, [actor, key], given) as never,
		run: (run) => ({
			state: () => invoke(requests, [], (id) => ["run-state", id, run]),
			stream: (given) => readRun(requests, run, given) as never,
		}),
		call,
		stream: call,
		close,
	};
}

/** Only the gateway knows whether a method is a generator, so the result is both a promise and an async iterator. */
function invoke(
	requests: Requests,
	args: unknown[],
	message: (id: number, args: unknown) => ClientRequest,
	target?: string,
): never {
	let handle: RequestHandle | undefined;
	let isStream = false;
	const inbox = createStreamInbox(() => handle);
	const result = new Promise((resolve, reject) => {
		const fail = (error: Error): void => {
			reject(error);
			inbox.end(error);
		};
		try {
			const wire = toWire(args);
			handle = requests.add({
				message: (id) => message(id, wire),
				target,
				fail,
				receive([kind, , json]) {
					const value = fromWire(json);
					if (kind === "item") inbox.push(value);
					if (kind === "stream") {
						isStream = true;
						resolve(inbox.iterator);
					}
					if (kind === "result") {
						resolve(value);
						inbox.end(isStream ? undefined : NO_STREAM, value);
					}
				},
			});
		} catch (error) {
			fail(error as Error);
		}
	});
	const iterate = () => {
		// The iterator throws the same error.
		result.catch(() => undefined);
		return inbox.iterator;
	};
	return Object.assign(result, {
		[Symbol.asyncIterator]: iterate,
		next: () => iterate().next(),
		return: inbox.iterator.return,
	}) as never;
}

const CREDIT = STREAM_WINDOW / 2;

/** Lets the gateway send more as the reader takes values. */
function createStreamInbox(handle: () => RequestHandle | undefined): Inbox {
	let read = 0;
	return createInbox(
		() => handle()?.cancel(),
		() => ++read % CREDIT || handle()!.credit(CREDIT),
	);
}

const NO_STREAM = errorOf({ detail: "the call returned no stream; use await", name: "TypeError", mayHaveRun: true });

function readRun(requests: Requests, run: string, { from = 0, generation }: RunStreamOptions = {}) {
	const inbox = createStreamInbox(() => handle);
	const items = Object.assign(inbox.iterator, { generation });
	const handle: RequestHandle = requests.add({
		resumes: true,
		message: (id) => ["run-stream", id, run, from, items.generation ?? null],
		fail: inbox.end,
		receive([kind, , json]) {
			if (kind === "stream") items.generation = json;
			if (kind === "result") inbox.end();
			if (kind !== "item") return;
			const item = fromWire(json) as RunItem;
			from = item.offset + 1;
			inbox.push(item);
		},
	});
	return items;
}

function listen(requests: Requests, target: [actor: string, key: string], { buffer = 10_000, onGap }: EventOptions) {
	let position: string | null = null;
	let settle: (outcome?: Promise<never>) => void;
	const ready = new Promise<void>((resolve) => {
		settle = resolve;
	});
	// The iterator throws the same error.
	ready.catch(() => undefined);
	const inbox = createInbox(() => {
		handle.cancel();
		settle();
	});
	const events = Object.assign(inbox.iterator, { ready, dropped: 0 });
	const miss = (count: number): void => {
		events.dropped += count;
		if (count) queueMicrotask(() => onGap?.(count));
	};
	let timer: unknown;
	const trim = (): void => {
		timer = undefined;
		miss(inbox.trim(buffer));
	};
	const handle = requests.add({
		resumes: true,
		message: (id) => ["listen", id, ...target, position],
		fail(error) {
			if (position === null) settle(Promise.reject(error));
			inbox.end(requests.isClosed ? undefined : error);
		},
		receive(message) {
			if (message[0] !== "events") return;
			const values = message[3].map(fromWire);
			miss(message[2]);
			// The reader gets its turn first, so a fast one loses nothing of a large burst.
			for (const value of values) if (inbox.push(value) > buffer && !timer) timer = setTimeout(trim);
			// Resolving a promise again is slow in Node.js.
			if (position === null) settle();
			position = message[1];
		},
	});
	return events;
}
