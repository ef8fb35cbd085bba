/** Abridges a printed table to what a reader of docs/BENCHMARKS.md needs to choose between Skein and its peers. */
import { pasteBlock } from "./paste-block.js";

interface Omitted {
	/** By their headings. */
	readonly columns?: readonly string[];
	/** Matched against a row's cells, joined by ` | `. It must not match a row that a peer wins. */
	readonly rows?: RegExp;
}

/** What the page leaves out, by the names of its markers. A peer's own result is roughly implied by the ratio. */
const OMITTED = {
	map: { columns: ["its figure"], rows: /numbers|rising|1 KB|without the reads|peak memory|0\.3\.0/ },
	datasets: { columns: ["its figure"], rows: /files, time/ },
	calls: { columns: ["its figure"] },
	messages: { columns: ["0.3.0"] },
	keyed: { columns: ["0.3.0", "ratio (min–max)"], rows: /then active|resident memory|CPU time|new keys/ },
	sockets: { columns: ["plain `ws`"] },
	durable: {
		columns: ["CPU time per run", "its figure", "its CPU time"],
		rows: /concurrency 256.*DBOS|000 runs|Temporal/,
	},
	starts: { columns: ["its figure"] },
} satisfies Record<string, Omitted>;

export type TableName = keyof typeof OMITTED;

/** Returns the page with the abridged block between the markers of that name. @throws if it lacks them */
export function pasteTable(page: string, block: string, name: TableName): string {
	const abridged = block.replace(/(?:^\|.*\n)+/gm, (table) => abridge(table, OMITTED[name]));
	return pasteBlock(page, abridged, name);
}

function abridge(table: string, { columns = [], rows }: Omitted): string {
	const [headings = [], , ...body] = table.trimEnd().split("\n").map(cellsOf);
	// Empty cells at the start of a row repeat the row above, which may be left out.
	for (const [index, cells] of body.entries())
		for (let at = 0; cells[at] === ""; at += 1) cells[at] = body[index - 1]![at]!;
	const against = headings.indexOf("against");
	const shown = body
		.filter((cells) => !rows?.test(cells.join(" | ")))
		.map((cells) => (cells[against]?.startsWith("0.3.0") ? cells.fill("", against) : cells))
		.map((cells, index, all) => withoutRepeats(cells, all[index - 1]));
	// The reason for a skip may be in any column.
	const isShown = (_: string, at: number): boolean =>
		!columns.includes(headings[at]!) || shown.some((cells) => cells[at]?.startsWith("skipped"));
	const lineOf = (cells: string[]): string => `| ${cells.filter(isShown).join(" | ")} |\n`;
	return `${lineOf(headings)}${"|---".repeat(headings.filter(isShown).length)}|\n${shown.map(lineOf).join("")}`;
}

function cellsOf(line: string): string[] {
	const cells = line.split(/(?<!\\)\|/).slice(1, -1);
	return cells.map((cell) => cell.trim());
}

function withoutRepeats(cells: readonly string[], above: readonly string[] = []): string[] {
	const firstNew = cells.findIndex((cell, at) => cell !== above[at]);
	return cells.map((cell, at) => (at < firstNew ? "" : cell));
}
