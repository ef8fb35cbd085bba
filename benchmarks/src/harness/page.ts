/** Chooses the rows that docs/BENCHMARKS.md shows. The command prints all rows, and the JSON file has them all. */
import { titleOf } from "./format-figure.js";
import { describeRun, type ShownRow, tableOf } from "./markdown.js";
import { pasteBlock } from "./paste-block.js";
import { pasteTable, type TableName } from "./paste-table.js";
import type { Report, Row } from "./report.js";

/** The title of a row, and the beginnings of the names of the peers to show. Without names, all peers are shown. */
type Choice = readonly [title: string, ...peers: string[]];

const ADD = "`spawnFn(add, 1, 2)`";

/** The tables by the names of their markers. Each library that is faster than Skein at something must appear with that row. */
const TABLES: Partial<Record<TableName, readonly Choice[]>> = {
	calls: [
		[`local ${ADD}, one thread, 1,000 in flight`, "piscina,", "workerpool"],
		[`local ${ADD}, one thread, 1 in flight, p50`, "piscina,", "workerpool"],
		["CPU tasks of 1 ms from 8 callers, one thread per core, 64 in flight", "the same work"],
		[`remote ${ADD} over unix, one thread, 1,000 in flight`, "raw framed echo over unix,", "Moleculer", "grpc-js"],
		[`remote ${ADD} over NATS, one thread, 1 in flight, p50`],
		["64 MB `ArrayBuffer`, `transfer()`, one thread, 1 in flight on every core, p50", "`postMessage`, transfer"],
		["64 MB `ArrayBuffer`, `transfer()`, one thread, 1 in flight, p50", "`postMessage`, transfer"],
		["codec, object of about 1 KB, encode and decode, one thread", "msgpackr"],
		["codec, `Float64Array(100,000)`, encode and decode, one thread", "msgpackr", "`v8", "`structuredClone"],
	],
	starts: [
		["cold start of a thread, 10,000 functions registered, 1 in flight, p50"],
		["`skein node --entry jobs.ts`, until it is ready, 1 in flight on every core, p50"],
		["`skein build`, 10,000 functions in 1,000 files, 1 in flight on every core, p50"],
	],
};

/**
 * Returns the page with the description of the run and each table between their markers.
 * @throws if the page lacks a marker, or the run lacks a chosen row or peer
 */
export function pastePage(page: string, report: Report): string {
	let pasted = pasteBlock(page, `${describeRun(report)}\n`);
	for (const [name, choices] of Object.entries(TABLES)) {
		const isChosen = ({ title }: { title: string }): boolean => choices.some(([chosen]) => chosen === title);
		const [failures, skipped] = [report.failures.filter(isChosen), report.skipped.filter(isChosen)];
		const rows = choices
			.filter(([title]) => ![...failures, ...skipped].some((one) => one.title === title))
			.map((choice) => pick(report.rows, choice));
		pasted = pasteTable(pasted, `${tableOf({ rows, failures, skipped })}\n`, name as TableName);
	}
	return pasted;
}

function pick(rows: readonly Row[], [title, ...peers]: Choice): ShownRow {
	const row = rows.find((one) => titleOf(one) === title);
	if (row === undefined) throw new Error(`the page shows "${title}", but this run has no such row`);
	const shown = peers.map((start) => {
		const peer = row.against.find(({ name }) => name.startsWith(start));
		if (peer === undefined) throw new Error(`the page compares "${title}" with ${start}, but this run does not`);
		return peer;
	});
	const { p99: _, ...ours } = row.ours;
	return { ...row, ours, shown: peers.length === 0 ? row.against : shown };
}
