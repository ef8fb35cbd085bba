/** Receives the state of the node and updates the page. Shows a notice when the node no longer responds. */
import { drawCluster, followNodes, noteReplaced } from "/cluster-page.mjs";
import { byId, clock, drawing, glyph, html, show, whole } from "/elements.mjs";
import { countFunctions, openFunctions } from "/functions-page.mjs";
import { closeJournal } from "/journal-panel.mjs";
import { drawList } from "/lists-page.mjs";
import { drawMesh } from "/mesh-page.mjs";
import { drawMetrics, pressInMetrics, redraw as redrawMetrics } from "/metrics-page.mjs";
import { countProblems, drawOverview, pressInOverview } from "/overview-page.mjs";
import { drawPlacement } from "/placement-page.mjs";
import { drawTasks, pressInTasks } from "/tasks-page.mjs";

/** After this many milliseconds without an event, the node counts as lost. */
const LINK_TIMEOUT_MS = 4000;
const PAGES = [
	"overview",
	"tasks",
	"cluster",
	"functions",
	"placement",
	"actors",
	"channels",
	"runs",
	"objects",
	"files",
	"mesh",
	"figures",
];
/** Pages that poll the nodes, while they are open. */
const ASKING = {
	overview: drawOverview,
	placement: drawPlacement,
	actors: () => drawList("actors"),
	channels: () => drawList("channels"),
	runs: () => drawList("runs"),
	objects: () => drawList("objects"),
	files: () => drawList("files"),
	mesh: drawMesh,
};

/** Pages other than the overview poll for problems only once per this many events. */
const EVENTS_PER_PROBLEM_POLL = 5;

const rates = [];
let beats = -1;
let last;
let lastReceivedAt = new Date();

const events = new EventSource("/events");
events.onmessage = ({ data }) => receive(JSON.parse(data));
setInterval(() => Date.now() - lastReceivedAt > LINK_TIMEOUT_MS && loseLink(), 1000);
events.onerror = () => loseLink();

function receive(snapshot) {
	lastReceivedAt = new Date();
	byId("notice").hidden = true;
	show(byId("link"), glyph("live"), "live");
	const [self] = snapshot.nodes;
	if (self !== undefined) {
		byId("self").textContent = self.name;
		document.title = `${self.name} · Skein`;
	}
	const nodes = followNodes(snapshot.nodes, snapshot.cluster);
	noteReplaced(snapshot.replaced);
	drawFacts(nodes);
	drawRate(snapshot);
	void drawTasks(snapshot);
	countFunctions(snapshot);
	drawMetrics(snapshot);
	drawCluster(nodes, runsOf(snapshot.tasks), snapshot.cluster.apart);
	const open = openedPage();
	void ASKING[open]?.();
	beats += 1;
	if (open !== "overview" && beats % EVENTS_PER_PROBLEM_POLL === 0) void countProblems();
	last = snapshot;
}

function loseLink() {
	const isOver = events.readyState === EventSource.CLOSED;
	const more = isOver ? " If it has restarted, open the new URL that it printed." : " Retrying.";
	const text = `The node has not responded since ${clock(lastReceivedAt)}. This page shows its last known state.${more}`;
	if (byId("notice").textContent !== text) byId("notice").textContent = text;
	byId("notice").hidden = false;
	show(byId("link"), html("span", { class: "lost" }, glyph("lost")), "lost");
}

function drawFacts(nodes) {
	const live = nodes.filter(({ state }) => state !== "lost").length;
	show(
		byId("count"),
		live === nodes.length ? whole(live) : `${live}/${nodes.length}`,
		html("span", { class: "soft" }, nodes.length === 1 ? "node" : "nodes"),
	);
}

/**
 * Draws the number of calls per second. For a program these are its own calls with an outcome. For a node that makes no
 * calls, they are the calls of others that ended there.
 */
function drawRate(snapshot) {
	const key = snapshot.finished > 0 ? "finished" : "completed";
	if (last === undefined || snapshot.at <= last.at) return;
	rates.push(Math.max(0, ((snapshot[key] - last[key]) / (snapshot.at - last.at)) * 1000));
	if (rates.length > 60) rates.shift();
	const max = Math.max(1, ...rates);
	const points = rates.map(
		(rate, at) => `${(72 - ((rates.length - 1 - at) / 59) * 72).toFixed(1)} ${(19 - (rate / max) * 18).toFixed(1)}`,
	);
	show(
		byId("rate"),
		drawing(
			"svg",
			{ class: "spark", viewBox: "0 0 72 20", "aria-hidden": "true" },
			drawing("path", { d: `M${points.join("L")}` }),
		),
		whole(rates.at(-1)),
		html("span", { class: "soft" }, "calls/s"),
	);
}

/** Counts the running calls of each function on each node. */
function runsOf(tasks) {
	const runs = new Map();
	for (const { node, function: name, status } of tasks) {
		if (status !== "running") continue;
		if (!runs.has(node)) runs.set(node, new Map());
		runs.get(node).set(name, (runs.get(node).get(name) ?? 0) + 1);
	}
	return runs;
}

/** The query after "?" in the URL says what is open on the page. */
function openedPage() {
	const [page] = location.hash.slice(1).split("?", 1);
	return PAGES.includes(page) ? page : "overview";
}

function openPage() {
	const open = openedPage();
	for (const page of PAGES) {
		byId(page).hidden = page !== open;
		const link = document.querySelector(`nav [href="#${page}"]`);
		if (page === open) link.setAttribute("aria-current", "page");
		else link.removeAttribute("aria-current");
	}
	document.querySelector("nav [aria-current]").scrollIntoView({ inline: "nearest", block: "nearest" });
	if (open === "functions") void openFunctions();
	if (open === "figures") redrawMetrics();
	void ASKING[open]?.();
}

function setTheme(theme) {
	if (theme) document.documentElement.dataset.theme = theme;
}

byId("theme").addEventListener("click", () => {
	const isDark = document.documentElement.dataset.theme
		? document.documentElement.dataset.theme === "dark"
		: matchMedia("(prefers-color-scheme: dark)").matches;
	localStorage.setItem("theme", isDark ? "light" : "dark");
	setTheme(localStorage.getItem("theme"));
});
addEventListener("hashchange", openPage);
addEventListener("keydown", (event) => {
	if (event.ctrlKey || event.metaKey || event.altKey) return;
	if (/^(INPUT|TEXTAREA|SELECT)$/.test(event.target.tagName)) {
		if (event.key === "Escape") event.target.blur();
	} else if (/^\d$/.test(event.key)) location.hash = PAGES[(Number(event.key) + 9) % 10];
	else if (!byId("overview").hidden) pressInOverview(event);
	else if (!byId("tasks").hidden) pressInTasks(event);
	else if (!byId("runs").hidden && event.key === "Escape") closeJournal();
	else if (!byId("figures").hidden) pressInMetrics(event);
});
setTheme(localStorage.getItem("theme"));
openPage();
