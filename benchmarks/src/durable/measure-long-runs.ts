/**
 * Measures long workflows against 0.3.0, and prints a table: `npm run bench:long-runs`. Each measurement has a new
 * process and a new directory.
 */
import { execFileSync } from "node:child_process";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { buildDirectory, createProject, EARLIER_COMMIT } from "../harness/earlier-commit.js";
import { formatRatio, formatSpread } from "../harness/format-figure.js";
import { describeMachine } from "../harness/machine.js";
import { median } from "../harness/median.js";
import { readPartFlags } from "../harness/read-part-flags.js";

interface Side {
	readonly name: string;
	readonly args: readonly [part: string, count: number];
	readonly isEarlier?: true;
}

const both = (...args: Side["args"]): readonly Side[] => [
	{ name: "Skein", args },
	{ name: "0.3.0", args, isEarlier: true },
];
const tenfold = (part: string): readonly Side[] => [
	{ name: "1,000", args: [part, 1_000] },
	{ name: "100", args: [part, 100] },
];

const PARTS: Readonly<Record<string, readonly [title: string, ...sides: Side[]]>> = {
	sleeps: ["CPU time of a loop with sleeps of 1 ms", ...tenfold("sleeps")],
	signals: ["CPU time of a loop with signals", ...tenfold("signals")],
	replay: ["replay of 10,000 steps", ...both("replay", 10_000)],
	children: ["5,000 children", ...both("children", 5_000)],
	awaits: [
		"a million awaits in a plain task",
		{ name: "beside a run in a step", args: ["beside", 1_000_000] },
		{ name: "alone", args: ["alone", 1_000_000] },
	],
};
const USAGE = `usage: npm run bench:long-runs -- [options]
  --only part   ${Object.keys(PARTS).join(", ")}; several allowed
  --quick       one round
  --earlier dir a project in which 0.3.0 is installed; default: it is built once from the git history`;

const { only, quick, earlier, docs } = readPartFlags(Object.keys(PARTS), USAGE);
if (docs !== undefined) throw new Error("--docs is not supported: this table has no peers, and is only printed");
const ROUNDS = quick ? 1 : 3;
const beside = (name: string): string => fileURLToPath(new URL(name, import.meta.url));

function measure({ args, isEarlier }: Side): number {
	const installed = isEarlier ? (earlier ?? buildDirectory(EARLIER_COMMIT)) : beside("../../..");
	const cwd = createProject(installed, [beside("long-runs.js")]);
	try {
		const command = [join(cwd, "node_modules/skein/bin/skein.js"), "run", "long-runs.js", "--", ...args.map(String)];
		const env = { ...process.env, SKEIN_POOL_THREADS: "1" };
		return Number(execFileSync(process.execPath, command, { cwd, env, timeout: 300_000 }));
	} finally {
		rmSync(cwd, { recursive: true, force: true });
	}
}

const lines = only.map((part) => {
	const [title, ...sides] = PARTS[part]!;
	const rounds = Array.from({ length: ROUNDS }, () => sides.map(measure));
	const cells = sides.map(
		({ name }, side) =>
			`${name} | ${Math.round(median(rounds.map((round) => round[side]!)).median).toLocaleString("en")} ms`,
	);
	const ratio = median(rounds.map(([ours, theirs]) => ours! / theirs!));
	return `| ${title} | ${cells.join(" | ")} | **${formatRatio(ratio.median)}**${quick ? "" : ` ${formatSpread(ratio)}`} |`;
});
const { cores, cpu, node } = describeMachine();
const block = [
	`Measured ${new Date().toISOString().slice(0, 10)} on ${cores} × ${cpu}, Node ${node}. Medians of ${ROUNDS} rounds.`,
	"",
	"| what | who | time | against | time | ratio (min–max) |",
	"|---|---|---|---|---|---|",
	...lines,
	"",
].join("\n");
console.log(block);
