/**
 * Measures the rows about `spawnMap`. Each function returns the cells of its rows: what, Skein, against, its result,
 * ratio.
 */
import { execFileSync } from "node:child_process";
import { rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { buildDirectory, createProject, EARLIER_COMMIT } from "../harness/earlier-commit.js";
import { formatFigure, formatRatio, formatSpread } from "../harness/format-figure.js";
import { isNoisy } from "../harness/markdown.js";
import { median } from "../harness/median.js";
import type { Row } from "../harness/report.js";
import type { RoundsOptions } from "../harness/run-rounds.js";
import { runSubject } from "../harness/run-subject.js";
import type { Entrant } from "../harness/subject.js";
import { MIN_TIME_MS, unevenCosts } from "./uneven-costs.js";
import { FILES } from "./uneven-work.js";

export type Cells = readonly [what: string, ours: string, against: string, theirs: string, ratio: string];

export interface MapOptions extends RoundsOptions {
	readonly quick: boolean;
	/** A project in which 0.3.0 is installed. Default: it is built from the git history. */
	readonly earlier: string | undefined;
}

const PROCESS_TIMEOUT_MS = 300_000;

export async function smallItems(options: MapOptions): Promise<Cells[]> {
	const count = options.quick ? 5_000 : 50_000;
	const skein = (items: string, way: string): Entrant => ({
		name: "`Promise.all` over `spawnFn`",
		module: "map/small-items.js",
		options: { count, items, with: way },
	});
	const piscina = await bestPiscina(count, options.quick);
	const cells: Cells[] = [];
	for (const items of ["objects", "numbers"]) {
		const peers = [skein(items, "spawnFn"), ...(items === "objects" ? [piscina] : [])];
		const row = await run({ ...skein(items, "spawnMap"), name: "spawnMap" }, peers, options);
		const what = `\`spawnMap\` of ${whole(count)} ${items === "objects" ? "small objects" : items}, two threads`;
		for (const [at, { name, median: rate, ratio }] of row.against.entries()) {
			const [title, ours] = at === 0 ? [what, formatFigure(row.ours.median, "/s")] : ["", ""];
			cells.push([title, ours, name, formatFigure(rate, "/s"), bold(ratio) + noise(row)]);
		}
	}
	return cells;
}

/** Tries each setting briefly, and then the three fastest ones side by side. */
async function bestPiscina(count: number, quick: boolean): Promise<Entrant> {
	const settings = (quick ? [2] : [1, 2]).flatMap((threads) =>
		(quick ? [64] : [1, 16, 64, 256, 1_024]).flatMap((tasksPerThread) =>
			["sync", "disabled"].map((atomics) => ({ threads, tasksPerThread, atomics })),
		),
	);
	const entrant = (setting: (typeof settings)[number], items: number): Entrant => ({
		name: `piscina with p-map: ${setting.threads} × ${setting.tasksPerThread} tasks, \`atomics: "${setting.atomics}"\``,
		module: "map/piscina.js",
		options: { ...setting, count: items },
	});
	const briefly = { rounds: 1, length: quick ? 1 : 400, retryBudgetMs: 0 };
	const tried = [];
	for (const setting of settings)
		tried.push({ setting, rate: (await run(entrant(setting, 5_000), [], briefly)).ours.median });
	const finalists = tried.sort((one, other) => other.rate - one.rate).map(({ setting }) => entrant(setting, count));
	if (quick) return finalists[0]!;
	const final = await run(finalists[0]!, finalists.slice(1, 3), { ...briefly, rounds: 3 });
	const rates = [final.ours, ...final.against].map(({ median: rate }) => rate);
	return finalists[rates.indexOf(Math.max(...rates))]!;
}

export async function unevenItems(options: MapOptions): Promise<Cells[]> {
	const cells: Cells[] = [];
	for (const setting of ([false, "small", "large"] as const).flatMap((reads) =>
		[0, 2].map((nodes) => ({ reads, nodes })),
	)) {
		const where = setting.nodes === 0 ? "two threads" : "two nodes over unix";
		const file = setting.reads ? ` that first read ${whole(statSync(FILES[setting.reads]).size / 1_000)} KB` : "";
		for (const order of setting.reads ? (["shuffled"] as const) : (["shuffled", "rising"] as const)) {
			const { length } = unevenCosts(order);
			const ours = { name: "spawnMap", module: "map/uneven.js", options: { ...setting, order } };
			const bare = {
				name: "two bare workers with a shared counter",
				module: "map/bare-uneven.js",
				options: ours.options,
			};
			const row = await run(ours, setting.reads ? [bare] : [], options);
			const milliseconds = (perSecond: number): number => (length / perSecond) * 1_000;
			const times = row.ours.rounds.map(milliseconds);
			cells.push([
				`${whole(length)} items of uneven cost${file}, ${order}, ${where}`,
				`${whole(median(times).median)} ms`,
				setting.reads ? "the shortest possible time without the reads" : "the shortest possible time",
				`${whole(MIN_TIME_MS)} ms`,
				bold(median(times.map((time) => time / MIN_TIME_MS))) + noise(row),
			]);
			for (const { name, median: rate, rounds } of row.against) {
				const ratio = median(rounds.map((perSecond, at) => times[at]! / milliseconds(perSecond)));
				cells.push(["", "", name, `${whole(milliseconds(rate))} ms`, bold(ratio) + noise(row)]);
			}
		}
	}
	return cells;
}

export function peakMemory({ quick, rounds }: MapOptions): Cells[] {
	const few = quick ? 10_000 : 1_000_000;
	const peak = (count: number) => (): number => printedBy(beside("peak-memory.js"), String(count)) / 2 ** 20;
	const [ours, theirs, ratio] = inTurns(Math.min(3, rounds), peak(10 * few), peak(few));
	const what = `peak memory for ${whole(10 * few)} objects from a generator, two threads`;
	return [[what, `${whole(ours)} MiB`, `${whole(few)} objects`, `${whole(theirs)} MiB`, ratio]];
}

export function allocation({ rounds, earlier = buildDirectory(EARLIER_COMMIT) }: MapOptions): Cells[] {
	const directory = createProject(earlier, ["allocation.js", "plain-add.js"].map(beside));
	try {
		const flags = ["--expose-gc", "--min-semi-space-size=128", "--max-semi-space-size=128"];
		const bytes = (file: string) => (): number => printedBy(...flags, file);
		const [ours, theirs, ratio] = inTurns(
			rounds,
			bytes(beside("allocation.js")),
			bytes(join(directory, "allocation.js")),
		);
		const what = "allocated for each `spawnFn(add, 1, 2)`, one thread, 1,000 in flight";
		return [[what, `${whole(ours)} bytes`, "Skein 0.3.0", `${whole(theirs)} bytes`, ratio]];
	} finally {
		rmSync(directory, { recursive: true });
	}
}

function run(ours: Entrant, against: readonly Entrant[], options: RoundsOptions): Promise<Row> {
	const measure = { kind: "throughput", inFlight: 1 } as const;
	return runSubject({ area: "local", title: ours.name, measure, ours, against }, options);
}

/** Returns both medians, and the ratio as a cell. */
function inTurns(rounds: number, ours: () => number, theirs: () => number): [number, number, string] {
	const pairs = Array.from({ length: rounds }, () => [ours(), theirs()] as const);
	const middle = (side: 0 | 1): number => median(pairs.map((pair) => pair[side])).median;
	return [middle(0), middle(1), bold(median(pairs.map(([one, other]) => one / other)))];
}

/** Runs Node.js with these arguments, and returns the number that it prints. */
function printedBy(...args: string[]): number {
	const output = execFileSync(process.execPath, args, { encoding: "utf8", timeout: PROCESS_TIMEOUT_MS });
	if (!(Number(output) > 0)) throw new Error(`${args.join(" ")} printed "${output}" instead of a number`);
	return Number(output);
}

const beside = (name: string): string => fileURLToPath(new URL(name, import.meta.url));
const whole = (value: number): string => Math.round(value).toLocaleString("en");
const bold = (ratio: ReturnType<typeof median>): string => `**${formatRatio(ratio.median)}** ${formatSpread(ratio)}`;
const noise = (row: Row): string => (isNoisy(row) ? " †" : "");
