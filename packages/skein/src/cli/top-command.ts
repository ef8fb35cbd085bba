/** `skein top`: what is wrong now, and then the nodes and functions that have most to do, by what they count from one second to the next. */
import { type NodeView, realClock, wait } from "@skein/kernel";
import {
	askAround,
	findChanges,
	findTroubles,
	lookAround,
	type Report,
	type Sight,
	sayCalm,
} from "@skein/telemetry/sight";
import { askCluster, JOIN_FLAGS } from "./ask-cluster.js";
import { parseFlags, UsageError } from "./parse-flags.js";
import { eachSecond, printTable, writeHeld } from "./printing.js";
import { complain } from "./task-commands.js";
import { plainText, print } from "./terminal.js";

const USAGE = "usage: skein top [options]; if the output is not a terminal, it samples for one second and prints once";
/** Rows of each table. */
const MOST = 20;
const PAUSE = 1_000;

interface Look {
	readonly at: number;
	readonly sights: readonly Sight[];
}

export async function topCommand(args: string[]): Promise<number> {
	const { flags, positionals, help } = parseFlags(args, JOIN_FLAGS, USAGE);
	if (help !== undefined) {
		print(help);
		return 0;
	}
	if (positionals.length > 0) throw new UsageError(`unexpected "${positionals[0]}"\n${USAGE}`);
	return askCluster(flags, async (answer) => {
		const { runtime } = answer;
		const look = async () => ({ ...(await lookAround(runtime, { most: 0 })), at: realClock.now() });
		let before = await look();
		// The first rates are those of a second, too.
		if (answer.nodes.length > 0) await wait(realClock, PAUSE);
		return eachSecond(process.stdout.isTTY, async () => {
			const [now, { answers }] = await Promise.all([look(), askAround<Report>(runtime, "$skein/report")]);
			const troubles = findTroubles(answers);
			for (const { text, remedy } of troubles) print(plainText(`! ${text}${remedy ? ` Suggestion: ${remedy}.` : ""}`));
			if (troubles.length === 0 && answers.length > 0) print(sayCalm(answers));
			for (const { text } of findChanges(answers)) print(plainText(`> ${text}`));
			print();
			printActivity(runtime.nodes().slice(1), before, now);
			before = now;
			return complain(answer, now);
		});
	});
}

function printActivity(nodes: readonly NodeView[], before: Look, now: Look): void {
	const seconds = (now.at - before.at) / 1000;
	const rate = (later: number, earlier = later): string => String(Math.round(Math.max(0, later - earlier) / seconds));
	const completed = (look: Look, name: string): number | undefined =>
		look.sights.find(({ by }) => by === name)?.metrics.completed;
	const waiting = now.sights.reduce((sum, { pending }) => sum + pending, 0);
	const running = nodes.reduce((sum, node) => sum + node.running, 0);
	print(`${nodes.length} ${nodes.length === 1 ? "node" : "nodes"}, ${running} running, ${waiting} waiting\n`);
	printTable(
		[...nodes]
			.sort((one, other) => other.running - one.running)
			.slice(0, MOST)
			.map((node) => ({
				node: node.name,
				threads: String(node.threads),
				running: String(node.running),
				"calls/s": rate(completed(now, node.name) ?? 0, completed(before, node.name)),
				...writeHeld(node),
				state: node.draining ? "draining" : node.busy === true ? "busy" : "ready",
			})),
	);
	const then = countFunctions(before.sights);
	const functions = [...countFunctions(now.sights)].map(([name, { open, ok, failed }]) => {
		const earlier = then.get(name) ?? { ok: 0, failed: 0 };
		return { name, open, ok, failed, earlier, lately: ok + failed - earlier.ok - earlier.failed };
	});
	if (functions.length > 0) print();
	printTable(
		functions
			.sort((one, other) => other.lately - one.lately || other.open - one.open || other.ok - one.ok)
			.slice(0, MOST)
			.map(({ name, open, ok, failed, earlier }) => ({
				function: name,
				open: String(open),
				"ok/s": rate(ok, earlier.ok),
				"failed/s": rate(failed, earlier.failed),
				ok: String(ok),
				failed: String(failed),
			})),
	);
}

interface Count {
	open: number;
	ok: number;
	/** However they ended otherwise. */
	failed: number;
}

/** The calls of all programs together, by function. */
function countFunctions(sights: readonly Sight[]): Map<string, Count> {
	const all = new Map<string, Count>();
	for (const { function: name, open, ok, threw, cancelled, lost } of sights.flatMap(
		({ metrics }) => metrics.functions,
	)) {
		if (name.startsWith("$skein/")) continue;
		const count = all.get(name) ?? { open: 0, ok: 0, failed: 0 };
		count.open += open;
		count.ok += ok;
		count.failed += threw + cancelled + lost;
		all.set(name, count);
	}
	return all;
}
