/** Shows one function or one node: what is wrong with it, how it did over time, what has failed, and its calls. */
import { chartsOf, timeOf } from "/charts.mjs";
import { byId, html, keep, send, time, update, whole } from "/elements.mjs";
import { tableOfFailures } from "/failures-table.mjs";
import { drawMaps } from "/maps-table.mjs";
import { linkTo, opened } from "/overview-address.mjs";
import { keyOf, problemRow } from "/problem-row.mjs";
import { rowHead, taskRow, withState } from "/task-row.mjs";

const brief = (value) => (value > 0 && value < 10 ? value.toFixed(1) : whole(value));
const CHARTS = [
	{
		title: "Calls",
		unit: "finished per second",
		lines: ["all", "failed"],
		colours: { failed: "threw" },
		write: brief,
	},
	{
		title: "In flight",
		unit: "calls on a node, and calls waiting for one",
		lines: ["running", "waiting"],
		colours: { waiting: "waiting" },
		write: whole,
	},
	{ title: "Time", unit: "from when a node accepts a call to its outcome", lines: ["mean", "longest"], write: time },
];

/** What is shown, and what the nodes have reported about it. */
let shown = "";
let answer;
let at;
let isAsking = false;

/** @param said all problems and failures */
export async function drawSubject(said) {
	const subject = opened();
	const key = JSON.stringify([subject.function, subject.node]);
	if (key !== shown) {
		shown = key;
		answer = undefined;
		at = undefined;
		byId("subject").replaceChildren(...skeleton(subject));
		void drawDay(subject);
	}
	draw(subject, said);
	if (isAsking) return;
	isAsking = true;
	const path = subject.function === undefined ? "/on" : "/function";
	const words = subject.function === undefined ? { node: subject.node } : { id: subject.function };
	const response = await fetch(`${path}?${new URLSearchParams(words)}`).catch(() => undefined);
	const next = response?.ok ? await response.json() : undefined;
	isAsking = false;
	if (key !== shown || next === undefined) return;
	answer = next;
	draw(subject, said);
}

const skeleton = ({ function: name, node }) => [
	html("p", {}, html("a", { href: "#overview" }, "Overview"), " ›"),
	html("h2", {}, name ?? `Node ${node}`),
	html("ol", { id: "its-problems", "aria-label": "Problems" }),
	html("div", { id: "its-maps" }),
	html("div", { id: "its-charts" }),
	html("div", { id: "its-day" }),
	html("div", { id: "its-failures" }),
	html("h3", {}, "Calls"),
	html(
		"div",
		{ class: "bar" },
		html("p", { id: "its-nodes" }),
		html(
			"button",
			{ type: "button", id: "stop", class: "tool", hidden: "", onclick: () => stopAll(name) },
			"Stop all of these",
		),
		html("p", { id: "stopped", role: "status" }),
	),
	rowHead(),
	html("div", { id: "its-calls" }),
];

function draw(subject, { troubles: problems, failures, maps }) {
	const isIts = (one) =>
		subject.function === undefined ? one.node === subject.node : one.function === subject.function;
	keep(byId("its-problems"), problems.filter(isIts), keyOf, (one) => problemRow(one, true));
	const itsMaps = maps.filter((one) => one.function === subject.function || one.by === subject.node);
	drawMaps(byId("its-maps"), itsMaps);
	if (answer === undefined) return;
	const { history, nodes, tasks, ended } = answer;
	drawCharts(history);
	const its = failures.filter((one) => one.function === subject.function || one.nodes.includes(subject.node));
	update(byId("its-failures"), tableOfFailures(its, subject));
	const calls = [...tasks, ...ended].map((task) => withState(task));
	byId("stop").hidden = subject.function === undefined || tasks.length === 0;
	byId("its-nodes").textContent = calls.length === 0 ? nothing(subject) : whereTheyAre(nodes);
	keep(
		byId("its-calls"),
		calls,
		({ id }) => id,
		(task) =>
			taskRow(task, {
				tag: "a",
				href: linkTo({ ...subject, task: task.id }),
				...(subject.task === task.id && { "aria-current": "true" }),
			}),
	);
}

async function stopAll(name) {
	if (!confirm(`Stop all calls to ${name}? Their callers will get an error.`)) return;
	const { stopped, silent = [], denials = [], problem } = await send("/stop", { function: name });
	const others = silent.length > 0 && `These programs did not respond: ${silent.join(", ")}.`;
	const none =
		"No calls were stopped. Open the dashboard of a node that is linked to the programs that made the calls.";
	byId("stopped").textContent =
		problem ?? [stopped > 0 ? `${whole(stopped)} stopped.` : none, others, denials[0]].filter(Boolean).join(" ");
}

/** A node's metrics of the last day. */
const NODE_CHARTS = [
	{
		title: "Tasks",
		unit: "running on the node, and waiting for a thread",
		lines: ["running", "waiting"],
		colours: { waiting: "waiting" },
		write: whole,
	},
	{ title: "Memory", unit: "MiB used by its process, including its threads", lines: ["memory"], write: whole },
];
const dayCharts = CHARTS.map((chart) => ({ ...chart, lines: chart.lines.filter((line) => line !== "longest") }));

const functionPoint = ({ at: when, counts: [ended, failed, ran, waiting, open] }) => ({
	when: new Date(when),
	all: ended / 300,
	failed: failed / 300,
	waiting,
	running: Math.max(0, open - waiting),
	mean: ended > 0 ? ran / ended : 0,
});
const nodePoint = ({ at: when, node: [running, waiting, memory] }) => ({
	when: new Date(when),
	running,
	waiting,
	memory,
});

/** The day is drawn once: it has a point for each five minutes. */
async function drawDay({ function: name, node }) {
	const isNode = name === undefined;
	const path = isNode ? `/node-day?${new URLSearchParams({ node })}` : `/day?${new URLSearchParams({ id: name })}`;
	const response = await fetch(path).catch(() => undefined);
	const day = response?.ok ? await response.json() : [];
	if (name !== opened().function || node !== opened().node || day.length === 0) return;
	const points = day.map(isNode ? nodePoint : functionPoint);
	const charts = isNode ? NODE_CHARTS : dayCharts;
	const redraw = (point) => {
		const title = point === undefined ? "Last 24 hours" : `At ${timeOf(points, point)}`;
		const layout = { charts, points, kept: Math.max(2, points.length), at: point, wide: width(), high: 72 };
		update(byId("its-day"), html("h3", {}, title), chartsOf({ ...layout, onPoint: redraw }));
	};
	redraw();
}

/** What the charts have next to their titles. */
const width = () => Math.max(240, byId("its-charts").clientWidth - (innerWidth <= 760 ? 0 : 200));

const nothing = ({ function: name }) =>
	name === undefined
		? "No recent calls on this node. New ones appear here when they are placed on it."
		: "No recent calls to this function. New ones appear here when they are made.";

function whereTheyAre(nodes = {}) {
	const there = Object.entries(nodes).sort(([, one], [, other]) => other - one);
	return there.length === 0
		? ""
		: `In flight: ${there.map(([node, count]) => `${whole(count)} on ${node}`).join(", ")}.`;
}

function drawCharts(history) {
	if (history === undefined) return;
	const { step, ended, failed, waiting, running, ran, longest } = history;
	const now = Date.now();
	const last = ended.length - 1;
	// The last step is not over, so it is not drawn. Only what is in progress is taken from there.
	const points = ended.slice(0, last).map((count, index) => ({
		when: new Date(now - (last - index) * step),
		all: (count * 1000) / step,
		failed: (failed[index] * 1000) / step,
		waiting: waiting[index + 1 === last ? last : index],
		running: running[index + 1 === last ? last : index],
		mean: count > 0 ? ran[index] / count : 0,
		longest: longest[index],
	}));
	const onPoint = (point) => {
		at = point;
		drawCharts(history);
	};
	const minutes = Math.round((ended.length * step) / 60_000);
	update(
		byId("its-charts"),
		html("h3", {}, at === undefined ? `Last ${minutes} minutes` : `At ${timeOf(points, at)}`),
		chartsOf({ charts: CHARTS, points, kept: points.length, at, wide: width(), high: 72, onPoint }),
	);
}
