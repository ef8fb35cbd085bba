/**
 * Draws the nodes, each as a square that is filled according to its load, and lists what has happened to them since the
 * page was opened.
 */
import { drawLinks, isPointedAt, pointAt } from "/cluster-links.mjs";
import { byId, clock, glyph, html, keep, nameOf, show, whole } from "/elements.mjs";

/** With more nodes than this, a node is only a square, and its details appear next to the map. */
const MAX_DETAILED_NODES = 40;
const GIB = 2 ** 30;

let known = new Map();
let lately = [];
/** The time of the last replaced actor that was noted. */
let noted = "";
let pointed;
const sections = new Map();

const zoneOf = ({ labels }) => labels.zone ?? labels["topology.kubernetes.io/zone"] ?? "";
const stateOf = ({ busy, draining }) => (busy ? "busy" : draining ? "draining" : "ready");
const percent = (part, all) => `${all > 0 ? Math.min(100, Math.round((part / all) * 100)) : 0}%`;

/** A lost node of which this page knows only the name. */
const UNKNOWN = { threads: 0, labels: {}, taints: [], capacity: {}, free: {} };

/** Returns the nodes with their states, including those that were lost, as the node's table of the cluster has them. */
export function followNodes(nodes, cluster) {
	const now = new Date();
	const next = new Map(nodes.map((node) => [node.name, { ...node, state: stateOf(node) }]));
	const note = (name, what) => known.size > 0 && lately.unshift({ at: clock(now), name, what });
	for (const { name, state, ago } of cluster.nodes) {
		if (state !== "lost" || next.has(name)) continue;
		next.set(name, { ...UNKNOWN, ...known.get(name), name, state, since: clock(new Date(now - ago)), running: 0 });
	}
	for (const { name, state } of next.values()) {
		const before = known.get(name)?.state;
		if (before === state) continue;
		if (before === undefined && state !== "lost") note(name, "joined");
		else if (before === "lost") note(name, "rejoined");
		else note(name, { busy: "is not responding", draining: "is draining", ready: "is ready", lost: "was lost" }[state]);
	}
	for (const [name, { state }] of known) if (!next.has(name) && state !== "lost") note(name, "left");
	lately = lately.slice(0, 30);
	known = next;
	return [...known.values()].sort((one, other) => one.name.localeCompare(other.name, "en", { numeric: true }));
}

/** Notes the actors that restarted, also those from before the page was opened. */
export function noteReplaced(replaced = []) {
	for (const { time, node, reason } of replaced.filter((one) => one.time > noted)) {
		lately.unshift({ at: clock(new Date(time)), name: node, what: `replaced an actor: ${reason}` });
	}
	noted = replaced.at(-1)?.time ?? noted;
}

export function drawCluster(nodes, runs, apart) {
	const live = nodes.filter(({ state }) => state !== "lost");
	const total = (key) => live.reduce((sum, node) => sum + node[key], 0);
	const zones = Map.groupBy ? Map.groupBy(nodes, zoneOf) : groupBy(nodes, zoneOf);
	const isDense = nodes.length > MAX_DETAILED_NODES;
	byId("load").textContent =
		`${whole(total("running"))} calls on ${whole(total("threads"))} threads of ${whole(live.length)} nodes` +
		(apart === undefined ? "" : `. ${apart}`);
	byId("zones").className = isDense ? "many" : "";
	const isOnly = zones.size === 1 && zones.has("");
	keep(byId("zones"), [...zones.keys()].sort(), String, (zone) =>
		sectionOf(zone, {
			list: zones.get(zone),
			isOnly,
			draw: (node) => (isDense ? square(node, runs) : tile(node, runs, true)),
		}),
	);
	drawLinks(nodes);
	const one = isDense ? nodes.find(({ name }) => name === pointed) : undefined;
	show(byId("pointed"), one && tile(one, runs));
	const entries = lately.map(({ at, name, what }) =>
		html("li", {}, html("span", { class: "soft" }, at), html("span", {}, `${name} ${what}`)),
	);
	show(
		byId("lately"),
		entries.length > 0 ? entries : html("li", { class: "soft none" }, "No events since this page was opened."),
	);
}

/** Returns the same element for a zone as long as the page is open, so that the focus inside it is not lost. */
function sectionOf(zone, { list, isOnly, draw }) {
	const section = sections.get(zone) ?? html("section", {}, html("div"), html("div", { class: "nodes" }));
	sections.set(zone, section);
	section.className = isOnly ? "zone only" : "zone";
	const [label, nodes] = section.children;
	label.hidden = isOnly;
	const count = `${list.length} ${list.length === 1 ? "node" : "nodes"}`;
	show(label, html("strong", {}, zone || "no zone"), html("p", { class: "soft" }, count));
	keep(nodes, list, ({ name }) => name, draw);
	return section;
}

/** For browsers without `Map.groupBy`. */
function groupBy(items, keyOf) {
	const groups = new Map();
	for (const item of items) groups.set(keyOf(item), [...(groups.get(keyOf(item)) ?? []), item]);
	return groups;
}

const cell = (node, tag = "span", more = {}) =>
	html(
		tag,
		{
			class: `cell ${node.state}${node.capacity.gpu > 0 ? " gpu" : ""}${tag === "button" && isPointedAt(node.name) ? " at" : ""}`,
			"--share": percent(node.running, node.threads),
			...more,
		},
		node.state === "lost" && glyph("lost"),
	);

function square(node, runs) {
	const point = () => {
		pointed = node.name;
		show(byId("pointed"), tile(node, runs));
		pointAt(node.name);
	};
	return cell(node, "button", {
		type: "button",
		"aria-label": `${node.name}, ${node.state}`,
		"data-node": node.name,
		onmouseenter: point,
		onfocus: point,
	});
}

/** With `showsLinks`, the node's links are shown while the pointer or the focus is on it. */
function tile(node, runs, showsLinks = false) {
	const { name, state, threads, running, capacity, free, taints } = node;
	const calls = [...(runs.get(name) ?? [])].map(([fn, count]) => `${nameOf(fn)} ${count}`).join(", ");
	const line = (label, ...rest) => [html("span", { class: "soft" }, label), ...rest];
	const words = (label, text) => line(label, html("span", { class: "rest cut", title: text }, text));
	const gpus = node.gpuFree ?? [];
	const point = () => pointAt(name);
	const leave = () => pointAt(undefined);
	const pointing = {
		onmouseenter: point,
		onfocus: point,
		onmouseleave: leave,
		onblur: leave,
		tabindex: "0",
		"data-node": name,
	};
	return html(
		"article",
		{ class: `node${showsLinks && isPointedAt(name) ? " at" : ""}`, ...(showsLinks ? pointing : {}) },
		html(
			"header",
			{},
			cell(node),
			html("strong", { title: name }, name),
			state !== "ready" && html("span", { class: state }, state),
		),
		state === "lost"
			? html("p", {}, `No link to it since ${node.since}.`)
			: html(
					"div",
					{ class: "pairs" },
					threads === 0
						? words("threads", "none (caller only)")
						: line(
								"threads",
								html(
									"span",
									{ class: "pips" },
									Array.from({ length: Math.min(threads, 32) }, (_, at) =>
										html("i", { "--share": at < running ? "100%" : "0%" }),
									),
								),
								html(
									"span",
									{ class: "num", title: `on ${threads} threads` },
									`${whole(running)} ${running === 1 ? "call" : "calls"}`,
								),
							),
					capacity.memory > 0 &&
						line(
							"memory",
							html("span", { class: "meter", "--share": percent(capacity.memory - free.memory, capacity.memory) }),
							html(
								"span",
								{ class: "num", title: "reserved by calls" },
								`${Math.round((capacity.memory - free.memory) / GIB)}/${Math.round(capacity.memory / GIB)} GiB`,
							),
						),
					capacity.gpu > 0 &&
						line(
							"GPUs",
							html(
								"span",
								{ class: "pips" },
								gpus.map((left) => html("i", { "--share": percent(1 - left, 1) })),
							),
							html("span", { class: "num" }, `${capacity.gpu} × ${node.gpus?.[0]?.model ?? "GPU"}`),
						),
					taints.map(({ key, value, effect }) => words("taint", `${key}${value ? `=${value}` : ""}:${effect}`)),
					calls !== "" && words("runs", calls),
				),
	);
}
