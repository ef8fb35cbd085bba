/**
 * Shows on which nodes a call would fit that asks for what is written in the fields, and why it would not fit on the
 * others. `node-panel.mjs` changes the labels and taints of the selected node.
 */
import { byId, html, keep, show } from "/elements.mjs";
import { followNode, openNode } from "/node-panel.mjs";

/** The maximum number of rows in the table. */
const MAX_ROWS = 500;
/** The fields by their names in the query. */
const FIELDS = [
	["function", "Function", "any"],
	["cpu", "CPU", "1"],
	["memory", "Memory", "512Mi"],
	["gpu", "GPUs", "0"],
	["label", "Labels", "zone=eu-1"],
	["tolerate", "Tolerations", "gpu"],
];

let nodes = [];
let chosen;

export async function drawPlacement() {
	const asked = query();
	const response = await fetch(`/placement?${asked}`).catch(() => undefined);
	// Further typing sends a new request.
	if (response === undefined || asked !== query()) return;
	const body = response.ok ? await response.json() : { summary: await response.text() };
	const isWrong = body.nodes === undefined;
	byId("fitting").className = isWrong ? "threw" : "";
	show(byId("fitting"), body.summary, body.remedy && html("span", { class: "soft" }, ` ${body.remedy}`));
	if (!isWrong) nodes = body.nodes;
	redraw();
}

const query = () =>
	new URLSearchParams(
		FIELDS.map(([name]) => [name, byId("asks").elements[name].value]).filter(([, value]) => value),
	).toString();

function redraw() {
	const best = Math.max(1, ...nodes.map(({ score = 0 }) => score));
	keep(
		byId("places"),
		nodes.slice(0, MAX_ROWS),
		({ name }) => name,
		(node) => row(node, best),
	);
	const node = nodes.find(({ name }) => name === chosen);
	if (node !== undefined) followNode(node);
}

function row({ name, score, reasons, labels, taints }, best) {
	const words = (list) => html("td", { class: "cut soft", title: list.join("\n") }, list.join(", ") || "–");
	const why = reasons.join("; ");
	const press = () => choose(name === chosen ? undefined : name);
	return html(
		"tr",
		{ "aria-selected": String(name === chosen) },
		html("td", { class: "cut", title: name }, html("button", { type: "button", onclick: press }, name)),
		score === undefined
			? html("td", { class: "cut waiting", title: why }, why)
			: html(
					"td",
					{},
					html(
						"span",
						{ class: "done" },
						html("span", { class: "meter", "--share": `${(score / best) * 100}%` }),
						score.toFixed(1),
					),
				),
		words(labels),
		words(taints),
	);
}

function choose(name) {
	chosen = name;
	openNode(
		nodes.find((node) => node.name === name),
		{ onClose: () => choose(undefined), onChange: drawPlacement },
	);
	redraw();
}

show(
	byId("asks"),
	FIELDS.map(([name, title, placeholder]) =>
		html("label", {}, title, html("input", { name, placeholder, class: "field", spellcheck: "false" })),
	),
);
byId("asks").addEventListener("input", () => void drawPlacement());
byId("asks").addEventListener("submit", (event) => event.preventDefault());
