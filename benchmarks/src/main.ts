/** Runs the benchmarks, prints the table, and writes the requested files. The progress goes to stderr. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { buildCommit } from "./harness/earlier-commit.js";
import { formatRatio, titleOf } from "./harness/format-figure.js";
import { describeMachine } from "./harness/machine.js";
import { toMarkdown } from "./harness/markdown.js";
import { pastePage } from "./harness/page.js";
import { peerVersions } from "./harness/peer-versions.js";
import type { Failure, Report, Row, Skip } from "./harness/report.js";
import { runSubject } from "./harness/run-subject.js";
import { toSvg } from "./harness/svg-plot.js";
import { notMeasured } from "./not-measured.js";
import { type Options, parseOptions, usage } from "./parse-options.js";
import { subjects } from "./subjects.js";

const options = readOptions();
if (options?.help === true) console.log(usage);
else if (options?.from !== undefined) write(options, JSON.parse(readFileSync(options.from, "utf8")));
else if (options !== undefined) await main(options);

function readOptions(): Options | undefined {
	try {
		return parseOptions(process.argv.slice(2));
	} catch (error) {
		console.error(`${(error as Error).message}\n\n${usage}`);
		process.exitCode = 2;
		return undefined;
	}
}

async function main(options: Options): Promise<void> {
	const { areas, match, rounds, length, quick } = options;
	const rows: Row[] = [];
	const failures: Failure[] = [];
	const skipped: Skip[] = [];
	const chosen = subjects.filter((subject) => areas.includes(subject.area) && titleOf(subject).includes(match));
	for (const subject of options.against === undefined ? chosen : chosen.map(buildCommit(options.against))) {
		const title = titleOf(subject);
		if (subject.missing !== undefined) {
			skipped.push({ title, missing: subject.missing });
			console.error(`${title}: skipped: ${subject.missing}`);
			continue;
		}
		try {
			const row = await runSubject(subject, options);
			rows.push(row);
			const ratios = row.against.map(({ name, ratio }) => `${formatRatio(ratio.median)} ${name}`);
			console.error(`${title}: ${ratios.join(" · ")}`);
		} catch (error) {
			failures.push({ title, error: (error as Error).message });
			console.error(`${title}: failed: ${(error as Error).message}`);
			process.exitCode = 1;
		}
	}
	write(options, {
		date: new Date().toISOString(),
		machine: describeMachine(),
		settings: { rounds, roundMs: length, quick },
		peers: peerVersions(),
		rows,
		failures,
		skipped,
		notMeasured,
	});
}

function write({ json, svg, docs }: Options, report: Report): void {
	console.log(toMarkdown(report));
	if (json !== undefined) writeTo(json, `${JSON.stringify(report, null, "\t")}\n`);
	if (svg !== undefined) writeTo(svg, toSvg(report));
	if (docs !== undefined) writeTo(docs, pastePage(readFileSync(docs, "utf8"), report));
}

function writeTo(file: string, text: string): void {
	mkdirSync(dirname(file), { recursive: true });
	writeFileSync(file, text);
}
