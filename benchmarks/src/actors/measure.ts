/** Measures messages and calls inside one node against other runtimes, and prints a table: `npm run bench:actors`. */
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { buildDirectory, createProject, EARLIER_COMMIT } from "../harness/earlier-commit.js";
import { formatFigure, formatRatio, formatSpread } from "../harness/format-figure.js";
import { describeMachine } from "../harness/machine.js";
import { isNoisy } from "../harness/markdown.js";
import { pasteTable } from "../harness/paste-table.js";
import { versionOf } from "../harness/peer-versions.js";
import type { PeerFigure, Row } from "../harness/report.js";
import { runSubject } from "../harness/run-subject.js";
import type { Entrant } from "../harness/subject.js";
import { findActorPeerVersion } from "../peers/installed.js";
import { findErlangVersion } from "./with-erlang.js";

const ACTORS = ["erlang", "xstate", "nact"];
const CONTESTANTS = ["skein", "0.3.0", ...ACTORS, "piscina", "plain"];

const ROWS: Record<string, readonly [title: string, workload: string, threads: number, peers: string[]]> = {
	"ping-pong": ["ping-pong, one thread: round trips", "pingPong", 1, ACTORS],
	"ping-pong-2": ["ping-pong on two threads", "pingPong", 2, ["erlang"]],
	ring: ["ring of 100 actors with 100 tokens, one thread: messages", "ring", 1, ACTORS],
	"ring-2": ["the ring on two threads", "ring", 2, ["erlang"]],
	skynet: ["Skynet of 1,111, one thread: actors started and stopped", "skynet", 1, ACTORS],
	fib: ["fork-join, fib(16), one thread: nested calls", "fib", 1, ACTORS],
	"fib-2": ["fork-join on two threads", "fib", 2, ["erlang"]],
	lone: ["one `spawnFn` at a time, on all cores: calls", "lone", 1, ["piscina"]],
	chain: ["five functions over 100 MB with `zeroed: false`, two threads: chains", "chain", 2, ["plain"]],
	"chain-zeroed": ["the same with zero-filled arrays, the default", "zeroedChain", 2, ["plain"]],
};

const USAGE = `usage: npm run bench:actors -- [options]
  --only row     ${Object.keys(ROWS).join(", ")}; several allowed
  --who name     ${CONTESTANTS.join(", ")}; several allowed
  --quick        three short rounds
  --profile dir  write CPU profiles there
  --earlier dir  a project in which 0.3.0 is installed; default: it is built once from the git history
  --docs file    put the table between the messages markers of a Markdown file`;

const { values: flags } = parseArgs({
	options: {
		only: { type: "string", multiple: true, default: Object.keys(ROWS) },
		who: { type: "string", multiple: true, default: CONTESTANTS },
		quick: { type: "boolean", default: false },
		profile: { type: "string" },
		earlier: { type: "string" },
		docs: { type: "string" },
		help: { type: "boolean", default: false },
	},
});
if (flags.help || flags.only.some((row) => !(row in ROWS)) || flags.who.some((who) => !CONTESTANTS.includes(who))) {
	console.error(USAGE);
	process.exit(flags.help ? 0 : 2);
}

const versions = new Map(flags.who.filter((who) => ACTORS.includes(who)).map((who) => [who, installedVersion(who)]));
const earlier = flags.who.includes("0.3.0") ? copyToEarlierRelease() : undefined;
const rows: Row[] = [];
try {
	for (const name of flags.only) await measureRow(name);
} finally {
	if (earlier !== undefined) rmSync(earlier, { recursive: true });
}
if (flags.who.includes("skein") && flags.who.length > 1) {
	const block = toBlock();
	console.log(block);
	if (flags.docs !== undefined)
		writeFileSync(flags.docs, pasteTable(readFileSync(flags.docs, "utf8"), block, "messages"));
}

function installedVersion(who: string): string {
	const version = who === "erlang" ? findErlangVersion() : findActorPeerVersion(who);
	if (version !== undefined) return version;
	const install = who === "erlang" ? "apt-get install erlang-base" : "npm run bench:peers -- actors";
	console.error(`${who} is not installed. Run \`${install}\`, or choose other contestants with --who.`);
	process.exit(2);
}

function copyToEarlierRelease(): string {
	const files = ["with-skein.js", "skein-work.js", "workloads.js", "chain-loops.js"];
	const paths = files.map((name) => fileURLToPath(new URL(name, import.meta.url)));
	return createProject(flags.earlier ?? buildDirectory(EARLIER_COMMIT), paths);
}

async function measureRow(name: string): Promise<void> {
	const [title, workload, threads, peers] = ROWS[name]!;
	const isChain = name.startsWith("chain");
	// A chain of 0.3.0 takes so long that Skein would release its spare memory between two rounds.
	const [ours, ...against] = ["skein", ...(isChain ? [] : ["0.3.0"]), ...peers]
		.filter((who) => flags.who.includes(who))
		.flatMap((who) => entrantsOf(who, { workload, threads }));
	if (ours === undefined) return;
	// A round of the chain must span its garbage collections, and it reuses memory only after each thread has run it a few times.
	// Its loops run at one of two speeds on a shared machine, so the median needs more rounds.
	const length = isChain ? 1_500 : 450;
	const measure = { kind: "throughput", inFlight: 1, warmUp: 4 } as const;
	const rounds = flags.quick
		? { rounds: 3, length: (2 * length) / 3, retryBudgetMs: 0 }
		: { rounds: isChain ? 15 : 5, length, retryBudgetMs: 1_500 };
	const row = await runSubject(
		{ area: "actors", title, measure, ours, against },
		{ ...rounds, profile: flags.profile },
	);
	rows.push(row);
	const figures = [row.ours, ...row.against].map((one) => `${one.name} ${formatFigure(one.median, "/s")}`);
	console.error(`${name}: ${figures.join(" · ")}`);
}

function entrantsOf(who: string, options: { workload: string; threads: number }): Entrant[] {
	switch (who) {
		case "skein":
			return [{ name: who, module: "actors/with-skein.js", options }];
		case "0.3.0":
			return [{ name: who, module: pathToFileURL(join(earlier!, "with-skein.js")).href, options }];
		case "erlang":
			return [{ name: who, module: "actors/with-erlang.js", options }];
		case "plain":
			return [{ name: "plain calls", module: "actors/with-plain-calls.js" }];
		case "piscina":
			return [1, 64].map((tasksPerThread) => ({
				name: who,
				module: "local/piscina.js",
				options: { ...options, tasksPerThread },
			}));
		default:
			return [{ name: who, module: "actors/with-library.js", options: { ...options, library: who } }];
	}
}

function toBlock(): string {
	const { cores, cpu, node } = describeMachine();
	const peers = [...versions, ["piscina", versionOf("piscina")]].map((pair) => pair.join(" ")).join(", ");
	return [
		`Measured ${new Date().toISOString().slice(0, 10)} on ${cores} × ${cpu}, Node ${node}; ${peers}.` +
			(flags.quick ? " **A quick run: short rounds, for orientation only.**" : ""),
		"",
		"| what | Skein | 0.3.0 | Erlang/OTP | fastest peer in Node.js |",
		"|---|---|---|---|---|",
		...rows.map(toLine),
		"",
	].join("\n");
}

function toLine(row: Row): string {
	const cell = (peer: PeerFigure | undefined): string =>
		peer ? `${formatFigure(peer.median, "/s")}, **${formatRatio(peer.ratio.median)}** ${formatSpread(peer.ratio)}` : "";
	const columns = ["0.3.0", "erlang"].map((who) => row.against.find(({ name }) => name === who));
	const [fastest] = row.against.filter((peer) => !columns.includes(peer)).sort((a, b) => b.median - a.median);
	const ours = formatFigure(row.ours.median, "/s") + (isNoisy(row) ? " †" : "");
	return `| ${[row.title, ours, ...columns.map(cell), fastest ? `${fastest.name} ${cell(fastest)}` : ""].join(" | ")} |`;
}
