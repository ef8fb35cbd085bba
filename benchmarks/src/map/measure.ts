/** Measures `spawnMap` in one run, and prints a table: `npm run bench:map`. The progress goes to stderr. */
import { readFileSync, writeFileSync } from "node:fs";
import { describeMachine } from "../harness/machine.js";
import { pasteTable } from "../harness/paste-table.js";
import { versionOf } from "../harness/peer-versions.js";
import { readPartFlags } from "../harness/read-part-flags.js";
import { allocation, type Cells, type MapOptions, peakMemory, smallItems, unevenItems } from "./rows.js";

const PARTS = { small: smallItems, uneven: unevenItems, memory: peakMemory, allocation };

const USAGE = `usage: npm run bench:map -- [options]
  --only part   ${Object.keys(PARTS).join(", ")}; several allowed
  --quick       one short round with few items: only shows that the rows work
  --earlier dir a project in which 0.3.0 is installed; default: it is built once from the git history
  --docs file   put the table between the map markers of a Markdown file`;

const { only, quick, earlier, docs } = readPartFlags(Object.keys(PARTS), USAGE);

const options: MapOptions = quick
	? { quick, earlier, rounds: 1, length: 100, retryBudgetMs: 0 }
	: { quick, earlier, rounds: 5, length: 750, retryBudgetMs: 5_000 };
const measured: string[] = [];
for (const part of only) {
	const rows: Cells[] = await PARTS[part as keyof typeof PARTS](options);
	const lines = rows.map((cells) => `| ${cells.join(" | ")} |`);
	measured.push(...lines);
	console.error(lines.join("\n"));
}

const block = toBlock(measured);
console.log(block);
if (docs !== undefined) writeFileSync(docs, pasteTable(readFileSync(docs, "utf8"), block, "map"));

function toBlock(lines: readonly string[]): string {
	const { cores, cpu, node } = describeMachine();
	return [
		`Measured ${new Date().toISOString().slice(0, 10)} on ${cores} × ${cpu}, Node ${node}; piscina ${versionOf("piscina")}, p-map ${versionOf("p-map")}.` +
			(quick ? " **A quick run: its figures mean nothing.**" : ""),
		"",
		"| what | Skein | against | its figure | ratio (min–max) |",
		"|---|---|---|---|---|",
		...lines,
		...(lines.some((line) => line.includes("†"))
			? ["", "† Other processes were busy in more than a third of the rounds."]
			: []),
		"",
	].join("\n");
}
