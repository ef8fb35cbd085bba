/** Writes the report as a block of Markdown: the machine, one table, and what was not measured. */
import { formatFigure, formatRatio, formatSpread, titleOf } from "./format-figure.js";
import { isPinned } from "./pinned.js";
import type { Report, Row } from "./report.js";

/** A row of which a table may show only some peers. Whether it is noisy still depends on all of them. */
export interface ShownRow extends Row {
	readonly shown?: Row["against"];
}

type Table = Pick<Report, "failures" | "skipped"> & { readonly rows: readonly ShownRow[] };

export function toMarkdown(report: Report): string {
	const legend =
		"Ratio: Skein's figure divided by the peer's: the median (min–max) of the rounds. For throughput more is better, for µs less is better." +
		(report.rows.some(isNoisy) ? " † More than a third of the turns of this row stayed noisy: take it as a hint." : "");
	const missing = ["Not measured:", "", ...report.notMeasured.map((line) => `- ${line}`)];
	return `${[describeRun(report), "", tableOf(report), "", legend, "", ...missing].join("\n")}\n`;
}

export function describeRun(report: Report): string {
	const { machine, settings, peers } = report;
	const noisy = report.rows.reduce((sum, row) => sum + row.noisy, 0);
	const repeated = report.rows.reduce((sum, row) => sum + row.repeated, 0);
	const pinned = report.rows.every((row) => !isPinned(row.measure) || row.pinned);
	return [
		`Measured ${report.date.slice(0, 10)} on ${machine.cores} × ${machine.cpu}, ${(machine.memory / 2 ** 30).toFixed(0)} GiB, ` +
			`${machine.system}, Node ${machine.node}; ${Object.entries(peers)
				.map(([name, version]) => `${name} ${version}`)
				.join(", ")}.`,
		`${settings.rounds} interleaved rounds of ${settings.roundMs} ms after a warm-up, each contestant in its own process. ` +
			`One-in-flight rows ${pinned ? "are pinned to one core, unless they say otherwise" : "ran unpinned: this machine has no taskset"}. ` +
			`${repeated} turns were repeated because other processes took more than 6 % of the machine; ${noisy} stayed noisy.` +
			(settings.quick ? " **A quick run: short rounds, for orientation only.**" : ""),
	].join("\n");
}

export function tableOf({ rows, failures, skipped }: Table): string {
	return [
		"| what | Skein | against | its figure | ratio |",
		"|---|---|---|---|---|",
		...rows.flatMap(rowLines),
		...failures.map(({ title, error }) => `| ${title} | failed: ${cell(error.split("\n")[0]!)} | | | |`),
		...skipped.map(({ title, missing }) => `| ${title} | skipped: ${cell(missing)} | | | |`),
	].join("\n");
}

function rowLines(row: ShownRow): string[] {
	return (row.shown ?? row.against).map((peer, index) => {
		const what = index === 0 ? titleOf(row) : "";
		const ours = index === 0 ? `${formatFigure(row.ours.median, row.unit)}${p99(row.ours)}` : "";
		const theirs = `${formatFigure(peer.median, row.unit)}${p99(peer)}`;
		const ratio = `**${formatRatio(peer.ratio.median)}** ${formatSpread(peer.ratio)}${isNoisy(row) ? " †" : ""}`;
		return `| ${what} | ${ours} | ${peer.name} | ${theirs} | ${ratio} |`;
	});
}

export const isNoisy = ({ noisy, ours, against }: Row): boolean =>
	noisy > (ours.rounds.length * (1 + against.length)) / 3;

const p99 = (figure: { readonly p99?: number }): string =>
	figure.p99 === undefined ? "" : `, p99 ${formatFigure(figure.p99, "µs")}`;

const cell = (text: string): string => text.replaceAll("|", "\\|");
