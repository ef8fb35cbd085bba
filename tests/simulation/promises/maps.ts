/** The promises of docs/MAP.md. Each run draws a map's options, input and reader, and checks all promises. */
import { distributed, isSkeinError, type MapOutcome, place } from "skein";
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
import {
	begin,
	endOf,
	numbers,
	type Proofs,
	pause,
	stays,
	staysOf,
	until,
	untilStopped,
	withoutFaults,
	work,
} from "./notes.js";

interface Item {
	readonly index: number;
	/** In milliseconds. An item without it is synchronous, so that it can share a chunk. */
	readonly time: number | undefined;
	readonly throws: boolean;
}

function runItem({ index, time, throws }: Item): string | Promise<string> {
	const end = (): string => {
		if (throws) throw new RangeError(`bad ${index}.`);
		return `result ${index}`;
	};
	if (time !== undefined) return work(index, time).then(end);
	begin(index).ended = performance.now();
	return end();
}

const itemOnce = distributed((item: Item) => runItem(item));
const itemAgain = distributed({ idempotent: true }, (item: Item) => runItem(item));

const rarely = <T>(value: T): T | undefined => (Math.random() < 0.2 ? value : undefined);
const below = (limit: number): number => Math.floor(Math.random() * limit);

function drawMap() {
	const [waiting, throwing, longest] = [pick([0, 0.1, 0.1, 0.5, 1]), pick([0, 0, 0.05]), pick([5, 300, 3_000])];
	const items = numbers(pick([3, 30, 80, 80])).map((_, index) => ({
		index,
		time: Math.random() < waiting ? longest * Math.random() : undefined,
		throws: Math.random() < throwing,
	}));
	const input = pick(["array", "iterator", "async"] as const);
	return {
		items,
		input,
		inputThrowsAt: input === "array" ? undefined : rarely(below(items.length)),
		options: {
			ordered: pick([true, false]),
			concurrency: pick([undefined, undefined, 1, 4, 20]),
			chunk: pick([undefined, 1, 7, 7]),
		},
		isIdempotent: pick([true, false]),
		retries: pick([undefined, 0, 1, 1, 20]),
		limit: rarely(pick(["withTimeout", "withRunTimeout"] as const)),
		reader: pick(["await", "values", "outcomes", "outcomes"] as const),
		readsAfter: rarely(500 * Math.random()),
		readerPause: rarely(100),
		breaksAt: rarely(below(items.length)),
		abortsAfter: rarely(3_000 * Math.random() ** 3),
		/** `owner` is the task that runs the map, or else the runtime of the program. */
		abortsBy: pick(["map", "signal", "owner"] as const),
		taskOn: rarely(pick(NODES)),
	};
}

const LIMIT_MS = 200;
const INPUT_ERROR = new Error("the input is broken");
type Outcome = MapOutcome<Item, string>;

/** What the program and the task that runs the map share. Only a simulation can do so. */
let run: ReturnType<typeof drawMap> & {
	pulled: number;
	/** How often the input has ended, thrown or been closed. */
	inputEnds: number;
	readonly read: Outcome[];
	/** How often a node has crashed, or was cut off or frozen. */
	crashes: number;
	/** How often a node has stopped before its items could finish. */
	evictions: number;
	owner?: { abort(): void } | undefined;
	error?: unknown;
	hasLeft?: boolean;
	isAborted?: boolean;
	/** When the map was disposed of, and how many items had begun and were still running then. */
	disposed?: { readonly begun: number; readonly running: number[] };
};

function openInput(): Iterable<Item> | AsyncIterable<Item> {
	const { items, input, inputThrowsAt } = run;
	if (input === "array") return items;
	const close = (): IteratorResult<Item> => {
		run.inputEnds += 1;
		return { done: true, value: undefined };
	};
	const next = (): IteratorResult<Item> => {
		if (run.pulled === items.length) return close();
		if (run.pulled !== inputThrowsAt) return { done: false, value: items[run.pulled++]! };
		close();
		throw INPUT_ERROR;
	};
	if (input === "iterator") return { [Symbol.iterator]: () => ({ next, return: close }) };
	async function* slowly(): AsyncGenerator<Item> {
		let isOpen = true;
		try {
			for (;;) {
				if (Math.random() < 0.2) await pauseUpTo(100);
				isOpen = false;
				const step = next();
				if (step.done) return;
				isOpen = true;
				yield step.value;
			}
		} finally {
			if (isOpen) close();
		}
	}
	return slowly();
}

/** Runs the map, and notes what its reader gets. */
const readMap = distributed(async (): Promise<void> => {
	const { items, options, isIdempotent, retries, limit, reader, read } = run;
	const controller = new AbortController();
	let placer = place().waitForNodes().withSignal(controller.signal);
	if (isIdempotent && retries !== undefined) placer = placer.withRetries(retries);
	if (limit !== undefined) placer = placer[limit](LIMIT_MS);
	const map = placer.spawnMap(isIdempotent ? itemAgain : itemOnce, openInput(), options);
	const abort = (): void => {
		run.isAborted = !map.isFinished();
		({ map, signal: controller, owner: run.owner ?? map })[run.abortsBy].abort();
	};
	const timer = run.abortsAfter === undefined ? undefined : setTimeout(abort, run.abortsAfter);
	const outcomeOf = (value: string): Outcome => {
		const index = Number(value.split(" ")[1]);
		return { index, item: items[index]!, status: "ok", value };
	};
	if (run.readsAfter !== undefined) await pause(run.readsAfter);
	try {
		if (reader === "await") read.push(...(await map).map(outcomeOf));
		else {
			for await (const one of reader === "values" ? map : map.outcomes()) {
				read.push(typeof one === "string" ? outcomeOf(one) : one);
				run.hasLeft = read.length - 1 === run.breaksAt;
				if (run.hasLeft) break;
				if (run.readerPause !== undefined) await pauseUpTo(run.readerPause);
			}
		}
	} catch (error) {
		run.error = error;
	}
	clearTimeout(timer);
	await map[Symbol.asyncDispose]();
	const running = stays.filter(({ ended }) => ended === undefined).map(({ call }) => call);
	run.disposed = { begun: stays.length, running };
});

const retriesOfItem = (): number => (run.isIdempotent ? (run.retries ?? 2) : 0);

/** Returns the status that goes with the error. */
function expectFailure(index: number, error: unknown): string {
	if (error instanceof RangeError) {
		expect(error.message).toContain(`bad ${index}.`);
		return "threw";
	}
	if (isSkeinError(error, "SKEIN_TASK_LOST")) {
		if ((error as { mayHaveRun?: boolean }).mayHaveRun === false) expect(staysOf(index)).toEqual([]);
		const losses = run.crashes + (run.isIdempotent ? 0 : run.evictions);
		expect(losses, `item ${index} is lost: ${error.message}`).toBeGreaterThan(retriesOfItem());
		if (run.crashes === 0) expect(staysOf(index), `item ${index} is lost in a stop`).toHaveLength(1);
		return "lost";
	}
	if (run.isAborted === true && isSkeinError(error, "SKEIN_TASK_CANCELLED")) return "cancelled";
	if (run.limit === undefined || !isSkeinError(error, "SKEIN_TASK_DEADLINE")) throw error;
	if (run.limit === "withRunTimeout" && run.crashes === 0)
		expect(run.items[index]!.time).toBeGreaterThan(LIMIT_MS - 50);
	return "cancelled";
}

function expectOutcomes(): void {
	const { items, read, reader, error, inputThrowsAt } = run;
	const indexes = read.map(({ index }) => index);
	const isOrdered = run.options.ordered || reader === "await";
	expect(indexes).toEqual(isOrdered ? indexes.map((_, at) => at) : [...new Set(indexes)]);
	for (const { index, item, status, value, error } of read) {
		expect(item).toBe(items[index]);
		if (status !== "ok") expect(status).toBe(expectFailure(index, error));
		else expect([value, item.throws, staysOf(index).length > 0]).toEqual([`result ${index}`, false, true]);
	}
	const { itemIndex } = (error ?? {}) as { itemIndex?: number };
	if (error === undefined) {
		if (run.hasLeft !== true) expect([read.length, inputThrowsAt]).toEqual([items.length, undefined]);
	} else if (error === INPUT_ERROR) expect(read.length).toBe(reader === "await" ? 0 : inputThrowsAt);
	else if (itemIndex !== undefined) {
		expect(reader).not.toBe("outcomes");
		expectFailure(itemIndex, error);
		if (reader === "values" && isOrdered) expect(read.length).toBe(itemIndex);
	} else {
		if (run.isAborted !== true || !isSkeinError(error, "SKEIN_TASK_CANCELLED")) throw error;
		if (reader === "outcomes") expect(run.input).not.toBe("array");
	}
}

const hastyStop = stopAndJoinWithin(10);

/** Makes up to four changes while the map runs, mostly to the node on which an item has just begun. */
async function changeNodes(world: World, changes: readonly Change[]): Promise<void> {
	if (changes.length === 0) return;
	for (const _ of numbers(pick([1, 2, 4]))) {
		const begun = stays.length + below(8);
		await until("items begin", () => stays.length > begun || run.disposed !== undefined);
		if (run.disposed !== undefined) return;
		const node = rarely(pick(NODES)) ?? stays.at(-1)!.node;
		// The task that runs the map continues during the grace period.
		if (node === run.taskOn) return void world.cluster.runtimeOf(node)?.shutdown({ grace: "1h" });
		const change = pick(changes);
		if (change === crashAndJoin) run.crashes += 1;
		if (change === hastyStop) run.evictions += 1;
		await change(world, node);
		await until(`${node} joins`, () => hasJoined(world, node));
	}
}

async function expectPromises(world: World, changes: readonly Change[]): Promise<void> {
	run = { ...drawMap(), pulled: 0, inputEnds: 0, read: [], crashes: 0, evictions: 0 };
	const { items, taskOn, options } = run;
	const task = taskOn === undefined ? undefined : place().onNode(taskOn).spawnFn(readMap);
	// The changes need the runtime of the program.
	const mayShutDown = task === undefined && changes.length === 0;
	run.owner = mayShutDown ? { abort: () => void world.program.shutdown({ grace: pick([0, 500]) }) } : task;
	const [end] = await Promise.all([endOf(task ?? readMap()), changeNodes(world, changes)]);
	await pause(500);
	if (run.crashes === 0) await untilStopped(world);
	for (const { kind } of world.faults()) run[kind === "stop" ? "evictions" : "crashes"] += 1;
	const { crashes, evictions } = run;
	const repeats = run.isIdempotent ? Math.min(crashes, retriesOfItem()) + evictions : 0;
	expect(items.filter(({ index }) => staysOf(index).length > 1 + repeats)).toEqual([]);
	expect(world.program.metrics().pending).toBe(0);
	if (world.faults().some(({ node }) => node === taskOn)) return;
	expect([undefined, run.abortsBy === "owner" && "SKEIN_TASK_CANCELLED"]).toContain(end);
	expectOutcomes();
	if (run.pulled > 0) await until("the input is closed", () => run.inputEnds > 0);
	expect(run.inputEnds).toBeLessThanOrEqual(1);
	// The map does not wait for an item that has timed out or was lost, nor after a shutdown.
	if (crashes + evictions > 0 || run.limit !== undefined || (mayShutDown && run.abortsBy === "owner")) return;
	expect(run.disposed).toEqual({ begun: stays.length, running: [] });
	for (const { began } of stays) {
		const running = stays.filter((stay) => stay.began <= began && began < stay.ended!);
		expect(running.length).toBeLessThanOrEqual(options.concurrency ?? Number.POSITIVE_INFINITY);
	}
}

const withPlan = (changes: readonly Change[]) => (world: World) =>
	expectPromises(world, changes).catch((error: Error) => {
		const { items, read, owner, ...rest } = run;
		error.message += `\nThe map of ${items.length} items, of which ${read.length} were read: ${JSON.stringify(rest)}`;
		throw error;
	});

export const MAP_PROOFS: Proofs = {
	"One outcome for each item": withPlan([]),
	"At most once": withoutFaults(withPlan([crashAndJoin, crashAndJoin, hastyStop])),
	"Planned stops": withoutFaults(withPlan([stopAndJoin, hastyStop, drain])),
};
