/**
 * Calls that never end, and large files that are read at the same time: Skein compared with piscina and workerpool. Run
 * it by itself after `npm run build:bench`: `node benchmarks/dist/runaway/measure.js [seconds]`.
 *
 * Each contestant has a process of its own for each part and round, and they take turns. A run takes about 6 minutes,
 * and more than 3 however few the seconds are, so each turn is reported on stderr.
 */
import { fork } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { median } from "../harness/median.js";
import { type Contestant, contestants } from "./contestants.js";
import { ENDLESS, SHORT } from "./work.js";

const ROUNDS = 3;
const THREADS = 8;
/** One of this many calls never ends. */
const SHARE = 100;
const FILES = 60;

type Figures = Readonly<Record<string, number>>;

/** Each caller makes its next call when the last one has ended. */
async function throughput({ isValid, countRows }: Contestant, seconds: number): Promise<Figures> {
	// The threads start and load the functions before the time of any call is limited. This file has no rows.
	for (let turn = 0; turn < 4; turn += 1)
		await Promise.allSettled(Array.from({ length: 4 * THREADS }, () => countRows(["/dev/null", 0])));
	const [start, until] = [performance.now(), performance.now() + 1_000 * seconds];
	let [made, good, failed] = [0, 0, 0];
	const caller = async (): Promise<void> => {
		while (performance.now() < until) {
			made += 1;
			const isEndless = made % SHARE === 0;
			const response = await isValid(isEndless ? ENDLESS : SHORT).then(undefined, () => undefined);
			if (response === false) good += 1;
			else if (!isEndless) failed += 1;
		}
	};
	await Promise.all(Array.from({ length: THREADS }, caller));
	const rate = (good / (performance.now() - start)) * 1_000;
	return { "calls/s": rate, "good calls that failed, of 1,000": (1_000 * failed) / made };
}

/** The most memory that this process has had, in MiB. */
const peak = (): number => Number(/VmHWM:\s+(\d+)/.exec(readFileSync("/proc/self/status", "utf8"))![1]) / 1_024;

async function memory({ countRows }: Contestant, path: string, holds: number): Promise<Figures> {
	const start = performance.now();
	await Promise.all(Array.from({ length: FILES }, () => countRows([path, holds])));
	return { [`MiB, held for ${holds} ms`]: peak(), [`ms, held for ${holds} ms`]: performance.now() - start };
}

const [part, name = "", given = "", holds] = process.argv.slice(2);
if (part === "throughput" || part === "memory") {
	const contestant = await contestants[name]!(part === "throughput" ? THREADS : 1);
	const figures = await (part === "throughput"
		? throughput(contestant, Number(given))
		: memory(contestant, given, Number(holds)));
	process.send!(figures, () => process.exit());
} else {
	const directory = mkdtempSync(join(tmpdir(), "skein-bench-"));
	const path = join(directory, "rows.json");
	writeFileSync(
		path,
		JSON.stringify(Array.from({ length: 50_000 }, (_, id) => ({ id, name: `n${id}`, tags: [`a${id}`, `b${id}`] }))),
	);
	const measured = new Map<string, number[]>();
	for (let round = 0; round < ROUNDS; round += 1) {
		for (const [what, ...args] of [
			["throughput", part ?? "20"],
			["memory", path, "0"],
			["memory", path, "200"],
		] as const) {
			for (const one of Object.keys(contestants)) {
				if (what === "throughput" && one.includes("tasks")) continue;
				const child = fork(fileURLToPath(import.meta.url), [what, one, ...args]);
				const [figures] = (await once(child, "message")) as [Figures];
				console.error(`round ${round + 1} of ${ROUNDS}: ${one}: ${Object.keys(figures)[0]}`);
				for (const [unit, figure] of Object.entries(figures)) {
					const key = `${one}, ${unit}`;
					measured.set(key, [...(measured.get(key) ?? []), figure]);
				}
			}
		}
	}
	rmSync(directory, { recursive: true });
	for (const [key, figures] of measured) {
		const { median: middle, min, max } = median(figures);
		console.log(`${key}: ${Math.round(middle)} (${Math.round(min)}–${Math.round(max)})`);
	}
}
