/** Measures datasets as whole processes, and prints a table: `npm run bench:data`. The progress goes to stderr. */
import { execFileSync, spawnSync } from "node:child_process";
import { linkSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { formatRatio, formatSpread } from "../harness/format-figure.js";
import { describeMachine } from "../harness/machine.js";
import { median } from "../harness/median.js";
import { pasteTable } from "../harness/paste-table.js";
import { versionOf } from "../harness/peer-versions.js";
import type { Outcome } from "./orders.js";
import { writeOrders } from "./write-orders.js";

const USAGE = `usage: npm run bench:data -- [options]
  --python file a Python with Dask, such as that of \`micromamba create -c conda-forge -p DIR dask-core\`; default: python3
  --quick       one round with few rows: only shows that the programs work
  --docs file   put the table between the datasets markers of a Markdown file`;

const { python, quick, docs, help } = parseArgs({
	options: {
		python: { type: "string", default: "python3" },
		quick: { type: "boolean", default: false },
		docs: { type: "string" },
		help: { type: "boolean", default: false },
	},
}).values;
if (help) {
	console.error(USAGE);
	process.exit(0);
}

type Run = Readonly<Record<"s" | "M/s" | "MB", number>>;

/** On a shared machine, two medians of seven runs of one program can differ by 8 %. */
const [ROWS, ROUNDS] = quick ? [20_000, 1] : [2_000_000, 21];
const pathOf = (name: string): string => fileURLToPath(new URL(name, import.meta.url));
// In the root of the repository, the name would lead to a second copy instead of the installed package.
const REGISTER = import.meta.resolve("skein/register");
const SKEIN = [process.execPath, "--import", REGISTER, pathOf("../../src/data/with-skein.ts")];
const ONE_THREAD = [process.execPath, pathOf("one-thread.js")];
const DASK = [python, pathOf("../../src/data/with-dask.py")];
const CHILD = {
	encoding: "utf8",
	timeout: 600_000,
	env: { ...process.env, SKEIN_POOL_THREADS: "2", NODE_EXTRA_CA_CERTS: "" },
} as const;

const directory = mkdtempSync(join(tmpdir(), "skein-bench-data-"));
try {
	const block = toBlock(measure());
	console.log(block);
	if (docs !== undefined) writeFileSync(docs, pasteTable(readFileSync(docs, "utf8"), block, "datasets"));
} finally {
	rmSync(directory, { recursive: true });
}

function measure(): string[] {
	const [jsonl, csv] = [join(directory, "orders.jsonl"), join(directory, "orders.csv")];
	const expected = writeOrders({ jsonl, csv }, ROWS);
	const links = Array.from({ length: 10 }, (_, index) => join(directory, `${index}.jsonl`));
	for (const link of links) linkSync(jsonl, link);
	const dask = spawnSync(python, ["-c", "import dask.bag; print(dask.__version__)"], CHILD);
	const tenfold = run(SKEIN, links, expected);
	const rounds = Array.from({ length: ROUNDS }, () => ({
		dask: dask.status === 0 ? run(DASK, [jsonl], expected) : undefined,
		jsonl: run(SKEIN, [jsonl], expected),
		readline: run(ONE_THREAD, [jsonl], expected),
		csv: run(SKEIN, [csv], expected),
		udsv: run(ONE_THREAD, [csv], expected),
		tenfold,
	}));
	type Name = keyof (typeof rounds)[number];
	const figure = (name: Name, unit: keyof Run = "M/s"): string =>
		`${median(rounds.map((round) => round[name]![unit])).median.toFixed(unit === "MB" ? 0 : 2)} ${unit}`;
	const compare = (ours: Name, theirs: Name, against: string, unit: keyof Run = "M/s"): string => {
		const ratio = median(rounds.map((round) => round[ours]![unit] / round[theirs]![unit]));
		return `${figure(ours, unit)} | ${against} | ${figure(theirs, unit)} | **${formatRatio(ratio.median)}** ${formatSpread(ratio)}`;
	};
	return [
		dask.status === 0
			? `JSON Lines | ${compare("jsonl", "dask", `Dask bag ${dask.stdout.trim()}, two processes`)}`
			: `JSON Lines | ${figure("jsonl")} | Dask bag | skipped: ${python} cannot import Dask; set \`--python\` | `,
		`JSON Lines | ${compare("jsonl", "readline", "one thread with `readline`")}`,
		`CSV | ${compare("csv", "udsv", `one thread with udsv ${versionOf("udsv")}`)}`,
		`ten such JSON Lines files, time | ${compare("tenfold", "jsonl", "one file", "s")}`,
		`ten such JSON Lines files, peak memory | ${compare("tenfold", "jsonl", "one file", "MB")}`,
	];
}

/** @param expected the outcome for one file */
function run([command, ...args]: readonly string[], files: readonly string[], expected: Outcome): Run {
	const start = performance.now();
	const { keys, total, peakBytes = 0 }: Outcome = JSON.parse(execFileSync(command!, [...args, ...files], CHILD));
	const seconds = (performance.now() - start) / 1000;
	if (keys !== expected.keys || total !== expected.total * files.length)
		throw new Error(`${args.at(-1)} has a wrong result: ${keys} keys with a total of ${total}`);
	console.error(`${args.at(-1)} ${files[0]}: ${seconds.toFixed(2)} s`);
	return { s: seconds, "M/s": (ROWS * files.length) / seconds / 1e6, MB: peakBytes / 1e6 };
}

function toBlock(lines: readonly string[]): string {
	const { cores, cpu, node } = describeMachine();
	return [
		`Measured ${new Date().toISOString().slice(0, 10)} on ${cores} × ${cpu}, Node ${node}.` +
			(quick ? " **A quick run: its figures mean nothing.**" : ""),
		"",
		`| ${ROWS.toLocaleString("en")} rows | Skein, two threads | against | its figure | ratio (min–max) |`,
		"|---|---|---|---|---|",
		...lines.map((line) => `| ${line} |`),
		"",
	].join("\n");
}
