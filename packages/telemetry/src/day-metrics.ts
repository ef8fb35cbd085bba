/**
 * Persists a day of metrics of a node, and of the functions that its program and tasks have called, in a file, so that a restart does not lose it.
 *
 * F1  the file has a line of JSON for each five minutes. It has at most two days, and 100 functions for each line, which is about 4 MB.
 * F2  its first line names the format. A file of a later version stays as it is, and the node keeps its metrics in memory.
 */
import { appendFileSync, existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { type Clock, realClock, realDate, retryWhileOpenSync } from "@skein/kernel";
import { parseHttpAddress } from "@skein/kernel/http";
import type { FunctionState, Runtime } from "@skein/runtime";

export const STEP_MS = 300_000;
const STEP_COUNT = 288;
const HEAD = JSON.stringify({ format: "skein-figures", version: 1 });

/** The calls of one function in five minutes: those that ended, that failed, the milliseconds that they ran together, and how many waited and were open at the end. */
type Counts = readonly [ended: number, failed: number, ran: number, waiting: number, open: number];

/** The tasks that ran in the node, those that waited for a thread, and the MiB of its process. */
export type NodeCounts = readonly [running: number, queued: number, memory: number];

/** The node in one step of the day. */
export interface NodeStep {
	/** Milliseconds since 1970. */
	readonly at: number;
	readonly node: NodeCounts;
}

interface Row extends NodeStep {
	readonly functions: Readonly<Record<string, Counts>>;
}

/** One function in one step of the day. */
export interface DayStep {
	readonly at: number;
	readonly counts: Counts;
}

export class DayMetrics {
	readonly #file: string | undefined;
	#rows: Row[] = [];
	/** How many lines the file has. 0 at the start and after a failed write, when the last line may be cut. All are then written again. */
	#lines = 0;

	/** @param file undefined if nothing is to be stored */
	constructor(file: string | undefined, now: number) {
		const [head, ...lines] = file !== undefined && existsSync(file) ? readFileSync(file, "utf8").split("\n") : [HEAD];
		// A crash of the machine can leave the file empty.
		if (head !== HEAD && head !== "") return;
		this.#file = file;
		this.#rows = lines.flatMap(readRow).filter(({ at }) => at > now - STEP_COUNT * STEP_MS);
	}

	/** Called every five minutes. @throws if the file cannot be written */
	add(functions: readonly FunctionState[], node: NodeCounts, at: number): void {
		const counted = functions.filter(({ ended, open }) => ended + open > 0);
		const row: Row = {
			at,
			node,
			functions: Object.fromEntries(
				counted.map(({ function: name, ended, failed, ran, waiting, open }) => [
					name,
					[ended, failed, Math.round(ran), waiting?.count ?? 0, open],
				]),
			),
		};
		this.#rows.push(row);
		if (this.#rows.length > STEP_COUNT) this.#rows.shift();
		if (this.#file !== undefined) this.#write(this.#file, row);
	}

	of(name: string): readonly DayStep[] {
		return this.#rows.flatMap(({ at, functions: { [name]: counts } }) =>
			counts === undefined ? [] : [{ at, counts }],
		);
	}

	ofNode(): readonly NodeStep[] {
		return this.#rows.map(({ at, node }) => ({ at, node }));
	}

	#write(file: string, row: Row): void {
		const lines = this.#lines;
		this.#lines = 0;
		if (lines > 0 && lines < 2 * STEP_COUNT) {
			appendFileSync(file, `${JSON.stringify(row)}\n`);
			this.#lines = lines + 1;
			return;
		}
		mkdirSync(dirname(file), { recursive: true });
		writeFileSync(`${file}.new`, `${[HEAD, ...this.#rows.map((one) => JSON.stringify(one))].join("\n")}\n`);
		retryWhileOpenSync(() => renameSync(`${file}.new`, file));
		this.#lines = this.#rows.length;
	}
}

function readRow(line: string): Row[] {
	try {
		return [JSON.parse(line) as Row];
	} catch {
		return [];
	}
}

const days = new WeakMap<Runtime, DayMetrics>();

/**
 * Makes a node with a control address record a day of metrics.
 * @param control its control address. With port 0 nothing is stored, because the node has another port after a restart
 * @returns a function that stops it
 */
export function recordDay(runtime: Runtime, control: string, clock: Clock = realClock): () => void {
	const { port } = parseHttpAddress("control", control);
	const metrics = openDay(port === 0 ? undefined : `.skein/figures-${port}.jsonl`);
	days.set(runtime, metrics);
	let hasWarned = false;
	const add = (): void => {
		timer = clock.schedule(STEP_MS, add);
		try {
			const { running, queued } = runtime.metrics();
			const memory = Math.round(process.memoryUsage.rss() / 2 ** 20);
			metrics.add(runtime.insight?.symptoms().functions ?? [], [running, queued, memory], realDate());
		} catch (error) {
			// The disk may be full. The next step tries again.
			if (!hasWarned) warn(error);
			hasWarned = true;
		}
	};
	let timer = clock.schedule(STEP_MS, add);
	return () => timer.cancel();
}

function openDay(file: string | undefined): DayMetrics {
	try {
		return new DayMetrics(file, realDate());
	} catch (error) {
		warn(error);
		return new DayMetrics(undefined, realDate());
	}
}

const warn = (error: unknown): void =>
	process.emitWarning(`could not store this node's metrics history: ${(error as Error).message}`, {
		type: "SkeinWarning",
	});

export const dayOf = (runtime: Runtime, name: string): readonly DayStep[] => days.get(runtime)?.of(name) ?? [];

export const nodeDayOf = (runtime: Runtime): readonly NodeStep[] => days.get(runtime)?.ofNode() ?? [];

/** Adds what several nodes have counted in the same five minutes. */
export function mergeDays(days: readonly (readonly DayStep[])[]): readonly DayStep[] {
	const sums = new Map<number, DayStep>();
	for (const { at, counts } of days.flat()) {
		const step = Math.floor(at / STEP_MS) * STEP_MS;
		const sum = sums.get(step)?.counts ?? [0, 0, 0, 0, 0];
		const add = (index: 0 | 1 | 2 | 3 | 4): number => sum[index] + counts[index];
		sums.set(step, { at: step, counts: [add(0), add(1), add(2), add(3), add(4)] });
	}
	return [...sums.values()].sort((one, other) => one.at - other.at);
}
