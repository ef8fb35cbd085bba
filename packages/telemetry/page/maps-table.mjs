/** Shows each map of the cluster as one row with its progress. */
import { glyph, html, keep, number, plural, time, whole, words } from "/elements.mjs";
import { linkTo } from "/overview-address.mjs";
import { progressOf } from "/task-row.mjs";

const GLYPHS = { running: "running", done: "ok", failed: "threw", aborted: "cancelled" };

/** `parent` stays empty while there are no maps. */
export function drawMaps(parent, maps) {
	if (maps.length === 0) {
		parent.replaceChildren();
		return;
	}
	if (parent.firstChild === null) parent.append(emptyTable());
	keep(parent.firstChild.tBodies[0], maps, ({ id }) => id, mapRow);
}

function emptyTable() {
	const heads = [
		["Function", "Started by", "State", "Progress"].map((label) => html("th", { scope: "col" }, label)),
		["Items", "Failed", "Items/s", "Elapsed", "Left"].map((label) => html("th", { scope: "col", class: "num" }, label)),
	];
	const head = html("thead", {}, html("tr", {}, heads));
	return html("table", { class: "maps" }, html("caption", {}, "Maps"), head, html("tbody"));
}

function mapRow({ function: name, by, inTask, state, total, done, failed, rate, elapsed, remaining, detail }) {
	// A stage of a dataset has no function to link to.
	const title = detail ? `${name}: ${detail}` : name;
	const shape = GLYPHS[state];
	return html(
		"tr",
		{},
		html(
			"td",
			{ class: "cut", title },
			detail === undefined ? html("a", { href: linkTo({ function: name }) }, name) : title,
		),
		words(inTask ? `a task on ${by}` : by),
		html("td", {}, html("span", { class: "state" }, html("span", { class: `state ${shape}` }, glyph(shape)), state)),
		html(
			"td",
			{ class: "cut" },
			total === undefined ? plural(done, "item") : progressOf(done >= total ? 1 : done / total),
		),
		number(`${whole(done)} of ${total === undefined ? "?" : whole(total)}`),
		number(whole(failed), failed > 0 ? "threw" : "soft"),
		number(rate > 0 && rate < 10 ? rate.toPrecision(2) : whole(rate)),
		number(time(elapsed)),
		number(remaining === undefined ? "–" : time(remaining)),
	);
}
