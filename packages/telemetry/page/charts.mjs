/** Draws charts below each other, with one time axis and one cursor for all. */
import { clock, drawing, html } from "/elements.mjs";

const LEFT = 48;

/**
 * @param points the numbers of each moment, the newest last, with `when`
 * @param kept how many points the time axis has room for
 * @param at the marked point. Undefined: the last one
 * @param onPoint called with the point under the pointer, and with undefined when it leaves
 */
export function chartsOf({ charts, points, kept, at, wide, high, onPoint }) {
	const x = (index) => LEFT + ((index + kept - points.length) / (kept - 1)) * (wide - LEFT - 8);
	const point = (event) => {
		const share = (event.offsetX - LEFT) / (wide - LEFT - 8);
		onPoint(Math.min(points.length - 1, Math.max(0, Math.round(share * (kept - 1)) - kept + points.length)));
	};
	const marked = points[at ?? points.length - 1];
	return charts.map((chart) => {
		const max = Math.max(1, ...points.flatMap((each) => chart.lines.map((line) => each[line])));
		const y = (value) => high - 4 - (value / max) * (high - 16);
		const path = (line) => points.map((each, index) => `${x(index).toFixed(1)} ${y(each[line]).toFixed(1)}`).join("L");
		const kind = (line, index) => chart.colours?.[line] ?? (index > 0 ? "second" : "");
		const summary = chart.lines.map((line) => `${line} ${marked ? chart.write(marked[line]) : "–"}`).join(", ");
		return html(
			"section",
			{ class: "chart" },
			html(
				"div",
				{},
				html("h3", {}, chart.title),
				chart.lines.map((line, index) =>
					html(
						"b",
						{ class: kind(line, index) },
						marked ? chart.write(marked[line]) : "–",
						chart.lines.length > 1 && html("span", {}, line),
					),
				),
				html("p", { class: "soft" }, chart.unit),
			),
			drawing(
				"svg",
				{
					width: `${wide}px`,
					height: String(high),
					onpointermove: point,
					onpointerleave: () => onPoint(undefined),
					role: "img",
					"aria-label": `${chart.title}: ${summary}`,
				},
				[0, max].map((mark) => [
					drawing("line", { x1: String(LEFT), x2: String(wide), y1: String(y(mark)), y2: String(y(mark)) }),
					drawing("text", { x: String(LEFT - 8), y: String(y(mark) + 4), "text-anchor": "end" }, chart.write(mark)),
				]),
				points.length > 1 &&
					chart.lines.map((line, index) => drawing("path", { class: kind(line, index), d: `M${path(line)}` })),
				at !== undefined &&
					drawing("line", { class: "cross", x1: String(x(at)), x2: String(x(at)), y1: "0", y2: String(high) }),
			),
		);
	});
}

/** The time of the marked point. */
export const timeOf = (points, at) => {
	const marked = points[at ?? points.length - 1];
	return marked && clock(marked.when);
};
