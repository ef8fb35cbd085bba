/**
 * Measures the gateway's WebSockets side by side with a plain `ws` server: `npm run bench:sockets`.
 * Flags: `--quick`, `--connections N` (within `ulimit -n` and the range of local ports), `--docs FILE`.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { parseArgs } from "node:util";
import { formatFigure, formatRatio, formatSpread } from "../harness/format-figure.js";
import { describeMachine } from "../harness/machine.js";
import { median } from "../harness/median.js";
import { pasteTable } from "../harness/paste-table.js";
import { type Contender, startPlain, startSkein } from "./contenders.js";

const { values: flags } = parseArgs({
	options: { quick: { type: "boolean" }, connections: { type: "string" }, docs: { type: "string" } },
});
const CONNECTIONS = Number(flags.connections ?? (flags.quick ? 2_000 : 10_000));
const [ROUNDS, ROUND_MS] = flags.quick ? [1, 300] : [5, 1_000];
const LISTENERS = 1_000;
const TEXT = "x".repeat(100);
/** Fewer than the servers' backlog. */
const CONCURRENT_HANDSHAKES = 100;

setTimeout(() => {
	throw new Error("the benchmark has not ended in 10 minutes; a listener may have missed an event");
}, 600_000).unref();

const lines = [...(await speeds()), await memory()];
const { cores, cpu, node } = describeMachine();
const block = [
	`Measured ${new Date().toISOString().slice(0, 10)} on ${cores} × ${cpu}, Node ${node}.` +
		(flags.quick ? " **A quick run: its figures mean little.**" : ""),
	"",
	"| what | Skein | plain `ws` | against `ws` (min–max) |",
	"|---|---|---|---|",
	...lines,
	"",
].join("\n");
console.log(block);
if (flags.docs !== undefined) writeFileSync(flags.docs, pasteTable(readFileSync(flags.docs, "utf8"), block, "sockets"));

async function speeds(): Promise<string[]> {
	const both = [await startSkein(), await startPlain()];
	const call = await inTurns(both.map((one) => () => one.say(0, TEXT)));
	const [ours, theirs, more] = [...call.ms, call.ms[0]! - call.ms[1]!].map((ms) => `${ms.toFixed(2)} ms`);
	const rows = [`| a call and its result | ${ours} | ${theirs} | **${more} more** |`];
	const audiences = await Promise.all(both.map((one) => addListeners(one, LISTENERS)));
	for (const count of [1, 20]) {
		const { ms, ratio } = await inTurns(audiences.map((deliver) => () => deliver(count)));
		const rates = ms.map((one) => formatFigure((1_000 * count * LISTENERS) / one, "/s")).join(" | ");
		const what = `events delivered to 1,000 listeners, ${count === 1 ? "one at a time" : `in bursts of ${count}`}`;
		rows.push(`| ${what} | ${rates} | **${formatRatio(ratio.median)}** ${formatSpread(ratio)} |`);
	}
	for (const one of both) await one.stop();
	return rows;
}

async function memory(): Promise<string> {
	const sizes: number[] = [];
	for (const start of [startSkein, startPlain]) {
		const one = await start();
		const before = await one.residentBytes();
		const deliver = await addListeners(one, CONNECTIONS);
		await deliver(1);
		sizes.push(((await one.residentBytes()) - before) / CONNECTIONS);
		await one.stop();
	}
	const what = `resident memory for each of ${CONNECTIONS.toLocaleString("en")} listening connections, garbage included`;
	const cells = sizes.map((bytes) => `${(bytes / 1_000).toFixed(1)} KB`).join(" | ");
	return `| ${what} | ${cells} | **${formatRatio(sizes[0]! / sizes[1]!)}** |`;
}

/** Returns a function that broadcasts some events, and resolves when all listeners have them. */
async function addListeners(one: Contender, listeners: number): Promise<(count: number) => Promise<unknown>> {
	let missing = 0;
	let onDelivered: () => void;
	const onEvent = (): void => {
		if (--missing === 0) onDelivered();
	};
	for (let left = listeners; left > 0; left -= CONCURRENT_HANDSHAKES)
		await Promise.all(Array.from({ length: Math.min(left, CONCURRENT_HANDSHAKES) }, () => one.listen(onEvent)));
	return (count) => {
		missing = count * listeners;
		const delivered = new Promise<void>((resolve) => {
			onDelivered = resolve;
		});
		return Promise.all([delivered, one.say(count, TEXT)]);
	};
}

/** The median time of Skein's work and of the plain server's, after a round to warm up, and the ratio of their speeds. */
async function inTurns(works: readonly (() => Promise<unknown>)[]) {
	const rounds: number[][] = [];
	while (rounds.length <= ROUNDS) rounds.push([await meanMs(works[0]!), await meanMs(works[1]!)]);
	rounds.shift();
	return {
		ms: [0, 1].map((side) => median(rounds.map((round) => round[side]!)).median),
		ratio: median(rounds.map(([ours, theirs]) => theirs! / ours!)),
	};
}

async function meanMs(work: () => Promise<unknown>): Promise<number> {
	await work();
	const start = performance.now();
	let count = 0;
	for (; performance.now() - start < ROUND_MS; count += 1) await work();
	return (performance.now() - start) / count;
}
