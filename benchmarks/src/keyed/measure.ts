/** Measures keyed actors side by side with 0.3.0, and prints a table: `npm run bench:keyed`. The progress goes to stderr. */
import { execFile } from "node:child_process";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { startPostgres } from "@skein/testkit";
import { buildDirectory, createProject, EARLIER_COMMIT } from "../harness/earlier-commit.js";
import { formatFigure, formatRatio, formatSpread } from "../harness/format-figure.js";
import { describeMachine } from "../harness/machine.js";
import { median } from "../harness/median.js";
import { pasteTable } from "../harness/paste-table.js";
import { readPartFlags } from "../harness/read-part-flags.js";
import type { Scenarios } from "./scenarios.js";

type Figures<N extends keyof Scenarios> = Awaited<ReturnType<Scenarios[N]>>;
/** The results of this release and of 0.3.0, for each round. */
type Rounds<F> = readonly (readonly [ours: F, theirs: F])[];

const PARTS = { drain, heap, saves, crash };
const SCENARIO_TIMEOUT_MS = 600_000;
const USAGE = `usage: npm run bench:keyed -- [options]
  --only part   ${Object.keys(PARTS).join(", ")}; several allowed
  --quick       one round at a tenth of the size
  --earlier dir a project in which 0.3.0 and pg are installed; default: it is built once from the git history
  --docs file   put the table between the keyed markers of a Markdown file`;

const { only, quick, earlier, docs } = readPartFlags(Object.keys(PARTS), USAGE);

const beside = (name: string): string => fileURLToPath(new URL(name, import.meta.url));
const files = ["scenarios.js", "cluster.js", "player.js", "heap-probe.js"].map(beside);
const projects = [beside("../../.."), earlier ?? buildDirectory(EARLIER_COMMIT)].map((one) =>
	createProject(one, files),
);
const scale = quick ? 0.1 : 1;
const lines: string[] = [];
try {
	for (const part of only) lines.push(...(await PARTS[part as keyof typeof PARTS]()));
} finally {
	for (const directory of projects) rmSync(directory, { recursive: true });
}

const { cores, cpu, node } = describeMachine();
const block = [
	`Measured ${new Date().toISOString().slice(0, 10)} on ${cores} × ${cpu}, Node ${node}.` +
		(quick ? " **A quick run: its figures mean little.**" : ""),
	"",
	"| what | Skein | 0.3.0 | ratio (min–max) |",
	"|---|---|---|---|",
	...lines,
	"",
].join("\n");
console.log(block);
if (docs !== undefined) writeFileSync(docs, pasteTable(readFileSync(docs, "utf8"), block, "keyed"));

async function drain(): Promise<string[]> {
	const actors = 100_000 * scale;
	const rounds = await inTurns("drain", actors, 1);
	const growth = rounds[0]!.map(
		({ peak, before }) => `${formatRatio(peak / before)} of ${whole(before / 2 ** 20)} MiB`,
	);
	return [
		row(`draining ${whole(actors)} actors with changed states`, rounds, ({ ms }) => [ms / 1_000, "s"]),
		`| states lost in it | ${rounds[0]!.map(({ lost }) => whole(lost)).join(" | ")} | |`,
		`| actors that are then active on the other node | ${rounds[0]!.map(({ moved }) => whole(moved)).join(" | ")} | |`,
		`| peak resident memory in it, against that before it | ${growth.join(" | ")} | |`,
		row("resident memory per actor before it, garbage included", rounds, ({ perActor }) => [perActor, "bytes"]),
	];
}

async function heap(): Promise<string[]> {
	const actors = 12_000 * scale;
	const what = `live heap and buffers per actor, all threads, ${whole(actors)} actors that have saved`;
	return [row(what, await inTurns("heap", actors, 1), ({ main, thread }) => [main + thread, "bytes"])];
}

async function saves(): Promise<string[]> {
	const rounds = await inTurns("saves", quick ? 500 : 2_000, 3);
	return [
		row("saves of 200 actors, called in their own process", rounds, ({ perSecond }) => [perSecond, "/s"]),
		row("CPU time of that process per save", rounds, ({ cpuMicros }) => [cpuMicros, "µs"]),
	];
}

async function crash(): Promise<string[]> {
	const rounds = await inTurns("crash", 90, 3);
	return [
		row("one of three nodes with 90 actors is killed: all its actors respond", rounds, ({ ownMs }) => [ownMs, "ms"]),
		row("as many new keys answer, called at the same time", rounds, ({ newMs }) => [newMs, "ms"]),
	];
}

async function inTurns<N extends keyof Scenarios>(name: N, size: number, count: number): Promise<Rounds<Figures<N>>> {
	const rounds: [Figures<N>, Figures<N>][] = [];
	while (rounds.length < (quick ? 1 : count)) {
		rounds.push([await run(projects[0]!, name, size), await run(projects[1]!, name, size)]);
		console.error(name, JSON.stringify(rounds.at(-1)));
	}
	return rounds;
}

/** Each run has its own server, so none finds the rows of another. */
async function run<N extends keyof Scenarios>(cwd: string, name: N, size: number): Promise<Figures<N>> {
	const server = await startPostgres();
	if (server.missing !== undefined) throw new Error(server.missing);
	try {
		const args = ["scenarios.js", name, server.uri, String(size)];
		const { stdout } = await promisify(execFile)(process.execPath, args, { cwd, timeout: SCENARIO_TIMEOUT_MS });
		return JSON.parse(stdout);
	} finally {
		await server.stop();
	}
}

function row<F>(what: string, rounds: Rounds<F>, pick: (figures: F) => [value: number, unit: string]): string {
	const [, unit] = pick(rounds[0]![0]);
	const cells = ([0, 1] as const).map((side) => {
		const value = median(rounds.map((pair) => pick(pair[side])[0])).median;
		return unit === "/s" ? formatFigure(value, unit) : `${unit === "s" ? value.toFixed(1) : whole(value)} ${unit}`;
	});
	const ratio = median(rounds.map(([ours, theirs]) => pick(ours)[0] / pick(theirs)[0]));
	const spread = rounds.length > 1 ? ` ${formatSpread(ratio)}` : "";
	return `| ${what} | ${cells.join(" | ")} | **${formatRatio(ratio.median)}**${spread} |`;
}

function whole(value: number): string {
	return Math.round(value).toLocaleString("en");
}
