/**
 * Draws the selected task: why it runs where it runs, why it waits or how it ended, its times, what it has written, and
 * with what it was called.
 */
import { clock, glyph, html, size, time, update } from "/elements.mjs";
import { isOpen, outcomeOf, progressOf } from "/task-row.mjs";

/** Milliseconds after its end in which a task's log is read again. */
const RECENT_MS = 3_000;

let chosen;
let place;
let close;
let explained;
let details;
let log;

/** Opens the panel for a task in the element `where`, or closes it if `next` is undefined. */
export function openTask(next, where, onClose) {
	chosen = next;
	place = where;
	close = onClose;
	explained = undefined;
	details = undefined;
	log = undefined;
	place.hidden = next === undefined;
	if (next === undefined) return;
	draw();
	void explain();
	void refresh();
	void readLog();
}

/** Updates the panel with the current state of the same task. */
export function followTask(next) {
	const hasChanged = next.state !== chosen.state;
	chosen = next;
	draw();
	// The reason why a task waits changes with the cluster. The reason why it runs on its node does not change.
	if (next.state === "waiting" || hasChanged) void explain();
	// A running task may wait for something inside its node.
	if (isOpen(next) || hasChanged) void refresh();
	// The last lines may come after the end, and a busy node may not have responded.
	if (next.age - next.waited - next.ran < RECENT_MS || log?.problem !== undefined) void readLog();
}

/** The requests in flight. A slow node must not get the same one again each second. */
const asked = new Set();

/** Returns the response, or undefined if another task was selected in the meantime, or the same request is in flight. */
async function ask(path) {
	const { id } = chosen;
	if (asked.has(path)) return undefined;
	asked.add(path);
	const response = await fetch(path).catch(() => undefined);
	asked.delete(path);
	const body = response?.ok ? await response.json() : { problem: await response?.text() };
	return chosen?.id === id ? body : undefined;
}

async function explain() {
	if (!isOpen(chosen)) return;
	const why = await ask(`/task?id=${encodeURIComponent(chosen.id)}`);
	if (why === undefined) return;
	explained = why?.problem === undefined ? why : undefined;
	draw();
}

/** Asks the program that has made the call. */
async function refresh() {
	const seen = await ask(`/call?${new URLSearchParams({ id: chosen.id })}`);
	if (!seen || seen.problem !== undefined) return;
	details = seen;
	draw();
}

async function readLog() {
	if (!chosen.node) return;
	const read = await ask(`/logs?${new URLSearchParams({ node: chosen.node, task: chosen.id })}`);
	if (read === undefined) return;
	log = read;
	draw();
}

function linesOf({ lines = [], problem }) {
	if (problem !== undefined) return html("p", { class: "soft" }, problem);
	if (lines.length === 0) return html("p", { class: "soft" }, "No console output.");
	const colour = { warn: "waiting", error: "threw" };
	return html(
		"ol",
		{ class: "log" },
		lines.map(({ time: at, level, message }) =>
			html("li", { class: colour[level] }, html("span", { class: "soft" }, `${clock(new Date(at))} `), message),
		),
	);
}

const pairs = (entries) =>
	html(
		"div",
		{ class: "pairs" },
		entries.map(([name, value]) => [html("span", { class: "soft" }, name), html("span", { class: "rest" }, value)]),
	);

function draw() {
	const { id, function: name, node, state: one, waited, ran, spawned, attempt, sent, received, error } = chosen;
	const since = isOpen(chosen) ? ` for ${time(one === "waiting" ? waited : ran)}` : "";
	const steps = [
		[clock(spawned), "spawned"],
		node && [`+${time(waited)}`, `accepted by ${node}`],
		!isOpen(chosen) && [`+${time(waited + ran)}`, one === "ok" ? "succeeded" : one],
		one === "waiting" && [`+${time(waited)}`, "still waiting"],
	];
	const part = (kind, share) => html("i", { class: kind, "--grow": String(Math.max(share, 0.001)) });
	update(
		place,
		html("button", { type: "button", class: "tool close", onclick: close }, "Close"),
		html("h2", {}, name),
		html("p", { class: `state ${one}` }, glyph(one), `${one}${since}${node ? ` on ${node}` : ""}`),
		isOpen(chosen)
			? [
					explained && whyOf(explained, one, node),
					details?.inside && [html("h3", {}, "On the node"), html("p", {}, details.inside)],
				]
			: [html("h3", {}, "Outcome"), html("p", { class: error ? one : "" }, error ?? outcomeOf(chosen))],
		details?.stack && [html("h3", {}, "Stack"), html("pre", { class: "log stack", tabindex: "0" }, details.stack)],
		html("h3", {}, "Timeline"),
		html(
			"div",
			{ class: "track" },
			part(one === "waiting" ? "wait now" : "wait", waited),
			node && part(one === "running" ? "now" : "", ran),
		),
		html(
			"ol",
			{ class: "steps" },
			steps.filter(Boolean).map(([at, what]) => html("li", {}, html("span", {}, at), html("span", {}, what))),
		),
		html("h3", {}, "Log"),
		node ? log && linesOf(log) : html("p", { class: "soft" }, "No output: the task has not started."),
		chosen.progress !== undefined && [html("h3", {}, "Progress"), html("p", {}, progressOf(chosen.progress))],
		details && [html("h3", {}, "Arguments"), argumentsOf(details)],
		html("h3", {}, "Call"),
		pairs([
			["task", id],
			["arguments", size(sent)],
			...(one === "ok" ? [["result", size(received)]] : []),
			["attempt", String(attempt + 1)],
		]),
	);
}

function argumentsOf({ arguments: text, showsArguments }) {
	if (text !== undefined) return html("pre", { class: "log", tabindex: "0" }, text === "" ? "none" : text);
	const why =
		showsArguments === true
			? "The arguments are too large to be recorded."
			: "Arguments are not recorded. Set `showArguments: true` in the configuration of the calling program to see them here.";
	return html("p", { class: "soft" }, why);
}

/** Shows the text of `explain()` unchanged. Each reason has a line of its own, with the nodes that it applies to. */
function whyOf({ summary, remedy, rejections, scores }, one, node) {
	const [fit, reasons = ""] = summary.split(/: (.*)/s);
	const ranked = Object.entries(scores).sort(([, first], [, second]) => second - first);
	const best = Math.max(1, ...ranked.map(([, score]) => score));
	const item = (name, content) =>
		html("li", {}, html("span", { class: "soft" }, `${name}: `), content.map(({ message }) => message).join("; "));
	return [
		html("h3", {}, one === "waiting" ? "Why it is waiting" : `Why on ${node}`),
		html("p", {}, html("strong", {}, fit)),
		html(
			"ul",
			{ class: "why" },
			reasons
				.split(/, (?=\d)/)
				.filter(Boolean)
				.map((reason) => html("li", {}, reason)),
		),
		remedy && html("p", { class: "remedy" }, remedy),
		html(
			"ul",
			{ class: "why" },
			Object.entries(rejections)
				.slice(0, 50)
				.map(([name, said]) => item(name, said)),
		),
		ranked.length > 0 &&
			html(
				"div",
				{ class: "pairs" },
				ranked
					.slice(0, 20)
					.map(([name, score]) => [
						html("span", { class: "cut" }, name),
						html("span", { class: "meter", "--share": `${(score / best) * 100}%` }),
						html("span", { class: "num" }, score.toFixed(1)),
					]),
			),
	];
}
