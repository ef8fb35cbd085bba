/** Shows the labels and taints of the selected node, and changes them. */
import { byId, html, keep, send, show } from "/elements.mjs";

const CORDON = "skein/unschedulable:NoSchedule";
const KINDS = [
	{ kind: "label", title: "Labels", example: "zone=eu-1", keyOf: (word) => word.slice(0, word.indexOf("=")) },
	{ kind: "taint", title: "Taints", example: "gpu=yes:NoSchedule", keyOf: (word) => word },
];

let node;
let onChange;

/** Opens the panel for a node, or closes it if `next` is undefined. */
export function openNode(next, { onClose, onChange: told }) {
	node = next;
	onChange = told;
	byId("node").hidden = next === undefined;
	if (next === undefined) return;
	const close = html("button", { type: "button", class: "tool close", onclick: onClose }, "Close");
	show(
		byId("node"),
		close,
		html("h2", {}, next.name),
		html("p", { id: "refused", class: "threw", role: "alert" }),
		KINDS.map(({ kind, title, example }) => [
			html("h3", {}, title),
			html("ul", { id: `${kind}s`, class: "words" }),
			html(
				"form",
				{ class: "bar", onsubmit: (event) => add(event, kind) },
				html("input", { class: "field", "aria-label": `New ${kind}`, placeholder: example, spellcheck: "false" }),
				html("button", { class: "tool" }, "Add"),
			),
		]),
		html("button", { id: "cordon", type: "button", class: "call", onclick: cordon }),
	);
	followNode(next);
}

/** Updates the lists, and leaves what is being written. */
export function followNode(next) {
	node = next;
	for (const { kind, keyOf } of KINDS) {
		keep(byId(`${kind}s`), node[`${kind}s`], String, (word) =>
			html(
				"li",
				{},
				html("span", {}, word),
				html(
					"button",
					{
						type: "button",
						class: "tool",
						"aria-label": `Remove ${word}`,
						onclick: () => change(kind, `${keyOf(word)}-`),
					},
					"×",
				),
			),
		);
	}
	byId("cordon").textContent = isCordoned() ? "Uncordon" : "Cordon";
}

const isCordoned = () => node.taints.includes(CORDON);
const cordon = () => change("taint", isCordoned() ? `${CORDON}-` : CORDON);

async function add(event, kind) {
	event.preventDefault();
	const [input] = event.target.elements;
	if (input.value.trim() !== "" && (await change(kind, input.value.trim()))) input.value = "";
}

/** Returns whether the node has done it. */
async function change(kind, word) {
	const { problem } = await send("/node", { node: node.name, [kind]: word });
	byId("refused").textContent = problem ?? "";
	await onChange();
	return problem === undefined;
}
