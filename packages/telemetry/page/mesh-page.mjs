/**
 * Shows how the pieces of jobs spread from neighbour to neighbour: how many each node has, with how much energy, and
 * which nodes gave some to others since the last update. A form starts a job.
 */
import { byId, drawing, html, keep, send, show, whole } from "/elements.mjs";

/** With more nodes than this, only the table shows them. */
const MAX_DRAWN_NODES = 60;
const MAX_ROWS = 500;
const [CENTRE, RADIUS, SIDE] = [[360, 160], [270, 128], 22];

/** How many pieces each node has given to each neighbour, by `from` and `to`. */
let given = new Map();
let isAsked = false;

export async function drawMesh() {
	if (isAsked) return;
	isAsked = true;
	const response = await fetch("/mesh").catch(() => undefined);
	isAsked = false;
	if (!response?.ok) return;
	const { answers } = await response.json();
	const nodes = answers
		.map(({ node, answer }) => ({ name: node, ...answer }))
		.sort((one, other) => one.name.localeCompare(other.name, "en", { numeric: true }));
	const total = (key) => nodes.reduce((sum, node) => sum + node[key], 0);
	byId("spread").textContent =
		total("level") + total("done") === 0
			? "No job has run yet. Start one here, or with diffuse() from skein/mesh, to see how its pieces spread."
			: `${whole(total("level"))} job pieces are pending. ${whole(total("done"))} are done, and nodes voted on ${whole(total("voted"))} of them.`;
	drawFlow(nodes, movesOf(nodes));
	const max = Math.max(1, ...nodes.map(({ level }) => level));
	keep(
		byId("levels"),
		nodes.slice(0, MAX_ROWS),
		({ name }) => name,
		(node) => row(node, max),
	);
}

/** Returns the moves since the last update. A node that was started again counts from 0. */
function movesOf(nodes) {
	const next = new Map(
		nodes.flatMap(({ name, given: list }) => list.map(([to, pieces]) => [JSON.stringify([name, to]), pieces])),
	);
	const moves = [...next].map(([pair, pieces]) => {
		const [from, to] = JSON.parse(pair);
		return { from, to, pieces: Math.max(0, pieces - (given.get(pair) ?? 0)) };
	});
	given = next;
	return moves;
}

function drawFlow(nodes, moves) {
	const flow = byId("flow");
	flow.toggleAttribute("hidden", nodes.length > MAX_DRAWN_NODES);
	if (nodes.length > MAX_DRAWN_NODES) return;
	const places = new Map(
		nodes.map(({ name }, at) => {
			const angle = (at / nodes.length) * 2 * Math.PI - Math.PI / 2;
			return [name, [CENTRE[0] + RADIUS[0] * Math.cos(angle), CENTRE[1] + RADIUS[1] * Math.sin(angle)]];
		}),
	);
	const max = Math.max(1, ...nodes.map(({ level }) => level));
	const lines = moves
		.filter(({ from, to }) => places.has(from) && places.has(to))
		// Those that move something are drawn above the others.
		.sort((one, other) => one.pieces - other.pieces)
		.map(({ from, to, pieces }) => {
			const ends = [places.get(from), places.get(to)].map((point) => point.join(" "));
			const width = pieces > 0 ? Math.min(8, 1.5 + Math.log2(pieces)) : 1;
			return drawing("path", { class: pieces > 0 ? "now" : "", "stroke-width": width, d: `M${ends.join("L")}` });
		});
	show(
		flow,
		lines,
		nodes.map((node) => square(node, places.get(node.name), max)),
	);
}

/** A square is filled according to the node's work, as on the page "cluster" according to its load. */
function square({ name, level, energy }, [x, y], max) {
	const filled = (level / max) * SIDE;
	const [left, top] = [x - SIDE / 2, y - SIDE / 2];
	const text = level > 0 ? `${name}: ${whole(level)}, energy ${whole(energy)}` : name;
	return [
		drawing("rect", { x: left, y: top, width: SIDE, height: SIDE }),
		drawing("rect", { class: "filled", x: left, y: top + SIDE - filled, width: SIDE, height: filled }),
		drawing(
			"text",
			{ x, y: y + SIDE / 2 + 14, "text-anchor": "middle" },
			text.length > 40 ? `${text.slice(0, 39)}…` : text,
		),
	];
}

function row({ name, level, energy, done, voted, given: list }, max) {
	const takers = list.map(([to, pieces]) => `${to} ${whole(pieces)}`).join(", ");
	const number = (value) => html("td", { class: `num${value > 0 ? "" : " soft"}` }, whole(value));
	return html(
		"tr",
		{},
		html("td", { class: "cut", title: name }, name),
		html(
			"td",
			{},
			html(
				"span",
				{ class: "done" },
				html("span", { class: "meter", "--share": `${(level / max) * 100}%` }),
				whole(level),
			),
		),
		number(energy),
		number(done),
		number(voted),
		html("td", { class: "cut soft", title: takers }, takers || "–"),
	);
}

async function start(event) {
	event.preventDefault();
	const [path, energy, replicas, button] = event.target.elements;
	button.disabled = true;
	show(byId("counted"), html("p", { class: "soft" }, "The job is running …"));
	const response = await send("/job", { path: path.value, energy: energy.value, replicas: replicas.value });
	button.disabled = false;
	if (response.problem !== undefined) {
		show(byId("counted"), html("p", { class: "threw" }, response.problem));
		return;
	}
	const rows = response.words.map(([word, count]) => [
		html("span", { class: "cut" }, word),
		html("span", { class: "meter", "--share": `${(count / response.words[0][1]) * 100}%` }),
		html("span", { class: "num" }, whole(count)),
	]);
	show(
		byId("counted"),
		html("p", {}, `${whole(response.count)} distinct words`),
		html("div", { class: "pairs" }, rows),
	);
}

const field = (title, attributes) => html("label", {}, title, html("input", { class: "field", ...attributes }));
show(
	byId("job"),
	html("h2", {}, "Count words"),
	html("p", { class: "soft" }, "The program reads the files, and the nodes count the words in them."),
	html(
		"form",
		{ onsubmit: start },
		field("File or directory", { required: "", placeholder: "./docs", spellcheck: "false" }),
		field("Energy", { type: "number", min: "0", value: "8", required: "" }),
		field("Replicas that compute and vote on each piece", {
			type: "number",
			min: "1",
			max: "5",
			value: "1",
			required: "",
		}),
		html("button", { class: "call" }, "Start the job"),
	),
	html("div", { id: "counted", "aria-live": "polite" }),
);
