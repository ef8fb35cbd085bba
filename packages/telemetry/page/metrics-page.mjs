/** Draws charts of the node's metrics of the last minutes. All charts share one time axis and one cursor. */
import { chartsOf, timeOf } from "/charts.mjs";
import { byId, html, show, whole } from "/elements.mjs";

/** The number of seconds that the charts show. */
const WINDOW_SECONDS = 180;

const one = (value) => (value < 10 ? value.toFixed(1) : whole(value));
const CHARTS = [
	{ title: "Throughput", unit: "calls finished per second", lines: ["rate"], write: whole },
	{ title: "Latency", unit: "ms from when a node accepts a call to its outcome", lines: ["p99", "p50"], write: one },
	{ title: "Queue", unit: "calls waiting for a node or a thread", lines: ["queue"], write: whole },
	{ title: "Memory", unit: "MiB used by this program, including its threads", lines: ["memory"], write: whole },
	{ title: "Event-loop delay", unit: "ms, maximum per second", lines: ["delay"], write: one },
];

// The arrow keys move the cursor, and scroll the page on a phone.
byId("figures").tabIndex = 0;

const points = [];
let last;
let at;

export function drawMetrics(latest) {
	if (last !== undefined && latest.at > last.at) {
		points.push({ ...measure(last, latest), when: new Date() });
		if (points.length > WINDOW_SECONDS) points.shift();
	}
	last = latest;
	if (!byId("figures").hidden) redraw();
}

function measure(before, now) {
	const sum = ({ outcomes }) => outcomes.ok + outcomes.threw + outcomes.cancelled + outcomes.lost;
	const counts = now.ran.counts.map((count, index) => count - before.ran.counts[index]);
	return {
		rate: Math.max(0, ((sum(now) - sum(before)) * 1000) / (now.at - before.at)),
		p50: quantile(now.ran.upTo, counts, 0.5),
		p99: quantile(now.ran.upTo, counts, 0.99),
		queue: now.pending + now.queued,
		delay: now.delay * 1000,
		memory: now.memory / 2 ** 20,
	};
}

/**
 * Returns milliseconds. They are only as exact as the buckets of the histogram, and each bucket is twice as wide as the
 * one before it.
 */
function quantile(upTo, counts, share) {
	let left = counts.reduce((all, count) => all + count, 0) * share;
	if (left === 0) return 0;
	for (const [index, count] of counts.entries()) {
		if (left <= count) {
			const from = upTo[index - 1] ?? 0;
			return (from + (upTo[index] - from) * (left / count)) * 1000;
		}
		left -= count;
	}
	return upTo.at(-1) * 1000;
}

export function redraw() {
	const box = byId("figures").getBoundingClientRect();
	const isNarrow = innerWidth <= 760;
	const wide = Math.max(240, box.width - (isNarrow ? 24 : 232));
	const high = isNarrow ? 96 : Math.max(80, (box.height - 80) / CHARTS.length - 32);
	const onPoint = (point) => {
		at = point;
		redraw();
	};
	show(
		byId("figures"),
		html("h2", { class: "small" }, timeOf(points, at) ?? "Collecting the first sample."),
		chartsOf({ charts: CHARTS, points, kept: WINDOW_SECONDS, at, wide, high, onPoint }),
	);
}

/** The arrow keys move the cursor along the time axis. */
export function pressInMetrics(event) {
	const step = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
	if (event.key === "Escape") at = undefined;
	else if (step !== undefined && points.length > 0)
		at = Math.min(points.length - 1, Math.max(0, (at ?? points.length - 1) + step));
	else return;
	event.preventDefault();
	redraw();
}
