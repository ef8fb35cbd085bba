/** Draws the list of tasks. `task-panel.mjs` draws the selected one next to it. */
import { byId, glyph, html, keep, whole } from "/elements.mjs";
import { followTask, openTask } from "/task-panel.mjs";
import { rowHead, taskRow, withState } from "/task-row.mjs";

const STATES = ["running", "waiting", "threw", "lost", "cancelled", "ok"];
let snapshot;
let tasks = [];
let state;
let chosen;

/** Reads the filter. `node:a` selects a node, and any other word selects functions that have it in their names. */
function query() {
	const words = byId("filter").value.trim().split(/\s+/).filter(Boolean);
	const node = words.find((word) => word.startsWith("node:"))?.slice(5);
	const name = words.find((word) => !word.startsWith("node:"));
	const asked = { function: name, node, status: state === "waiting" ? "pending" : state };
	return new URLSearchParams(Object.entries(asked).filter(([, value]) => value)).toString();
}

export async function drawTasks(latest) {
	snapshot = latest;
	const asked = query();
	let list = latest;
	if (asked !== "") {
		// The node must search, because the page has only some of the tasks.
		const response = await fetch(`/tasks?${asked}`).catch(() => undefined);
		if (!response?.ok || asked !== query()) return;
		list = await response.json();
	}
	tasks = [...list.tasks, ...list.ended].map((task) => withState(task));
	redraw();
	const task = tasks.find(({ id }) => id === chosen?.id);
	if (task === undefined) return;
	chosen = task;
	followTask(task);
}

function redraw() {
	const counts = { running: snapshot.running, waiting: snapshot.pending, ...snapshot.outcomes };
	keep(byId("chips"), STATES, String, (one) => chip(one, counts[one] ?? 0));
	keep(byId("rows"), tasks, ({ id }) => id, row);
	byId("empty").hidden = tasks.length > 0;
	byId("empty").textContent =
		query() === ""
			? "No tasks yet. Each call that this program makes with spawnFn() appears here."
			: "No tasks match the filter.";
}

function chip(one, count) {
	const press = () => {
		state = state === one ? undefined : one;
		void drawTasks(snapshot);
	};
	const attributes = { type: "button", class: `chip ${one}`, "aria-pressed": String(state === one), onclick: press };
	return html("button", attributes, glyph(one), html("b", {}, one), html("span", { class: "soft" }, whole(count)));
}

const row = (task) =>
	taskRow(task, {
		role: "option",
		id: `task-${task.id}`,
		"aria-selected": String(task.id === chosen?.id),
		onclick: () => choose(task.id),
	});

function choose(id) {
	chosen = tasks.find((one) => one.id === id);
	redraw();
	byId("rows").setAttribute("aria-activedescendant", chosen ? `task-${id}` : "");
	openTask(chosen, byId("task"), () => choose(undefined));
}

byId("rows").before(rowHead());
byId("filter").addEventListener("input", () => snapshot && void drawTasks(snapshot));

export function pressInTasks(event) {
	const at = tasks.findIndex(({ id }) => id === chosen?.id);
	const step = { j: 1, ArrowDown: 1, k: -1, ArrowUp: -1 }[event.key];
	if (event.key === "Escape") choose(undefined);
	else if (event.key === "/") byId("filter").focus();
	else if (event.key === "Enter" && chosen) byId("task").focus();
	else if (step !== undefined && tasks.length > 0) {
		choose(tasks[Math.min(tasks.length - 1, Math.max(0, at + step))].id);
		byId("rows").querySelector("[aria-selected=true]")?.scrollIntoView({ block: "nearest" });
	} else return;
	event.preventDefault();
}
