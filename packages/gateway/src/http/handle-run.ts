/** `GET /runs/<id>/state` returns the state of a workflow run, and `GET /runs/<id>/stream` sends its stream. */
import type { IncomingMessage, ServerResponse } from "node:http";
import { SkeinError } from "@skein/kernel";
import type { RunItem } from "../backend.js";
import { writeJson } from "../json/write-json.js";
import type { RunGrant } from "../sessions.js";
import { errorEvent, startEvents, writeEvent } from "./event-streams.js";
import type { SessionRequest } from "./handle-actor.js";
import { endWith, requireMethod } from "./problems.js";

export const RUN_PATH = /^\/runs\/([^/]+)\/(state|stream)$/;
/** An offset with the run's generation. */
const POSITION = /^(\d+)@(\d+(?:\.\d+)?)$/;

/** @throws errors that the caller must send as problem details */
export async function handleRun(
	request: IncomingMessage,
	response: ServerResponse,
	{ path, sessions, streams, limits, headers }: SessionRequest,
): Promise<void> {
	requireMethod(request, "GET");
	const [, id = "", part] = RUN_PATH.exec(path)!;
	const lastId = request.headers["last-event-id"]?.toString() ?? "";
	const [, last = lastId, generation] = POSITION.exec(lastId) ?? [];
	const run = await sessions.ofRequest(request).run(id, generation === undefined ? undefined : Number(generation));
	limits.enter(run.name);
	try {
		if (part === "state") {
			const state = writeJson(await run.state(), false);
			return endWith(response.writeHead(200, { ...headers, "content-type": "application/json" }), state);
		}
		const from = firstOffset(request, last);
		const ended = streams.add(run, response);
		startEvents(response, headers);
		// This is not awaited, so that it counts as a subscription and no longer as a call.
		return sendItems(run, response, { from, ended });
	} finally {
		limits.leave(run.name);
	}
}

/** `EventSource` repeats its URL when it reconnects, so the header overrides `?from=`. */
function firstOffset({ url = "" }: IncomingMessage, last: string): number {
	const given = last || (new URL(url, "http://gateway").searchParams.get("from") ?? "0");
	if (/^\d{1,15}$/.test(given)) return Number(given) + (last ? 1 : 0);
	throw new SkeinError("SKEIN_GATEWAY_BODY", `${last ? "last-event-id" : "from"} must be an offset, such as 0`);
}

async function sendItems(
	run: RunGrant,
	response: ServerResponse,
	{ from, ended }: { readonly from: number; readonly ended: AbortSignal },
): Promise<void> {
	// Some proxies hold the headers back until the body starts.
	response.write(":\n\n");
	try {
		const items = run.stream(from, ended);
		let next = await items.next();
		for (; next.done !== true; next = await items.next()) {
			const item = next.value;
			const event =
				item.discardFrom === undefined
					? `data: ${writeJson(item.value, false)}`
					: `event: discard\ndata: ${JSON.stringify(await discardedBy(item, run.stream(item.discardFrom, ended)))}`;
			// The id of an item is its plain offset, which marks refer to. Some clients ignore an id without data.
			const position =
				run.generation === 0 ? "" : `id: ${item.offset}@${run.generation}\nevent: position\ndata: null\n\n`;
			await writeEvent(response, `id: ${item.offset}\n${event}\n\n${position}`, ended);
		}
		endWith(response, `event: end\ndata: ${JSON.stringify({ status: next.value })}\n\n`);
	} catch (error) {
		// At shutdown the stream just stops, and its client resumes at another gateway.
		response.end(ended.aborted ? "" : errorEvent(error));
	}
}

/** Events do not name their steps, so a mark lists the offsets that it takes back. */
async function discardedBy({ offset, step, discardFrom }: RunItem, earlier: AsyncIterable<RunItem>): Promise<object> {
	const offsets: number[] = [];
	for await (const item of earlier) {
		if (item.offset >= offset) break;
		if (item.step === step && item.discardFrom === undefined) offsets.push(item.offset);
	}
	return { step, discardFrom, offsets };
}
