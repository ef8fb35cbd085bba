/** Shows the current problems, and links from there to a function or a node, and on to a single call. */
import { byId, glyph, html, keep, show, time, update, whole } from "/elements.mjs";
import { tableOfFailures } from "/failures-table.mjs";
import { drawMaps } from "/maps-table.mjs";
import { linkTo, opened } from "/overview-address.mjs";
import { keyOf, problemRow } from "/problem-row.mjs";
import { drawSubject } from "/subject-view.mjs";
import { followTask, openTask } from "/task-panel.mjs";
import { isOpen, withState } from "/task-row.mjs";

/** The latest report of the nodes. */
let said;
/** The call that is open next to the list. It has only its id until some program has reported it. */
let chosen;
let isAsking = false;

/** Queries all nodes and programs, and shows the number of problems in the header. */
export async function countProblems() {
	const response = await fetch("/troubles").catch(() => undefined);
	if (!response?.ok) return;
	said = await response.json();
	const count = said.troubles.length;
	const words = count === 1 ? "1 problem" : `${whole(count)} problems`;
	update(byId("health"), count > 0 && html("a", { href: "#overview", class: "degraded" }, glyph("degraded"), words));
}

export async function drawOverview() {
	void followChosen();
	redraw();
	if (isAsking) return;
	isAsking = true;
	await countProblems();
	isAsking = false;
	redraw();
}

function redraw() {
	const { function: name, node } = opened();
	const isList = name === undefined && node === undefined;
	byId("wrong").hidden = !isList;
	byId("subject").hidden = isList;
	if (said === undefined) return;
	if (isList) drawList(said);
	else void drawSubject(said);
}

function drawList({ troubles: problems, changes, functions, failures, maps, calm, silent, denials }) {
	update(
		byId("calm"),
		problems.length === 0 ? [html("span", { class: "live" }, glyph("ok")), calm] : "Current problems",
	);
	keep(byId("problems"), problems, keyOf, (one) => problemRow(one));
	keep(
		byId("changes"),
		changes,
		({ kind, node, program }) => `${kind} ${node ?? program}`,
		(one) => problemRow(one),
	);
	const mute =
		silent.length > 0 && `No response from ${silent.slice(0, 5).join(", ")}${silent.length > 5 ? " and others" : ""}.`;
	byId("mute").textContent = [mute, denials[0]].filter(Boolean).join(" ");
	drawMaps(byId("maps"), maps);
	update(byId("failures"), tableOfFailures(failures));
	byId("busiest").hidden = functions.length === 0;
	keep(byId("busiest").tBodies[0], functions, (one) => one.function, functionRow);
}

function functionRow({ function: name, ended, failed, ran, open, waiting, isFailing }) {
	const number = (value, className = "") => html("td", { class: `num ${className}` }, value);
	return html(
		"tr",
		{},
		html("td", { class: "cut", title: name }, html("a", { href: linkTo({ function: name }) }, name)),
		number(whole(ended)),
		number(whole(failed), isFailing ? "threw" : "soft"),
		number(ended > 0 ? time(ran / ended) : "–"),
		number(whole(Math.max(0, open - waiting)), open > waiting ? "" : "soft"),
		number(whole(waiting), waiting > 0 ? "waiting" : "soft"),
	);
}

function closeCall() {
	location.hash = linkTo({ ...opened(), task: undefined });
}

/** Shows the call in the address, whichever program has made it. */
async function followChosen() {
	const { task: id } = opened();
	if (id !== chosen?.id) {
		openTask(undefined, byId("found"));
		chosen = id && { id };
	}
	// What is known of a call that has ended does not change.
	if (id === undefined || (chosen.state !== undefined && !isOpen(chosen))) return;
	const response = await fetch(`/call?${new URLSearchParams({ id })}`).catch(() => undefined);
	const details = response?.ok ? await response.json() : undefined;
	if (chosen?.id !== id || details === undefined) return;
	if (details === null) {
		const why =
			"This call is no longer in any program's history. Each program retains its last 500 successful calls, and 200 others.";
		show(byId("found"), html("h2", {}, `Task ${id}`), html("p", { class: "soft" }, why));
		byId("found").hidden = false;
		return;
	}
	const next = withState(details.task);
	if (chosen.state === undefined) openTask(next, byId("found"), closeCall);
	else followTask(next);
	chosen = next;
}

/** `j` and `k` go through the links of the page, and Escape goes one step back. */
export function pressInOverview(event) {
	const step = { j: 1, ArrowDown: 1, k: -1, ArrowUp: -1 }[event.key];
	if (event.key === "Escape") {
		if (opened().task === undefined) location.hash = linkTo({});
		else closeCall();
	} else if (step !== undefined) {
		const links = [...byId("overview").querySelectorAll("section a")].filter((link) => link.offsetParent !== null);
		const at = links.indexOf(document.activeElement);
		links[Math.min(links.length - 1, Math.max(0, at + step))]?.focus();
	} else return;
	event.preventDefault();
}
