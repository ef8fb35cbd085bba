/** Shows what has failed: each distinct error once, with the time, the nodes and the versions that have it. */
import { html, nameOf, time, whole } from "/elements.mjs";
import { linkTo } from "/overview-address.mjs";

/** `charge (shop.ts:17)` for `charge (/srv/app/src/shop.ts:17:98)`. */
const shortPlace = (place) =>
	place.replace(/[^\s(]*[\\/]([^\\/]+?:\d+):\d+(?=\)?$)/, "$1").replace(/^<anonymous> \((.*)\)$/, "$1");

/** Each row leads to the last call that failed in this way. @param subject the function or node whose page is open */
export function tableOfFailures(failures, subject = {}) {
	if (failures.length === 0) return undefined;
	const heads = ["Error", "Function", "Location", "Count#", "First#", "Last#", "Nodes", "Versions"].map((text) => {
		const label = text.replace("#", "");
		return html("th", { scope: "col", class: label === text ? undefined : "num" }, label);
	});
	const cut = (text, ...children) => html("td", { class: "cut", title: text }, ...children);
	const list = (names) => cut(names.join(", "), names.join(", ") || "–");
	const ago = (milliseconds) => html("td", { class: "num soft" }, `${time(milliseconds)} ago`);
	return html(
		"table",
		{},
		html("caption", {}, "Failures"),
		html("thead", {}, html("tr", {}, heads)),
		html(
			"tbody",
			{},
			failures.map(({ function: name, error, place = "–", count, first, last, nodes, versions, task }) => {
				const next = subject.node === undefined ? { function: name, task } : { ...subject, task };
				return html(
					"tr",
					{},
					cut(error, html("a", { class: "threw", href: linkTo(next) }, error)),
					cut(name, nameOf(name)),
					cut(place, shortPlace(place)),
					html("td", { class: "num" }, whole(count)),
					ago(first),
					ago(last),
					list(nodes),
					list(versions),
				);
			}),
		),
	);
}
