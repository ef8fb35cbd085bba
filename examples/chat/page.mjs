/** Connects the page to its room. view.mjs draws it. */
/** @import { Line, Room, RoomEvent } from "./room.js" */
import { connect } from "skein/client";
import * as view from "./view.mjs";

const key = new URLSearchParams(location.search).get("room") || "lobby";
view.showRooms(key);
const client = connect("/api", { token: await view.askName(), onStatus: view.showStatus });
/** @type {import("skein/client").ActorClient<Room>} */
const room = client.actor("chat/Room", key);

/** The room has moved, or has no node at the moment. */
const INTERRUPTED = /^SKEIN_(ACTOR_GONE|UNSCHEDULABLE|TASK_\w+)$/;
const backOff = () => new Promise((resolve) => setTimeout(resolve, 250 + 500 * Math.random()));

/** The client never repeats a call by itself. Those of this room are idempotent, so the page does. */
async function withRetries(call) {
	for (;;) {
		try {
			return await call();
		} catch (error) {
			if (!error.retryable && !INTERRUPTED.test(error.code)) throw error;
			await backOff();
		}
	}
}

/** @param {Line} line */
function receive(line) {
	const isNew = view.showLine(line);
	if (isNew && line.text === "") withRetries(() => streamAnswer(line)).catch(view.showError);
}

/** @param {Line} line */
async function streamAnswer(line) {
	let text = "";
	for await (const { value, discardFrom } of client.run(line.run).stream()) {
		// A step that was interrupted starts its answer again.
		text = discardFrom === undefined ? text + value : "";
		view.showPartial(line, text);
	}
}

const loadHistory = () => withRetries(() => room.history()).then((lines) => lines.forEach(receive), view.showError);

/** The stream ends when the room moves or the connection drops, so it is opened again. */
async function stayInRoom() {
	for (;;) {
		await withRetries(async () => {
			for await (const _ of room.visit());
		});
		await backOff();
	}
}

// Lines are sent one at a time, so that a retry cannot change their order.
let sending = Promise.resolve();
view.onSend((text) => {
	const id = crypto.randomUUID();
	const onFailure = view.showPending(id, text);
	sending = sending.then(() => withRetries(() => room.say(id, text))).catch(onFailure);
});

try {
	// Subscribe first and load afterwards, so that no line falls between the two. After a crash, load again.
	/** @type {import("skein/client").EventStream<RoomEvent>} */
	const events = client.events("chat/Room", key, { onGap: loadHistory });
	await events.ready;
	void loadHistory();
	stayInRoom().catch(view.showError);
	for await (const event of events) {
		if ("line" in event) receive(event.line);
		else view.showPeople(event);
	}
} catch (error) {
	view.showError(error);
}
