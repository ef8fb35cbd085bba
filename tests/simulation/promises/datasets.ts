/** The promises of docs/DATASETS.md. Each run draws a plan and a way to run it, and compares it with the methods of arrays. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { distributed, isSkeinError, place } from "skein";
import { type Dataset, fromItems } from "skein/data";
import type { World } from "skein/testing";
import { expect } from "vitest";
import {
	type Change,
	crashAndJoin,
	drain,
	hasJoined,
	NODES,
	pauseUpTo,
	pick,
	stopAndJoin,
	stopAndJoinWithin,
} from "./changes.js";
import { begin, numbers, type Proofs, pause, stays, staysOf, until, withoutFaults } from "./notes.js";

interface Row {
	readonly id: number;
	/** Long enough in most runs for blocks to stay on their nodes. */
	readonly text: string;
}

const rarely = <T>(value: T): T | undefined => (Math.random() < 0.15 ? value : undefined);
const below = (limit: number): number => Math.floor(Math.random() * limit);

/** The first step of each plan. It notes each row. */
const enter = distributed(async (row: Row): Promise<Row> => {
	begin(row.id);
	await pauseUpTo(run.longest);
	if (row.id === run.throwsAt) throw new RangeError(`bad ${row.id}.`);
	return row;
});
/** Notes the tasks of later stages. */
const pass = distributed(async (rows: Row[]): Promise<Row[]> => {
	begin(0);
	await pauseUpTo(run.longest);
	return rows;
});
const isWanted = distributed(({ id }: Row): boolean => id % 5 !== 0);
const twice = distributed((row: Row): Row[] => (row.id % 3 === 0 ? [row, { ...row, id: row.id + 1_000 }] : [row]));
const keyOf = distributed(({ id }: Row): number => (id * 7) % run.keys);
/** It is associative, but not commutative. */
const concat = distributed((a: Row, b: Row): Row => ({ id: a.id + b.id, text: a.text + b.text }));
const rowOfGroup = distributed(({ value }: { value: Row }): Row => value);
const EMPTY: Row = { id: 0, text: "" };

const STEPS = {
	filter: { dataset: (rows) => rows.filter(isWanted), array: (rows) => rows.filter(({ id }) => id % 5 !== 0) },
	flatMap: { dataset: (rows) => rows.flatMap(twice), array: (rows) => rows.flatMap((row) => twice(row)) },
	stage: { dataset: (rows) => rows.mapBatches(pass, { place: place() }), array: (rows) => rows },
	sortBy: {
		dataset: (rows) => rows.sortBy(keyOf).mapBatches(pass),
		array: (rows) => rows.toSorted((a, b) => keyOf(a) - keyOf(b)),
	},
	groupBy: {
		dataset: (rows) => rows.groupBy(keyOf).reduce(EMPTY, concat, concat).map(rowOfGroup).mapBatches(pass),
		array: (rows): Row[] =>
			numbers(run.keys)
				.map((next) => rows.filter((row) => keyOf(row) === next - 1))
				.filter((group) => group.length > 0)
				.map((group) => group.reduce((a, b) => concat(a, b))),
	},
} satisfies Record<string, { dataset(rows: Dataset<Row>): Dataset<Row>; array(rows: Row[]): Row[] }>;

function drawPlan(maxLength: number) {
	const length = rarely(pick([0, 3])) ?? maxLength;
	return {
		length,
		textLength: rarely(1) ?? pick([20_000, 70_000, 70_000]),
		partitionSize: pick([undefined, 100_000, 100_000, 300_000]),
		isAsync: rarely(true),
		steps: numbers(pick([0, 1, 2, 2, 3])).map(() => pick(Object.keys(STEPS) as (keyof typeof STEPS)[])),
		keys: pick([1, 3, 50]),
		longest: pick([5, 300, 3_000]),
		limit: 1 + below(length),
		throwsAt: length > 0 ? rarely(1 + below(length)) : undefined,
		abortsAfter: rarely(3_000 * Math.random() ** 3),
	};
}

let run: ReturnType<typeof drawPlan> & {
	ending?: string;
	/** The nodes that the program has stopped, drained or killed. */
	readonly changed: string[];
	/** Whether a writer was run again after a failure. */
	isRepeated?: boolean;
	isOver?: boolean;
};

/** Short enough for the message of a failed test. */
const brief = (rows: readonly Row[]): string[] =>
	rows.map(({ id, text }) => `${id}: ${text.length} ${text.replaceAll("x", "")}`);

function createRows(): { dataset: Dataset<Row>; wanted: Row[] } {
	const { length, textLength, partitionSize, isAsync, steps } = run;
	const items = numbers(length).map((id) => ({ id, text: `${id},`.padEnd(textLength, "x") }));
	async function* slowly(): AsyncGenerator<Row> {
		for (const item of items) yield await pauseUpTo(200).then(() => item);
	}
	const input = isAsync ? { [Symbol.asyncIterator]: slowly } : items;
	const first = fromItems(input, partitionSize === undefined ? {} : { partitionSize }).map(enter);
	return {
		dataset: steps.reduce((rows, name) => STEPS[name].dataset(rows), first),
		wanted: steps.reduce((rows, name) => STEPS[name].array(rows), items),
	};
}

const drawSignal = (): AbortSignal => {
	const controller = new AbortController();
	if (run.abortsAfter !== undefined) setTimeout(() => controller.abort(), run.abortsAfter);
	return controller.signal;
};

/** Returns whether the job succeeded. It may fail only for a reason that the run has given it. */
async function succeeds(job: Promise<unknown>): Promise<boolean> {
	try {
		await job;
		return true;
	} catch (error) {
		if (error instanceof RangeError) expect(error.message).toContain(`bad ${run.throwsAt}.`);
		else if (run.abortsAfter === undefined || !isSkeinError(error, "SKEIN_TASK_CANCELLED")) throw error;
		return false;
	}
}

async function expectRows(): Promise<void> {
	const { dataset, wanted } = createRows();
	const options = { signal: drawSignal() };
	const endings = {
		toArray: async () => expect(brief(await dataset.toArray(options))).toEqual(brief(wanted)),
		count: async () => expect(await dataset.count(options)).toBe(wanted.length),
		take: async () => expect(brief(await dataset.take(run.limit, options))).toEqual(brief(wanted.slice(0, run.limit))),
		async reduce() {
			const all = wanted.reduce((a, b) => concat(a, b), EMPTY);
			expect(brief([await dataset.reduce(EMPTY, concat, concat, options)])).toEqual(brief([all]));
		},
		async loop() {
			const read: Row[] = [];
			for await (const row of dataset) {
				if (read.push(row) === run.limit) break;
				await pauseUpTo(run.longest);
			}
			expect(brief(read)).toEqual(brief(wanted.slice(0, run.limit)));
		},
	};
	const ending = pick(["toArray", "toArray", "count", "take", "reduce", "loop"] as const);
	run.ending = ending;
	if ((await succeeds(endings[ending]())) && ending !== "take" && ending !== "loop")
		expect(run.throwsAt).toBeUndefined();
}

const EARLIER = { "part-000000.jsonl": '{"id":0,"text":""}\n', "part-000099.jsonl": '{"id":99,"text":""}\n' };

/** The files are real, and simulated time waits for them. */
async function expectFiles(): Promise<void> {
	const directory = mkdtempSync(join(tmpdir(), "skein-explored-"));
	const read = (): Record<string, string> =>
		Object.fromEntries(
			readdirSync(directory)
				.sort()
				.map((name) => [name, readFileSync(join(directory, name), "utf8")]),
		);
	try {
		const { dataset, wanted } = createRows();
		const ending = pick(["file", "directory", "resume", "resume"]);
		if (ending === "resume" && run.length > 0) run.throwsAt ??= 1 + below(run.length);
		const earlier = pick([{}, ending === "file" ? { "part-000000.jsonl": EARLIER["part-000000.jsonl"] } : EARLIER]);
		run.ending = `${ending} over ${Object.keys(earlier).length} files`;
		for (const [name, text] of Object.entries(earlier)) writeFileSync(join(directory, name), text);
		const address = ending === "file" ? join(directory, "part-000000.jsonl") : `${directory}/`;
		const write = () => dataset.writeJsonl(address, { signal: drawSignal(), resume: ending === "resume" });
		if (await succeeds(write())) expect(run.throwsAt).toBeUndefined();
		else {
			// An abort after the last byte of one file leaves the earlier file or the new one.
			const isLate = ending === "file" && run.abortsAfter !== undefined && !isDeepStrictEqual(partsOf(read()), earlier);
			if (isLate) expect(rowsIn(read())).toEqual(brief(wanted));
			else if (ending !== "resume" || earlier === EARLIER) expect(partsOf(read())).toEqual(earlier);
			Object.assign(run, { throwsAt: undefined, abortsAfter: undefined, isRepeated: true });
			await write();
		}
		// A node that was given up may still write.
		await pause(10_000);
		expect(read()).not.toHaveProperty([".skein-incomplete"]);
		expect(rowsIn(read())).toEqual(brief(wanted));
	} finally {
		rmSync(directory, { recursive: true, force: true });
	}
}

const partsOf = (files: Record<string, string>) =>
	Object.fromEntries(Object.entries(files).filter(([name]) => !name.startsWith(".")));

function rowsIn(files: Record<string, string>): string[] {
	const lines = Object.values(partsOf(files)).flatMap((text) => text.split("\n").slice(0, -1));
	return brief(lines.map((line) => JSON.parse(line)));
}

/** A lost block of a later stage is recomputed from the input, wherever its first stage has run. */
function expectFewRepeats(world: World): void {
	const hit = [...run.changed, ...world.faults().map(({ node }) => node)];
	const hasStages = run.steps.some((name) => name !== "filter" && name !== "flatMap");
	if (run.isRepeated === true || (hasStages && hit.length > 0)) return;
	for (const id of numbers(run.length)) {
		const unharmed = staysOf(id).filter(({ node }) => !hit.includes(node));
		expect(unharmed.length, `the runs of row ${id} on nodes without a fault`).toBeLessThanOrEqual(1);
	}
}

/** Makes up to three changes while the job runs, mostly to a node on which a function has just begun. */
async function changeNodes(world: World, changes: readonly Change[]): Promise<void> {
	for (const _ of numbers(changes.length === 0 ? 0 : pick([1, 2, 3]))) {
		const begun = stays.length + below(1.5 * run.length);
		await until("functions begin", () => stays.length > begun || run.isOver === true);
		await pauseUpTo(run.longest);
		if (run.isOver === true) return;
		const node = rarely(pick(NODES)) ?? stays.at(-1)!.node;
		run.changed.push(node);
		await pick(changes)(world, node);
		await until(`${node} joins`, () => hasJoined(world, node));
	}
}

const withPlan =
	(job: () => Promise<void>, maxLength: number, changes: readonly Change[] = []) =>
	async (world: World) => {
		run = { ...drawPlan(maxLength), changed: [] };
		const plan = { ...run };
		try {
			await Promise.all([
				job().finally(() => {
					run.isOver = true;
				}),
				changeNodes(world, changes),
			]);
			await until("no call is pending", () => world.program.metrics().pending === 0);
			expectFewRepeats(world);
		} catch (error) {
			(error as Error).message += `\nThe plan: ${JSON.stringify({ ...run, ...plan })}`;
			throw error;
		}
	};

const CHANGES = [crashAndJoin, crashAndJoin, stopAndJoin, stopAndJoinWithin(10), drain];

export const DATASET_PROOFS: Proofs = {
	"Each row once": withPlan(expectRows, 40),
	"Lost nodes": withoutFaults(withPlan(expectRows, 40, CHANGES)),
	"Whole output": withPlan(expectFiles, 6),
	"Whole output: while nodes come and go": withoutFaults(withPlan(expectFiles, 6, CHANGES)),
};
