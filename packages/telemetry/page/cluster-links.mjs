/**
 * Draws lines from the selected node to the nodes that it has a link to, and lists their names next to the map. A node
 * is selected while the pointer or the focus is on it.
 */
import { byId, drawing, show } from "/elements.mjs";

/** The most lines that people can still distinguish. The busiest nodes get them. */
const MAX_LINES = 12;
const MAX_NAMES = 50;

let nodes = [];
/** The name of the selected node. */
let from;
/** The instances of the nodes that it has a link to. Undefined until it has responded. */
let linked;

export const isPointedAt = (name) => name === from;

/** Without a name, no node is selected any more. */
export function pointAt(name) {
	if (name !== from) linked = undefined;
	from = name;
	drawLinks(nodes);
}

/** Must be called after the squares were drawn, with the current nodes. */
export function drawLinks(latest) {
	nodes = latest;
	draw();
	if (from !== undefined) void seek(from);
}

/** Asks the node for its links, because each node knows only its own. */
async function seek(name) {
	const response = await fetch(`/links?${new URLSearchParams({ node: name })}`).catch(() => undefined);
	const found = response?.ok ? await response.json() : undefined;
	if (name !== from) return;
	linked = found?.answer ?? [];
	draw();
}

function draw() {
	const map = byId("zones");
	const squares = new Map([...map.querySelectorAll("[data-node]")].map((element) => [element.dataset.node, element]));
	for (const [name, element] of squares) element.classList.toggle("at", name === from);
	const ends = nodes
		.filter(({ instance, state, name }) => name !== from && state !== "lost" && linked?.includes(instance))
		.sort((one, other) => other.running - one.running);
	byId("links").textContent = textOf(ends.map(({ name }) => name));
	const start = squares.get(from);
	const isDrawn = start !== undefined && ends.length > 0;
	map.classList.toggle("linked", isDrawn);
	const body = map.parentElement;
	const lines = byId("lines");
	lines.setAttribute("height", String(map.offsetTop + map.offsetHeight));
	const box = body.getBoundingClientRect();
	const centre = (element) => {
		const { left, top, width, height } = (element.querySelector(".cell") ?? element).getBoundingClientRect();
		return [left - box.left + body.scrollLeft + width / 2, top - box.top + body.scrollTop + height / 2];
	};
	show(lines, isDrawn && ends.slice(0, MAX_LINES).map(({ name }) => line(centre(start), centre(squares.get(name)))));
}

/** Draws a slightly curved line, so that lines along one row do not hide each other. */
function line([x, y], [toX, toY]) {
	const bend = [(x + toX) / 2 + (toY - y) / 8, (y + toY) / 2 - (toX - x) / 8];
	return drawing("path", { d: `M${x} ${y}Q${bend.join(" ")} ${toX} ${toY}` });
}

function textOf(names) {
	if (from === undefined) return "Hover over a node to see its links.";
	if (linked === undefined) return `Loading the links of ${from} …`;
	if (names.length === 0) return `${from} has no links.`;
	const more = names.length > MAX_NAMES ? ` and ${names.length - MAX_NAMES} more` : "";
	return `${from} has links to ${names.sort().slice(0, MAX_NAMES).join(", ")}${more}.`;
}
