/** Draws a durable run as a timeline: what its journal has, the attempts that have failed, and what it waits for now. */
import { byId, clock, glyph, html, time, update, whole } from "/elements.mjs";

/** The URL says which run is open, so that it can be shared. */
export const linkToRun = (id) => `#runs?${new URLSearchParams({ id })}`;
const openedRun = () => new URLSearchParams(location.hash.split("?")[1]).get("id") ?? undefined;

export function closeJournal() {
	location.hash = "runs";
}

/** @param runs those that the page lists */
export async function drawJournal(runs) {
	const id = openedRun();
	const panel = byId("journal");
	if (id === undefined) {
		panel.hidden = true;
		return;
	}
	const response = await fetch(`/journal?${new URLSearchParams({ id })}`).catch(() => undefined);
	const journal = response?.ok ? await response.json() : { problem: await response?.text() };
	if (response === undefined || id !== openedRun()) return;
	const run = runs.find((one) => one.id === id);
	const close = html("button", { type: "button", class: "tool", onclick: closeJournal }, "Close");
	update(
		panel,
		html("div", { class: "title" }, html("h2", {}, run?.key ?? id), close),
		html("p", { class: "soft" }, run?.function ?? "This run has finished, or is not in the list on this page."),
		journal.problem === undefined ? timeline(journal, run) : html("p", { class: "threw" }, journal.problem),
	);
	panel.hidden = false;
}

function timeline({ lines, earlier, showsValues }, run) {
	const attempts = (run?.errors ?? []).map(({ at, node, message }) => ({
		at,
		what: "attempt",
		name: node,
		error: message,
	}));
	const events = [...lines, ...attempts].sort((one, other) => Date.parse(one.at) - Date.parse(other.at));
	const rows = events.map((event, at) => {
		const passed = at === 0 ? undefined : Date.parse(event.at) - Date.parse(events[at - 1].at);
		const state = event.error === undefined ? "ok" : "threw";
		return entry(state, say(event), event.error ?? event.value, when(event.at), passed > 0 && ` +${time(passed)}`);
	});
	if (run !== undefined)
		rows.push(entry(STATES[run.status] ?? run.status, sayNow(run), undefined, `since ${when(run.since)}`));
	const note = (text) => html("p", { class: "soft small" }, text);
	return [
		earlier > 0 && note(`${whole(earlier)} earlier entries are not shown. \`skein durable show\` prints all of them.`),
		html("ol", { class: "timeline", "aria-label": "Timeline" }, rows),
		run !== undefined && lines.length === 0 && note("Its steps, sleeps and signals will appear here."),
		lines.length > 0 && !showsValues && note("Set showArguments: true to see the values, too."),
	];
}

export const STATES = { sleeping: "waiting", failed: "threw" };

const entry = (state, title, detail, ...times) =>
	html(
		"li",
		{},
		html("span", { class: `state ${state}` }, glyph(state)),
		html("span", {}, title),
		html("span", { class: "soft small" }, times),
		detail !== undefined && html("code", { class: state === "threw" ? state : "soft" }, detail),
	);

/** Runs may take years. */
export function when(moment) {
	const [date, now] = [new Date(moment), new Date()];
	if (date.toDateString() === now.toDateString()) return clock(date);
	const year = date.getFullYear() === now.getFullYear() ? undefined : "numeric";
	return `${date.toLocaleDateString("en", { year, month: "short", day: "numeric" })}, ${clock(date)}`;
}

function say({ what, name, error }) {
	const ended = error === undefined ? "completed" : "failed";
	return {
		step: `Step ${name} ${ended}`,
		sleep: "Sleep finished",
		signal: `Signal ${name} ${error === undefined ? "received" : "not received"}`,
		call: "Started a child run",
		run: `Run ${name} ${ended}`,
		attempt: `Attempt on ${name} failed`,
	}[what];
}

function sayNow({ status, isParked, due }) {
	const until = due === undefined ? "" : ` until ${when(due)}`;
	if (status === "sleeping")
		return isParked ? `Waiting for a signal, another run or a timer${until}` : `Sleeping${until}`;
	return { waiting: "Waiting for a node", running: "Running", failed: "Failed permanently" }[status];
}
