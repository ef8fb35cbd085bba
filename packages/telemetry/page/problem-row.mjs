/** Draws a sentence about a problem or a change. It links to the function or the node that it is about. */
import { glyph, html } from "/elements.mjs";
import { linkTo } from "/overview-address.mjs";

const GLYPHS = {
	lost: "lost",
	silent: "busy",
	refused: "lost",
	apart: "degraded",
	outage: "degraded",
	waiting: "waiting",
	failing: "threw",
	draining: "draining",
	updating: "running",
	left: "cancelled",
};

export const keyOf = ({ kind, function: name, node, text }) => (kind === "outage" ? text : `${kind} ${name} ${node}`);

export function problemRow({ kind, text, remedy, function: name, node, task }, isOpen = false) {
	const state = GLYPHS[kind];
	const words = [
		html("span", { class: `state ${state}` }, glyph(state)),
		html(
			"span",
			{},
			withStrong(text, name ?? node),
			remedy && html("span", { class: "soft" }, ` Suggestion: ${remedy}.`),
		),
	];
	const subject = name === undefined ? node && { node } : { function: name };
	// On the page of its function, the sentence leads on to a call.
	const next = isOpen ? task && { ...subject, task } : subject;
	return html(
		"li",
		{},
		next ? html("a", { href: linkTo(next), class: "problem" }, words) : html("p", { class: "problem" }, words),
	);
}

function withStrong(text, name) {
	const at = name === undefined ? -1 : text.search(new RegExp(`(?<!\\w)${name.replace(/\W/g, "\\$&")}(?!\\w)`));
	return at < 0 ? text : [text.slice(0, at), html("strong", {}, name), text.slice(at + name.length)];
}
