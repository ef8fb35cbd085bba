// Tests partial results, the streams of inner steps, races inside steps, and waits inside locks. The time is simulated.
import { Readable } from "node:stream";
import { setTimeout as pause } from "node:timers/promises";
import { actor, actorOf, currentTask, distributed, place, spawnFn, spawnMap } from "skein";
import {
	continueAsNew,
	currentRun,
	currentStep,
	type DurableOptions,
	type DurableRun,
	durable,
	type StreamItem,
	sleep,
	step,
	waitFor,
} from "skein/durable";
import { explore, type TestCluster } from "skein/testing";
import { expect, it } from "vitest";

let log: unknown[] = [];
let warnings = "";
let body: () => unknown;
const workflow = distributed({ idempotent: true }, async () => body());
/** A warning comes only once for each function. */
const otherWorkflow = distributed({ idempotent: true }, async () => body());

function check(
	code: () => unknown,
	test: (run: DurableRun, cluster: TestCluster) => Promise<void>,
	{
		cache = "warm",
		nodes = 1,
		fn = workflow,
		...options
	}: DurableOptions & { readonly cache?: "warm" | "cold"; readonly nodes?: number; readonly fn?: typeof workflow } = {},
): Promise<void> {
	// Most warnings come only once, so they must still count when `explore` repeats a failed run.
	warnings = "";
	return explore(
		async ({ cluster }) => {
			[log, body] = [[], code];
			// The simulator has replaced it, and restores it.
			process.emitWarning = (message): void => {
				warnings += message;
			};
			await test(await durable({ retries: 0, ...options }).spawnFn(fn), cluster);
		},
		{ faults: false, runs: 1, nodes, workflows: { cache } },
	);
}

const endOf = (run: DurableRun): Promise<unknown> =>
	Promise.race([run.result().catch((error) => error.code ?? error.message), pause(20_000, "hangs")]);

async function logged(what: unknown): Promise<void> {
	while (!log.includes(what)) await pause(50);
}

/** The first call takes long, and returns early when the signal fires. */
const copy = (signal: AbortSignal): Promise<string> =>
	pause(log.push("copy") === 1 ? 60_000 : 1, "all", { signal }).catch(() => "part");
const copies = distributed(() => copy(currentTask().signal));

it.each<[string, () => unknown, string]>([
	["has read its signal", () => copy(currentStep().signal), "SKEIN_DURABLE_CANCELLED"],
	["has caught the abort of its call", () => spawnFn(copies).catch(() => "part"), "SKEIN_DURABLE_CANCELLED"],
	["has never read its signal", () => log.push("copy") && pause(2_000, "all"), "all"],
])("W5 the outcome of a step that returns after a cancel, and %s", (_, work, outcome) =>
	check(
		() => step("copy", work),
		async (run) => {
			await logged("copy").then(() => run.cancel());
			expect(await endOf(run)).toBe(outcome);
		},
		{ onCancel: "throw" },
	),
);

it("W5 a function that has read its signal before a suspension, and returns early in a deploy, runs again", () =>
	check(
		async () => {
			const { signal } = currentTask();
			await sleep("3s");
			return copy(signal);
		},
		async (run, cluster) => {
			await logged("copy").then(() => cluster.deploy());
			expect(await endOf(run)).toBe("all");
		},
	));

const double = distributed((n: number) => 2 * n);

it.each<[string, () => unknown]>([
	["has never read its signal", () => undefined],
	["has only mapped over a stream", () => spawnMap(double, Readable.from([1, 2]))],
])("W5 a step that %s, and finishes after the signal has fired, is not repeated", (_, prepare) =>
	check(
		() => {
			let finish = (): void => undefined;
			const finished = new Promise<void>((resolve) => (finish = resolve));
			return Promise.all([
				step("copy", () => copy(currentStep().signal).finally(finish)),
				step("charge", () => Promise.all([prepare(), finished]).then(() => void log.push("charge"))),
			]);
		},
		async (run, cluster) => {
			await logged("copy").then(() => cluster.deploy());
			expect([await endOf(run), log]).toEqual([
				["all", undefined],
				["copy", "charge", "copy"],
			]);
		},
	),
);

const delegates = distributed(() => spawnFn(copies).catch(() => "caught"));
const undo = (): Promise<unknown> => sleep(1).then(() => step("undo", () => log.push("undo")));

it.each<[string, () => unknown]>([
	["in a step", () => step("copy", () => spawnFn(copies))],
	["in a step that catches errors", () => step("copy", () => spawnFn(copies).catch(() => "caught"))],
	["through another call", () => step("copy", () => spawnFn(delegates))],
	["in a job", () => spawnFn(copies)],
	["before the first step", () => spawnFn(copies).catch(undo)],
	["after a step", () => step("first", () => 1).then(() => spawnFn(copies).catch(() => log.push("caught")))],
])("K3 a function that is called %s, and returns early in a deploy, runs again", (_, code) =>
	check(code, async (run, cluster) => {
		await logged("copy").then(() => cluster.deploy());
		expect([await endOf(run), log, warnings]).toEqual(["all", ["copy", "copy"], ""]);
	}),
);

const elsewhere = () =>
	place().withAffinity({
		required: {
			terms: [{ expressions: [{ key: "kubernetes.io/hostname", operator: "NotIn", values: [currentTask().node] }] }],
		},
	});

let callee = "";
const copiesThere = distributed((watches: boolean) => {
	callee = currentTask().node;
	return copy((watches ? currentTask() : new AbortController()).signal);
});

it.each([
	["returns early runs again", true, 100, "all", 2],
	["ignores its signal and finishes is not repeated", false, 70_000, "all", 1],
	["does not stop is lost", false, 100, "SKEIN_TASK_LOST", 1],
])("K3 when only the node of a call stops, a function that %s", (_, watches, grace, end, calls) =>
	check(
		() => step("copy", () => elsewhere().spawnFn(copiesThere, watches)),
		async (run, cluster) => {
			await logged("copy").then(() => cluster.runtimeOf(callee)!.shutdown({ grace }));
			expect([await endOf(run), log.length]).toEqual([end, calls]);
		},
		{ nodes: 3 },
	),
);

const streamsThere = distributed(async function* () {
	callee = currentTask().node;
	yield await copy(currentTask().signal);
});

@actor()
class Copier {
	where(): string {
		return currentTask().node;
	}

	copy(watches: boolean): Promise<string> {
		callee = currentTask().node;
		return watches ? copy(currentTask().signal) : pause(log.push("copy") && 3_000, "all");
	}
}

type Place = ReturnType<typeof place>;

async function readLast(from: Place): Promise<unknown> {
	let last: unknown;
	for await (last of from.spawnStream(streamsThere));
	return last;
}

const asksActor = distributed(() => actorOf(Copier, "one").copy(true));

const KINDS: [string, (at: Place) => unknown][] = [
	["a stream", readLast],
	["an item of a map", async (at) => (await at.spawnMap(copiesThere, [true]))[0]],
	["a member of a gang", (at) => at.spawnGroup([[copiesThere, true]], "PACK")[0]],
	["a method of an actor", () => actorOf(Copier, "one").copy(true)],
	["a method that another function has called", () => spawnFn(asksActor)],
];

it.each(KINDS)("K3 a step runs again if %s returns early in a deploy", (_, call) =>
	check(
		() => step("copy", () => call(place())),
		async (run, cluster) => {
			await logged("copy").then(() => cluster.deploy());
			expect([await endOf(run), log, warnings]).toEqual(["all", ["copy", "copy"], ""]);
		},
	),
);

/** Calls a keyed actor that is not on the node of the caller. */
async function askFarActor(watches: boolean): Promise<string> {
	for (let key = 0; ; key += 1) {
		const copier = actorOf(Copier, `${key}`);
		if ((await copier.where()) !== currentTask().node) return copier.copy(watches);
	}
}

it.each<[string, () => unknown, number, string]>([
	...KINDS.slice(0, 3).map(([kind, call]): [string, () => unknown, number, string] => [
		`runs again if ${kind} returns early`,
		() => call(elsewhere()),
		100,
		"all, repeated",
	]),
	["runs again if a method returns early", () => askFarActor(true), 100, "all, repeated"],
	["is not repeated if a method ignores its signal and finishes", () => askFarActor(false), 3_300, "all, once"],
	["that has waited gets the error", () => sleep(1).then(() => readLast(elsewhere())), 100, "SKEIN_TASK_LOST, once"],
])("R5 when only the node of its call stops, a step %s", (_, work, grace, end) =>
	check(
		() => step("copy", work),
		async (run, cluster) => {
			await logged("copy").then(() => cluster.runtimeOf(callee)!.shutdown({ grace }));
			expect(`${await endOf(run)}, ${log.length === 1 ? "once" : "repeated"}`).toBe(end);
		},
		{ nodes: 3 },
	),
);

/** What a reader has who follows the marks. */
async function textOf(run: DurableRun): Promise<string> {
	let items: StreamItem[] = [];
	for await (const item of run.stream!())
		if (item.discardFrom === undefined) items.push(item);
		else items = items.filter((one) => one.step !== item.step || one.offset < item.discardFrom);
	return items.map(({ value }) => value).join("");
}

/** A step that writes brackets around `inner`, and fails twice. */
const bracket = (name: string, inner: () => unknown): Promise<void> =>
	step(
		name,
		async () => {
			await currentRun().write(name[0]);
			await inner();
			await currentRun().write(name[1]);
			if (currentStep().attempt < 2) throw new Error("503");
		},
		{ retries: 2, backoff: { from: "3s", to: "3s" } },
	);
const say = (text: string): Promise<unknown> =>
	step(text, () => log.push(text) && Promise.all([...text].map(currentRun().write)));

it.each(["warm", "cold"] as const)(
	"P6 the items of inner steps keep their order in retries, with a %s cache",
	(cache) =>
		check(
			() => bracket("<>", () => bracket("()", () => say("ab")).then(() => step("silent", () => say("cd")))),
			async (run) => expect([await textOf(run), log]).toEqual(["<(ab)cd>", ["ab", "cd"]]),
			{ cache },
		),
);

it.each<[string, () => Promise<unknown>, boolean]>([
	["a sleep", () => sleep(100), false],
	["a plain timer", () => pause(100), false],
	["a plain timer, and is awaited again,", () => pause(100), true],
])("U1 a wait in a step that has lost against %s loses no signal", (_, rival, keeps) =>
	check(
		() =>
			step("ask", async () => {
				const first = waitFor("go");
				await Promise.race([first, rival()]);
				await Promise.all(Array.from({ length: 1_200 }, async () => 1));
				await pause(1_000, log.push("lost"));
				return keeps ? first : waitFor("go");
			}),
		async (run) => {
			await logged("lost").then(() => run.signal("go", 7));
			expect(await endOf(run)).toBe(7);
		},
	),
);

it("a race in a step loses no signal to a timer that fires while the signal is being stored", () =>
	check(
		() =>
			step("drain", async () => {
				await waitFor("go");
				const got: unknown[] = [];
				for (let round = 0; round < 200 && got.length < 3; round += 1)
					got.push(...(await Promise.race([waitFor<number[]>("item"), pause(1, [])])));
				return got;
			}),
		async (run) => {
			for (const item of [1, 2, 3]) await run.signal("item", [item]);
			await run.signal("go");
			expect(await endOf(run)).toEqual([1, 2, 3]);
		},
	));

it.each([
	["U3 in a step, the next poll sees a signal", true, [false, 1]],
	["outside of steps, the second poll after a signal sees it", false, [false, false, 1]],
])("%s, and so does a replay", (_, isInStep, polls) => {
	const poll = async (): Promise<unknown[]> => {
		const wait = waitFor("go");
		const seen: unknown[] = [];
		for (const round of polls.keys()) {
			seen.push(await Promise.race([wait, false]));
			await step(`work ${round}`, () => pause(500, log.push("work")));
		}
		return seen;
	};
	return check(
		async () => {
			log.push(await (isInStep ? step("poll", poll) : poll()));
			await sleep("5s");
			return waitFor("go");
		},
		async (run) => {
			await logged("work");
			for (const value of [1, 2]) await run.signal("go", value);
			expect([await endOf(run), log.filter(Array.isArray), warnings]).toEqual([2, [polls, polls], ""]);
		},
		{ cache: "cold" },
	);
});

/** Its last poll takes a signal without showing it. A step that polls the wait itself would get the signal at once. */
async function pollTwice(): Promise<{ readonly wait: Promise<unknown> }> {
	const wait = waitFor("go").then((value) => value);
	for (const round of [0, 1]) {
		await Promise.race([wait, false]);
		await step(`work ${round}`, () => pause(500, log.push(round)));
	}
	return { wait };
}
const next = (): Promise<unknown> => waitFor("go", { timeout: "2s" }).catch(() => "none");
/** With a cold cache, each of the sleeps ends in a replay. */
const nextThree = async (): Promise<unknown[]> => [
	await sleep("2s").then(next),
	await sleep("2s").then(next),
	await next(),
];
const samePromise = async (): Promise<unknown[]> => [await (await pollTwice()).wait, await next(), await next()];

it.each<[string, () => unknown]>([
	["the same promise", samePromise],
	["the same promise in a step", () => step("poll", samePromise)],
	["a new waitFor", async () => (await pollTwice()) && [await next(), await next(), await next()]],
	["a new waitFor in its step", () => step("poll", () => pollTwice().then(nextThree))],
	["a new waitFor after a replay", () => pollTwice().then(nextThree)],
	["a new waitFor after its step and a replay", () => step("poll", () => pollTwice().then(() => 0)).then(nextThree)],
	[
		"a new waitFor in a step that a replay skips",
		async () => (await pollTwice()) && [await step("take", next), await sleep("2s").then(next), await next()],
	],
	[
		"a new waitFor after continueAsNew",
		() => (log.length > 0 ? nextThree().then((got) => got.sort()) : pollTwice().then(() => continueAsNew())),
	],
	[
		"a later step that awaits the same promise",
		async () => {
			const { wait } = await pollTwice();
			const late = async (): Promise<unknown> => (await pause(100, true)) && (await wait);
			return [await step("take", late), await next(), await next()];
		},
	],
])("U4 a signal that the last poll has taken without showing it arrives once, through %s", (_, code) =>
	check(
		code,
		async (run) => {
			await logged(0);
			for (const value of [7, 8]) await run.signal("go", value);
			expect([await endOf(run), warnings]).toEqual([[7, 8, "none"], ""]);
		},
		{ cache: "cold" },
	),
);

it("U4 a polled wait that is used after a new one has got its signal causes a warning", () =>
	check(
		() => pollTwice().then(async ({ wait }) => [await next(), await wait]),
		async (run) => {
			await logged(0).then(() => run.signal("go", 7));
			expect([await endOf(run), warnings]).toEqual([[7, 7], expect.stringMatching(/same signal "go" twice/)]);
		},
		{ fn: otherWorkflow },
	));

type Lock = <T>(job: () => Promise<T>) => Promise<T>;

/** Nothing in the promises of its holder tells it from other code. */
function createLock(): Lock {
	let isTaken = false;
	const waiting: (() => void)[] = [];
	return async (job) => {
		if (isTaken) await new Promise<void>((resolve) => waiting.push(resolve));
		isTaken = true;
		try {
			return await job();
		} finally {
			isTaken = waiting.length > 0;
			waiting.shift()?.();
		}
	};
}

/** Simulated nodes share their modules. So this stands for the lock of the new thread in which a moved run has its next attempt. */
function createLockOfThread(): Lock {
	const locks = [createLock(), createLock()];
	return (job) => locks[currentTask().attempt]!(job);
}

const MINUTE = 60_000;

it("a run that waits in an unknown lock inside a step continues", () => {
	const lock = createLock();
	return check(
		() => sleep("2s").then(() => step("locked", () => lock(() => waitFor("go")))),
		async (run) => {
			await pause(65_000).then(() => run.signal("go", 7));
			expect([await endOf(run), warnings]).toEqual([7, ""]);
		},
		{ cache: "cold" },
	);
});

it("L1 runs that need the lock of an evicted function are moved, and repeat no step", () => {
	const lock = createLockOfThread();
	return check(
		() => step("before", () => log.push("before")).then(() => lock(() => waitFor("go"))),
		async (holder) => {
			// It begins before the eviction.
			const waiter = await logged("before").then(() => durable().spawnFn(workflow));
			await pause(2 * MINUTE);
			for (const run of [holder, waiter]) await run.signal("go", 7);
			await pause(6 * MINUTE);
			expect([await endOf(holder), await endOf(waiter), log]).toEqual([7, 7, ["before", "before"]]);
			expect(warnings).toMatch(/has made no progress.*is replayed in a new thread/);
		},
		{ onCancel: "throw" },
	);
});

it.each<[string, () => Promise<unknown>, number]>([
	["L2 work that shows progress is not moved", () => pause(3 * MINUTE).then(() => pause(4 * MINUTE)), 1],
	["L2 a long step is not moved", () => step("long", () => pause(7 * MINUTE)), 1],
	["L4 silent work is moved only until its deadline is long enough", () => pause(7 * MINUTE), 2],
])("%s", (_, work, times) =>
	check(
		() => sleep("2s").then(() => log.push("work") && work()),
		async (run) => expect(await run.result().then(() => log.length)).toBe(times),
		{ cache: "cold" },
	),
);

it("L3 a run that waits for the lock of a live run is not moved after five minutes", () => {
	const lock = createLock();
	const work = (): Promise<number> => step("work", () => pause(log.push("work") === 1 ? 7 * MINUTE : 1, 0));
	return check(
		() => sleep("2s").then(() => lock(work).then(() => currentTask().attempt)),
		async () => {
			const waiter = await logged("work").then(() => durable().spawnFn(workflow));
			expect(await waiter.result()).toBe(0);
		},
		{ cache: "cold" },
	);
});

it("a step that needs the lock of an evicted function is reported again when its time has doubled", () => {
	let lock = createLock();
	return check(
		async () => {
			if (log.push("begin") > 1) return step("locked", () => lock(async () => 1));
			lock = createLock();
			return lock(() => waitFor("go"));
		},
		async () => {
			await pause(5_000).then(() => durable().spawnFn(workflow));
			await pause(12 * MINUTE);
			expect(warnings.match(/(?<=has not finished a step for )\d+/g)).toEqual(["5", "10"]);
		},
		{ cache: "cold" },
	);
});
