/**
 * The messages between `skein/client` and the gateway. Each is a JSON array in a WebSocket text frame. Arguments, results
 * and events have the form of values.ts. Receivers ignore extra elements, and clients ignore unknown kinds.
 *
 * W1  the client sends `hello`, and no request until `welcome`. So it knows which calls cannot have run.
 * W2  a request ends with one `result` or `error`, unless the client cancels it.
 * W3  the gateway keeps nothing after a connection. The client has the positions from which it resumes.
 * W4  the gateway sends a long message in parts, because a page sees only whole WebSocket messages. Each part has the prefix `+`, and the last one `.`.
 */
import type { Problem } from "./client-error.js";

export { fromWire, toWire } from "./values.js";

export const PROTOCOL_VERSION = 1;

/** How many items of a stream the gateway sends before it needs `credit`. */
export const STREAM_WINDOW = 64;

/** How many requests of a connection may be waiting for their first response. */
export const MAX_IN_FLIGHT = 100;

export type ClientRequest =
	| [kind: "method", id: number, actor: string, key: string, method: string, args: unknown]
	| [kind: "function", id: number, fn: string, args: unknown]
	| [kind: "listen", id: number, actor: string, key: string, after: string | null]
	| [kind: "run-stream", id: number, run: string, from: number, generation?: number | null]
	| [kind: "run-state", id: number, run: string];

export type ClientMessage =
	| ClientRequest
	// A further `hello` replaces the credentials. Its `welcome` follows all refusals of the old ones.
	// With `renews`, the client sends one after a refusal, and the gateway refuses that actor until then.
	| [kind: "hello", version: number, token: string | null, key: string | null, renews?: boolean]
	| [kind: "credit", id: number, items: number]
	| [kind: "cancel", id: number]
	| [kind: "pong"];

export type GatewayMessage =
	| [kind: "welcome", heartbeatMs: number, maxMessage: number]
	// The gateway closes the connection after it.
	| [kind: "refused", problem: Problem]
	| [kind: "ping"]
	// The gateway shuts down. It ignores all but the first `accepted` requests of the connection.
	| [kind: "closing", accepted: number]
	| [kind: "result", id: number, value: unknown]
	| [kind: "error", id: number, problem: Problem]
	// The request is a stream, and `item`s follow. A client resumes a run's stream with its generation, because a later run may take the id.
	| [kind: "stream", id: number, generation?: number]
	| [kind: "item", id: number, value: unknown]
	// Names the subscription of the `events` that follow. These have no id, so that all listeners get the same bytes.
	| [kind: "select", id: number]
	// The first one confirms the subscription, and may be empty. `missed` counts events before these.
	| [kind: "events", position: string, missed: number, values: unknown[]];
