/** Draws one call as a row: its state, its node, how long it waited and ran, and how it ended. */
import { clock, glyph, html, nameOf, size, time } from "/elements.mjs";

/** Both halves of a bar have a logarithmic scale between these two durations in milliseconds. */
const SCALE = [10, 600_000];

const asState = (status) => (status === "pending" ? "waiting" : status);
const length = (milliseconds) => {
	const share = Math.log(Math.max(milliseconds, SCALE[0]) / SCALE[0]) / Math.log(SCALE[1] / SCALE[0]);
	return `${Math.min(49, 1 + share * 48)}%`;
};

export const isOpen = (task) => task.state === "running" || task.state === "waiting";

/** A call as the node reports it, with the words and the time of this page. */
export const withState = (task, now = Date.now()) => ({
	...task,
	state: asState(task.status),
	spawned: new Date(now - task.age),
	ran: task.ran ?? (task.status === "running" ? task.age - task.waited : 0),
});

export function outcomeOf({ state: one, error, received, attempt, progress }) {
	if (error) return error;
	if (progress !== undefined) return progressOf(progress);
	if (one === "ok") return size(received);
	if (one === "cancelled") return "by its caller";
	return one === "waiting" ? "no node fits now" : attempt > 0 ? `attempt ${attempt + 1}` : "";
}

/** Shows a number from 0 to 1 as a percentage. */
export function progressOf(progress) {
	if (typeof progress !== "number" || progress < 0 || progress > 1) return String(progress);
	const percent = `${Math.floor(progress * 100)}%`;
	return html("span", { class: "done" }, html("span", { class: "meter", "--share": percent }), percent);
}

/** @param attributes those of the row itself, and `tag` for its element */
export function taskRow(task, { tag = "div", ...attributes }) {
	const { node, waited, ran, spawned } = task;
	const now = (one) => (task.state === one ? " now" : "");
	return html(
		tag,
		{ class: isOpen(task) ? "row" : "row past", ...attributes },
		html("span", { class: "state" }, html("span", { class: `state ${task.state}` }, glyph(task.state)), task.state),
		html("span", { class: "cut", title: task.function }, nameOf(task.function)),
		html("span", { class: "cut", title: node }, node ?? "–"),
		html("span", { class: "num" }, time(waited)),
		html(
			"span",
			{ class: "span" },
			html("b", { class: `w${now("waiting")}`, width: length(waited) }),
			task.state !== "waiting" && node && html("b", { class: `r${now("running")}`, width: length(ran) }),
		),
		html("span", {}, task.state === "waiting" || !node ? "–" : time(ran)),
		html("span", { class: `cut ${task.error ? task.state : "soft"}`, title: task.error }, outcomeOf(task)),
		html("span", { class: "num soft" }, clock(spawned)),
	);
}

/** The column headings. */
export const rowHead = () =>
	html(
		"div",
		{ class: "row head", "aria-hidden": "true" },
		["State", "Function", "Node"].map((word) => html("span", {}, word)),
		html("span", { class: "num" }, "Waited"),
		html(
			"span",
			{ class: "span scale" },
			["1m", "1s", "start", "1s", "1m"].map((word) => html("i", {}, word)),
		),
		["Ran", "Progress, outcome"].map((word) => html("span", {}, word)),
		html("span", { class: "num" }, "Spawned"),
	);
