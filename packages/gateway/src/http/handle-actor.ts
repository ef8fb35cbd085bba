/**
 * `POST /actors/<class>/<key>/<method>` calls a keyed actor, and `GET /actors/<class>/<key>/events` sends its events.
 * A client that disconnects aborts a generator, but no other method: an abort can get an actor replaced.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import { errorMessage, listenForAbort, SkeinError, untilAborted } from "@skein/kernel";
import type { GatewaySettings } from "@skein/runtime/config";
import type { EventBatch } from "../backend.js";
import { readCallContext } from "../call-context.js";
import type { Callable } from "../exposed-functions.js";
import { writeJson } from "../json/write-json.js";
import type { Grant, Sessions } from "../sessions.js";
import type { CallLimits } from "./call-limits.js";
import { type EventStreams, errorEvent, startEvents } from "./event-streams.js";
import { respondToCall } from "./handle-call.js";
import { requireMethod } from "./problems.js";
import { readBody } from "./read-body.js";

/** A request for an actor or a run. */
export interface SessionRequest {
	/** Without the prefix and the query. */
	readonly path: string;
	readonly sessions: Sessions;
	readonly streams: EventStreams;
	readonly limits: CallLimits;
	readonly settings: Pick<GatewaySettings, "maxBody" | "maxMessage" | "maxUnread">;
	readonly headers: Readonly<Record<string, string>>;
}

/** @throws errors that the caller must send as problem details */
export async function handleActor(
	request: IncomingMessage,
	response: ServerResponse,
	options: SessionRequest,
): Promise<void> {
	const { sessions, streams, limits, settings, headers } = options;
	const [actor, key, name] = parsePath(options.path);
	const isListener = name === "events" && request.method === "GET";
	if (!isListener) requireMethod(request, "POST");
	const grant = await sessions.ofRequest(request).actor(actor, key);
	// A stream is not awaited here, so that it counts as a subscription and no longer as a call.
	limits.enter(grant.name);
	try {
		if (isListener) {
			const after = request.headers["last-event-id"]?.toString() || undefined;
			return sendBroadcasts(grant, response, { ...options, after, ended: streams.add(grant, response) });
		}
		const fn = grant.method(name);
		const context = readCallContext(request.headers);
		const limit = settings.maxBody < settings.maxMessage ? "maxBody" : "maxMessage";
		const body = await readBody(request, settings[limit], limit);
		const call = { fn, body, context, headers, scope: grant.scope, outlivesClient: true };
		if (fn.result.kind !== "stream") return await respondToCall(request, response, call);
		return respondToCall(request, response, { ...call, fn: abortedBy(fn, streams.add(grant, response)) });
	} finally {
		limits.leave(grant.name);
	}
}

/** A generator may be endless, so a shutdown does not wait for it. */
export const abortedBy = (fn: Callable, ended: AbortSignal): Callable => ({
	...fn,
	stream(args, context) {
		const stream = fn.stream(args, context);
		listenForAbort(ended, () => stream.abort());
		return stream;
	},
});

/** The id of a class has slashes, so the path is read from its end. */
function parsePath(path: string): [actor: string, key: string, name: string] {
	const parts = path.split("/").slice(2);
	if (parts.length < 3)
		throw new SkeinError("SKEIN_GATEWAY_UNKNOWN", `${path} was not found; use /actors/<class>/<key>/<method>`);
	try {
		return [parts.slice(0, -2).join("/"), ...parts.slice(-2)].map(decodeURIComponent) as [string, string, string];
	} catch (cause) {
		throw new SkeinError("SKEIN_GATEWAY_BODY", "the path is not percent-encoded UTF-8; write % as %25", { cause });
	}
}

/** The headers are sent once the subscription is ready, so a client that has them misses no later event. */
async function sendBroadcasts(
	grant: Grant,
	response: ServerResponse,
	{ after, ended, headers, settings }: SessionRequest & { after: string | undefined; ended: AbortSignal },
): Promise<void> {
	const subscription = grant.listen({
		after,
		onBatch(batch) {
			if (!response.headersSent) startEvents(response, headers);
			if (response.writableLength > settings.maxUnread) response.destroy();
			else if (!response.writableEnded) response.write(encodeOnce(batch));
		},
		onError: (error) => void response.end(errorEvent(error)),
	});
	listenForAbort(ended, () => {
		subscription.close();
		if (response.destroyed || response.writableEnded) return;
		// `EventSource` reconnects after a stream has ended, but not after an error status.
		if (!response.headersSent) startEvents(response, headers);
		response.end();
	});
	await Promise.race([subscription.ready, untilAborted(ended)]);
}

const encoded = new WeakMap<EventBatch, Buffer>();

function encodeOnce(batch: EventBatch): Buffer {
	let bytes = encoded.get(batch);
	if (bytes === undefined) {
		const { events, missed, position } = batch;
		// Some clients ignore an id without data.
		const last = events.at(-1)?.position === position ? "" : `id: ${position}\nevent: position\ndata: null\n\n`;
		bytes = Buffer.from(`${missed > 0 ? dropped(missed) : ""}${events.map(encodeEvent).join("")}${last}`);
		encoded.set(batch, bytes);
	}
	return bytes;
}

/** A client that resumes would meet the same event again, so one that cannot be written counts as dropped. */
function encodeEvent(event: EventBatch["events"][number]): string {
	try {
		return `id: ${event.position}\ndata: ${writeJson(event.value, false)}\n\n`;
	} catch (error) {
		process.emitWarning(`the gateway drops an event of an actor: ${errorMessage(error)}`, "SkeinWarning");
		return `id: ${event.position}\n${dropped(1)}`;
	}
}

const dropped = (count: number): string => `event: dropped\ndata: ${count}\n\n`;
