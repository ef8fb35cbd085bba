/**
 * Measures workflows side by side with BullMQ, DBOS, Graphile Worker, Temporal and 0.3.0, and prints a table: `npm run bench:durable`.
 * It needs Linux, PostgreSQL, `nats-server` and `redis-server`. The progress goes to stderr.
 *
 * A program stores calls and checks their results, and a second process runs them. The contestants of a part take turns, and a ratio
 * is the median of the ratios of the rounds. A peer is measured with several settings, and its best one counts.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buildDirectory, EARLIER_COMMIT } from "../harness/earlier-commit.js";
import { formatFigure, formatRatio, formatSpread } from "../harness/format-figure.js";
import { describeMachine } from "../harness/machine.js";
import { median } from "../harness/median.js";
import { pasteTable } from "../harness/paste-table.js";
import { versionOf } from "../harness/peer-versions.js";
import { readPartFlags } from "../harness/read-part-flags.js";
import { missingQueuePeers, queuePeerVersion } from "../peers/installed.js";
import {
	bullmq,
	type Contestant,
	dbos,
	graphile,
	type Started,
	type Store,
	skein,
	type Turn,
	temporal,
} from "./contestants.js";
import type { Load } from "./serve-turns.js";

interface Row {
	readonly load: Load;
	readonly ours: Contestant;
	/** One peer with different settings. */
	readonly theirs: readonly Contestant[];
}

const TRIVIAL: Load = { steps: 0, inFlight: 200 };
const STEPS: Load = { steps: 3, inFlight: 200 };
const LONE: Load = { steps: 0, inFlight: 1 };
const HIGH_CONCURRENCY = 256;

const PARTS: Readonly<Record<string, () => readonly Row[]>> = {
	folder: () => against("directory", [TRIVIAL, STEPS], [bullmq(25), bullmq(100)]),
	nats: () => against("NATS", [TRIVIAL, STEPS], [bullmq(100)]),
	dbos: () => against("PostgreSQL", [TRIVIAL, STEPS], [dbos(10), dbos(40)]),
	graphile: () => against("PostgreSQL", [TRIVIAL, { steps: 0, inFlight: 2_000 }], [graphile(24), graphile(100)]),
	temporal: () => [{ load: TRIVIAL, ours: skein("directory"), theirs: [temporal(100)] }],
	lone: () => [lone("directory", "directory"), lone("NATS", "NATS"), lone("PostgreSQL", "directory")],
	"full-folder": () => full("directory"),
	"full-postgres": () => full("PostgreSQL"),
};
const USAGE = `usage: npm run bench:durable -- [options]
  --only part   ${Object.keys(PARTS).join(", ")}; several allowed
  --quick       one short round, and a hundredth of the runs in a full store
  --earlier dir a project in which 0.3.0 is installed; default: it is built once from the git history
  --docs file   put the table between the durable markers of a Markdown file`;

const { only, quick, earlier, docs } = readPartFlags(Object.keys(PARTS), USAGE);
// On two busy cores, V8 goes on compiling for several seconds.
const [ROUNDS, ROUND_MS, WARM_UP_MS] = quick ? [1, 200, 200] : [5, 1_200, 6_000];

function against(store: Store, loads: readonly Load[], theirs: readonly Contestant[]): Row[] {
	const settings = [skein(store), skein(store, { concurrency: HIGH_CONCURRENCY })];
	return loads.flatMap((load) => settings.map((ours) => ({ load, ours, theirs })));
}

function lone(store: Store, earlierStore: Store): Row {
	const theirs = [skein(earlierStore, { earlier: () => earlier ?? buildDirectory(EARLIER_COMMIT) })];
	return { load: LONE, ours: skein(store), theirs };
}

function full(store: Store): Row[] {
	const ours = skein(store, { concurrency: HIGH_CONCURRENCY, filled: quick ? 10_000 : 1_000_000 });
	return [TRIVIAL, STEPS].map((load) => ({ load, ours, theirs: [skein(store, { concurrency: HIGH_CONCURRENCY })] }));
}

const titleOf = ({ steps, inFlight }: Load): string =>
	`${steps === 0 ? "trivial runs" : "three steps"}, ${inFlight.toLocaleString("en")} in flight${inFlight === 1 ? ", p50" : ""}`;

const keyOf = (load: Load, { name }: Contestant): string => `${titleOf(load)}: ${name}`;

const rateOf = ({ calls, ms }: Turn): number => (calls / ms) * 1_000;

/** Returns the turns that count, by `keyOf`. Contestants with the same name are started once. */
async function takeTurns(rows: readonly Row[]): Promise<Map<string, Turn[]>> {
	const sides = new Map(
		rows.flatMap(({ load, ours, theirs }) => [ours, ...theirs].map((who) => [keyOf(load, who), { load, who }])),
	);
	const turns = new Map([...sides.keys()].map((key): [string, Turn[]] => [key, []]));
	const started = new Map<string, Started>();
	const directory = mkdtempSync(join(tmpdir(), "skein-bench-"));
	const remove = (): void => rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
	process.once("exit", remove);
	try {
		for (const { who } of sides.values())
			if (!started.has(who.name)) started.set(who.name, await who.start(mkdtempSync(join(directory, "data-"))));
		for (let round = 0; round <= ROUNDS; round += 1) {
			for (const [key, { load, who }] of sides) {
				const turn = await started.get(who.name)!.turn({ ...load, ms: round === 0 ? WARM_UP_MS : ROUND_MS });
				console.error(`${round === 0 ? "warm-up" : `round ${round}`}: ${key}: ${formatFigure(rateOf(turn), "/s")}`);
				if (round > 0) turns.get(key)!.push(turn);
			}
		}
		return turns;
	} finally {
		for (const one of started.values()) await one.stop();
		process.off("exit", remove);
		remove();
	}
}

function lineOf({ load, ours, theirs }: Row, turns: ReadonlyMap<string, readonly Turn[]>): string {
	const of = (who: Contestant): readonly Turn[] => turns.get(keyOf(load, who))!;
	const middle = (who: Contestant, pick: (turn: Turn) => number): number => median(of(who).map(pick)).median;
	const best = theirs.toSorted((a, b) => middle(b, rateOf) - middle(a, rateOf))[0]!;
	const [figure, unit] = load === LONE ? [({ p50Micros }: Turn) => p50Micros, "µs" as const] : [rateOf, "/s" as const];
	const cells = [ours, best].flatMap((who) => {
		const cpu = middle(who, ({ cpuMicros, calls }) => cpuMicros / calls);
		return [who.name, formatFigure(middle(who, figure), unit), formatFigure(cpu, "µs")];
	});
	const ratio = median(of(ours).map((turn, round) => figure(turn) / figure(of(best)[round]!)));
	const spread = ROUNDS > 1 ? ` ${formatSpread(ratio)}` : "";
	return `| ${titleOf(load)} | ${cells.join(" | ")} | **${formatRatio(ratio.median)}**${spread} |`;
}

// Each contestant of Skein removes its project at the exit.
process.setMaxListeners(0);
const lines: string[] = [];
for (const part of only) {
	const rows = PARTS[part]!();
	const missing = rows.flatMap(({ theirs }) => theirs).find((who) => who.missing !== undefined)?.missing;
	try {
		const turns = missing === undefined ? await takeTurns(rows) : undefined;
		if (turns === undefined) lines.push(`| ${part} | skipped: ${missing} | | | | | | |`);
		else lines.push(...rows.map((row) => lineOf(row, turns)));
	} catch (error) {
		console.error(error);
		lines.push(`| ${part} | failed: ${String(error).split("\n")[0]} | | | | | | |`);
		process.exitCode = 1;
	}
}

const { cores, cpu, node } = describeMachine();
const versions = [`Node ${node}`, `BullMQ ${versionOf("bullmq")}`];
if (missingQueuePeers === undefined)
	versions.push(
		`DBOS ${queuePeerVersion("@dbos-inc/dbos-sdk")}`,
		`Graphile Worker ${queuePeerVersion("graphile-worker")}`,
	);
const block = [
	`Measured ${new Date().toISOString().slice(0, 10)} on ${cores} × ${cpu}, ${versions.join(", ")}. ` +
		(quick ? "**A quick run: its figures mean little.**" : `Medians of ${ROUNDS} rounds of ${ROUND_MS} ms.`),
	"",
	"| what | who | figure | CPU time per run | against | its figure | its CPU time | ratio (min–max) |",
	"|---|---|---|---|---|---|---|---|",
	...lines,
	"",
].join("\n");
console.log(block);
if (docs !== undefined && process.exitCode !== 1)
	writeFileSync(docs, pasteTable(readFileSync(docs, "utf8"), block, "durable"));
// A server whose contestant has failed to start is still running.
process.exit();
