// Tests that concurrent branches, inner steps and repeated steps get the same in a replay or a retry as they got at first.
import { setTimeout as pause } from "node:timers/promises";
import { runInThisContext } from "node:vm";
import { currentTask, distributed, spawnFn } from "skein";
import {
	continueAsNew,
	currentRun,
	currentStep,
	type DurableOptions,
	type DurableRun,
	durable,
	durableRun,
	patched,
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
const child = distributed({ idempotent: true }, async (name: string) => log.push(name) && name);
const sink = distributed({ idempotent: true }, async () => {
	for (;;) log.push(await waitFor("note"));
});

function check(
	code: () => unknown,
	test: (run: DurableRun, cluster: TestCluster) => Promise<void>,
	options: DurableOptions = {},
): Promise<void> {
	return explore(
		async ({ cluster }) => {
			[log, warnings, body] = [[], "", code];
			// The simulator has replaced it, and restores it.
			process.emitWarning = (message): void => {
				warnings += message;
			};
			await test(await durable({ retries: 0, ...options }).spawnFn(workflow), cluster);
		},
		{ faults: false, runs: 1 },
	);
}

/** The result or the message of the error. The time is simulated. */
const endOf = (run: DurableRun): Promise<unknown> =>
	Promise.race([run.result().catch((error) => error.code ?? error.message), pause(30_000, "hangs")]);
const gives =
	(result: unknown, logged: unknown[] = []) =>
	async (run: DurableRun): Promise<void> =>
		expect([await endOf(run), log]).toEqual([result, logged]);
const fail = (): Promise<never> => Promise.reject(new Error("503"));
const failFirst = (): unknown => (currentTask().attempt === 0 ? fail() : undefined);

/** Lets a run that waits for the signal `go` continue with a replay. */
async function replay(run: DurableRun, cluster: TestCluster, change = (): unknown => undefined): Promise<void> {
	await pause(4_000);
	await cluster.deploy(change);
	await run.signal("go");
}

async function itemsOf(run: DurableRun, from = 0): Promise<unknown[]> {
	const items: unknown[] = [];
	try {
		for await (const { value, discardFrom } of run.stream!({ from })) items.push(value ?? { discardFrom });
	} catch (error) {
		await expect(run.result()).rejects.toThrow((error as Error).message);
	}
	return items;
}

it.each<[string, (other: DurableRun) => Promise<unknown>]>([
	["setState", () => currentRun().setState(1)],
	["signals to another run", (other) => other.signal("a").then(() => other.signal("b"))],
	["a result that a step has awaited, too", (other) => other.result()],
])("a branch that awaits %s wins its race in a replay, too", (_, work) =>
	check(
		async () => {
			const other = await durable().spawnFn(child, "child");
			await step("wait", () => other.result());
			const first = await Promise.race([work(other).then(() => "won"), sleep("1s")]);
			return waitFor("go").then(() => first);
		},
		(run, cluster) => replay(run, cluster).then(() => gives("won", ["child"])(run)),
	),
);

it("patched in one branch does not swap the timers of an old run", () =>
	check(
		async () => {
			const long = async (): Promise<string> => {
				if (log.length > 0) await patched("new");
				return sleep("30d").then(() => "long");
			};
			const first = await Promise.race([long(), sleep("1s").then(() => "short")]);
			return waitFor("go").then(() => first);
		},
		(run, cluster) => replay(run, cluster, () => log.push("new")).then(() => gives("short", ["new"])(run)),
	));

it("R4 a step that the function repeats gets a new signal after a replay", () =>
	check(
		async () => {
			const verify = () => step("verify", async () => (await waitFor("code")) === "good" || fail());
			return verify().catch(() => waitFor("go").then(verify));
		},
		async (run, cluster) => {
			for (const code of ["bad", "good"]) await run.signal("code", code);
			await replay(run, cluster);
			await gives(true)(run);
		},
	));

it("an inner step never gets the result of one with its name in another step", () =>
	check(
		async () => {
			const pay = (who: string) => step(who, () => step("http", () => who));
			return [await pay("ann"), await waitFor("go"), await pay("bob")];
		},
		(run, cluster) => replay(run, cluster).then(() => gives("SKEIN_DURABLE_STEP")(run)),
	));

it("R3 each attempt gets its own copy of an inner step's result", () => {
	const take = async (): Promise<unknown> => log.push((await step("load", () => ["a", "b"])).shift()) > 1 || fail();
	return check(() => step("take", take, { retries: 1 }), gives(true, ["a", "a"]));
});

it("R3 an inner step is not retried after the step around it has timed out", () => {
	const charge = () => step("charge", () => log.push("try") && fail(), { retries: 1, backoff: { from: "2s" } });
	return check(
		() => step("pay", charge, { timeout: 500 }).catch(() => step("give up", () => pause(3_000))),
		gives(undefined, ["try"]),
	);
});

it("J8 when another branch fails, a step with inner steps ends, and one that waits is abandoned", () =>
	check(
		() =>
			Promise.all([
				step("works", () => step("first", () => pause(500)).then(() => step("second", () => log.push("second")))),
				step("waits", () => step("inner", () => sleep("1d"))),
				step("fails", fail),
			]),
		gives("503", ["second"]),
	));

it("J7 the retry of an undo does not revive the branches that were given up", () =>
	check(
		() =>
			Promise.all([step("hotel", fail), step("flight", () => log.push("flight") && pause(200).then(fail))]).catch(() =>
				step("refund", () => pause(500).then(failFirst)),
			),
		gives(undefined, ["flight"]),
		{ retries: 1 },
	));

it("J7 two steps may throw the same string", () =>
	check(
		async () => {
			await step("first", () => Promise.reject("no")).catch(() => step("fallback", () => 1));
			return step("ship", () => currentTask().attempt > 0 || Promise.reject("no"));
		},
		gives(true),
		{ retries: 1 },
	));

it("the error of a run names the failed step that its retries have skipped", () =>
	check(
		async () => {
			await Promise.allSettled([step("a", fail), sleep(500).then(() => step("b", () => 1))]);
			throw new Error("one has failed");
		},
		async (run) => {
			await endOf(run);
			const { value } = await durable.list({ status: "failed" })[Symbol.asyncIterator]().next();
			expect(value.error).toMatch(/^one has failed \(not retried, .* step "a" had failed; .* steps: \{ retries \}/);
		},
		{ retries: 1 },
	));

it("the retry of a run sends its new signals, and starts children with new keys", () =>
	check(
		async () => {
			const { signal } = durableRun((await durable().spawnFn(sink)).id);
			const { attempt } = currentTask();
			await step("drain", async () => {
				await signal("note", `inside ${attempt}`);
				await durable({ key: attempt }).spawnFn(child, `child ${attempt}`);
				await failFirst();
			}).finally(() => signal("note", `outside ${attempt}`));
		},
		async (run) => {
			await endOf(run).then(() => pause(2_000));
			expect([...new Set(log)].sort().join()).toBe("child 0,child 1,inside 0,inside 1,outside 0,outside 1");
		},
		{ retries: 1 },
	));

it("the retry of a run replaces the state that the failed attempt has set", () =>
	check(
		() => currentRun().setState(currentTask().attempt).then(failFirst),
		async (run) => expect(await endOf(run).then(() => run.state!())).toBe(1),
		{ retries: 1 },
	));

it("P2 a failed attempt writes nothing after its mark", () => {
	const talk = async (): Promise<void> => {
		const { attempt } = currentStep();
		const write = () => currentRun().write(attempt);
		await write();
		await Promise.all([pause(2_000).then(write), attempt === 0 && fail()]);
	};
	return check(
		() => step("talk", talk, { retries: 1 }),
		async (run) => expect(await itemsOf(run)).toEqual([0, { discardFrom: 0 }, 1, 1]),
	);
});

const stalls = (): Promise<void> =>
	step("talk", () =>
		currentRun()
			.write("part")
			.then(() => pause(20_000)),
	);

it.each<[string, () => unknown]>([
	["a cancel", stalls],
	["continueAsNew", () => log.push("top") === 1 && Promise.race([stalls(), sleep(500)]).then(() => continueAsNew())],
	[
		"a result that cannot be stored",
		() =>
			step("talk", () =>
				currentRun()
					.write("part")
					.then(() => fail),
			),
	],
])("P2 the items of a step that ends with %s are marked", (_, code) =>
	check(code, async (run) => {
		await pause(2_000).then(() => run.cancel());
		expect([await itemsOf(run), await itemsOf(run, 2)]).toEqual([["part", { discardFrom: 0 }], []]);
	}),
);

it.each([0, 2])("a reader does not continue in a later run of its key that has %i items", (count) =>
	check(
		async () => {
			for (let left = log.length === 0 ? 1 : count; left > 0; left -= 1) await currentRun().write("item");
		},
		async (run, cluster) => {
			await run.result();
			const items = run.stream!();
			log.push(await items.next());
			const resume = () => run.stream!({ from: 1, generation: items.generation }).next();
			expect(await resume()).toMatchObject({ done: true });
			await cluster.downtime("8d");
			const later = await durable({ key: "report" }).spawnFn(workflow);
			await later.result();
			expect([later.id, (await itemsOf(later)).length]).toEqual([run.id, count]);
			await expect(items.next()).rejects.toMatchObject({ code: "SKEIN_DURABLE_UNKNOWN" });
			await expect(resume()).rejects.toMatchObject({ code: "SKEIN_DURABLE_UNKNOWN" });
		},
		{ key: "report" },
	),
);

it.each<[string, (wait: Promise<unknown>) => unknown]>([
	["in Promise.any", (wait) => Promise.any([wait, sleep("1d")])],
	["in a step", (wait) => step("wait", () => wait)],
	[
		"through a promise of its own",
		(wait) => new Promise((done, failed) => Promise.all([wait, sleep(100)]).then(done, failed)),
	],
])("a cancel reaches a function that awaits its wait %s", (_, use) =>
	check(
		() => use(waitFor("never")),
		(run) =>
			pause(2_000)
				.then(() => run.cancel())
				.then(() => gives("SKEIN_DURABLE_CANCELLED")(run)),
		{ onCancel: "throw" },
	),
);

it("W5 a step that returns early because of a signal from outside of it runs again", () =>
	check(
		() => {
			const { signal } = currentTask();
			return step("copy", () => pause(log.length > 0 ? 1 : 60_000, "all", { signal }).catch(() => "part"));
		},
		(run, cluster) => replay(run, cluster, () => log.push("new")).then(() => gives("all", ["new"])(run)),
	));

it("O5 the loser of a race takes no signal in a function that makes very many promises", () =>
	check(
		async () => {
			const busy = () => Promise.all(Array.from({ length: 1_200 }, async () => 1));
			await busy();
			await Promise.race([waitFor("go"), sleep(100)]);
			await busy();
			await step("work", () => pause(3_000));
			return waitFor("go");
		},
		(run) =>
			pause(2_000)
				.then(() => run.signal("go", 7))
				.then(() => gives(7)(run)),
	));

/** A lock whose code is in the given file. */
const lockIn = (filename: string): ((job: () => unknown) => Promise<unknown>) =>
	runInThisContext("(job) => new Promise((resolve) => job().then(resolve))", { filename });

it.each([
	["/node_modules/p-queue/index.js", "running", /^$/],
	["/own-lock.js", "sleeping", /leaves memory with a promise of its own pending/],
])("a run that waits in a lock of %s is %s, and an eviction warns", (file, status, warning) => {
	return check(
		() => lockIn(file)(() => waitFor("go")),
		async (run) => {
			await pause(status === "running" ? 3_000 : 63_000);
			expect([await run.status(), warnings]).toEqual([status, expect.stringMatching(warning)]);
			await run.signal("go", 7);
			await gives(7)(run);
		},
	);
});

it.each<[string, () => unknown]>([
	["waits for a new signal", () => step("ask", () => waitFor("go", { timeout: "3s" }).then(fail), { retries: 1 })],
	["has lost a race", () => Promise.race([waitFor("go").then(String), sleep(1)]).then(() => sleep("3s"))],
	["may not start", () => void durable().spawnFn(child, "child")],
	["will never run", () => sleep(1).then(() => void pause(100).then(() => step("late", () => 1)))],
])("a warning says what %s", (text, code) => {
	return check(code, async (run) => {
		await pause(1_000).then(() => run.signal("go"));
		await endOf(run);
		expect(warnings).toContain(text);
	});
});

it("a retried step that has lost a race does not use up the error of a cancel", () =>
	check(
		async () => {
			await Promise.race([sleep(100), step("auto", fail, { retries: 50, backoff: { to: "1s" } })]);
			await step("pack", () => pause(5_000));
			await step("charge", () => log.push("charge"));
		},
		(run) =>
			pause(2_000)
				.then(() => run.cancel())
				.then(() => gives("SKEIN_DURABLE_CANCELLED")(run)),
		{ onCancel: "throw" },
	));

it("a signal and a child's result from before a cancel come before its error", () =>
	check(
		async () => {
			const hotel = await durable().spawnFn(child, "hotel");
			await step("pack", () => pause(5_000));
			log.push(await hotel.result(), await waitFor("paid"));
			await sleep("1d");
		},
		async (run) => {
			await run.signal("paid", 7);
			await pause(3_000).then(() => run.cancel());
			await gives("SKEIN_DURABLE_CANCELLED", ["hotel", "hotel", 7])(run);
		},
		{ onCancel: "throw" },
	));

it("N1 N2 each signal is sent once if a replay reaches them in another order, or one has the time", () =>
	check(
		async () => {
			const { signal } = await durable({ key: "sink" }).spawnFn(sink);
			await signal("note", Date.now());
			await Promise.all([
				pause(800).then(() => signal("note", "ann")),
				waitFor("go").then(() => signal("note", "bob")),
			]);
		},
		async (run, cluster) => {
			await replay(run, cluster).then(() => endOf(run));
			await pause(2_000);
			expect((await durableRun(sink, "sink").journal()).map(({ value }) => value)).toEqual([
				expect.any(Number),
				"ann",
				"bob",
			]);
		},
	));

it("a run fails although a step in flight awaits the result of another step", () =>
	check(
		() => {
			const first = step("first", () => pause(500, 1));
			return Promise.all([step("second", async () => log.push(await first)), step("bad", fail)]);
		},
		gives("503", [1]),
	));

it("patched is true in the retry of a run that threw before it", () =>
	check(
		async () => {
			await step("reserve", () => undefined);
			if (currentTask().attempt < 2) await fail();
			return patched("check");
		},
		gives(true),
		{ retries: 2 },
	));

it("patched is false, with a warning, before an old step that is retried", () =>
	check(
		async () => {
			await step("reserve", () => undefined);
			if (currentTask().attempt > 0 && (await patched("bank"))) return "new";
			return step("charge", () => failFirst() ?? "old");
		},
		(run) => gives("old")(run).then(() => expect(warnings).toContain("without the patch bank")),
		{ retries: 1 },
	));

it("a sleep that gets the time of a removed one causes a warning", () =>
	check(
		() => sleep(log.length > 0 ? "30d" : "1s").then(() => waitFor("go")),
		async (run, cluster) => {
			await replay(run, cluster, () => log.push("new"));
			await run.result();
			expect(warnings).toContain("ends much earlier than the code says");
		},
	));

it("a job without steps that returns early in a deploy runs again", () =>
	check(
		async () => {
			const { signal, attempt } = currentTask();
			if (attempt === 0) await new Promise((resolve) => signal.addEventListener("abort", resolve));
			return signal.aborted ? "a part" : "all";
		},
		(run, cluster) => replay(run, cluster).then(() => gives("all")(run)),
	));

it("patched is false inside a step that an old run has begun", () =>
	check(
		() =>
			step("checkout", async () => {
				const name = log.length > 0 && (await patched("bank")) ? "new" : "old";
				await step(name, () => log.push(name));
				await waitFor("go");
			}),
		(run, cluster) => replay(run, cluster).then(() => gives(undefined, ["old"])(run)),
	));

const flaky = distributed({ idempotent: true }, async () => log.push("try") > 1 || fail());

it("a child that its parent has retried has a new result", () =>
	check(
		async () => {
			const run = await durable({ retries: 0 }).spawnFn(flaky);
			return run.result().catch(() => run.retry!().then(() => run.result()));
		},
		gives(true, ["try", "try"]),
	));

it("runs that read the streams of their children leave their slots to them", () =>
	check(
		async () => itemsOf(await durable().spawnFn(child, "child")),
		async () => {
			const runs = await durable.many(Array.from({ length: 30 }, () => [workflow] as const));
			expect(await Promise.all(runs.map(endOf))).not.toContain("hangs");
		},
	));

it("a listener concurrent with work outside of steps does not use up the error of a cancel", () =>
	check(
		async () => {
			void waitFor("note").catch(String);
			await step("begin", () => 1).then(() => pause(6_000));
			await step("charge", () => log.push("charge"));
		},
		async (run) => {
			await pause(2_000).then(() => run.cancel());
			await gives("SKEIN_DURABLE_CANCELLED")(run);
		},
		{ onCancel: "throw" },
	));

it("a wait that a finished step has raced does not use up the error of a cancel", () =>
	check(
		async () => {
			const stop = waitFor("stop");
			await step("pick", () => Promise.race([stop, pause(100)]));
			await step("pack", () => pause(6_000));
			await step("charge", () => log.push("charge"));
		},
		async (run) => {
			await pause(2_000).then(() => run.cancel());
			await gives("SKEIN_DURABLE_CANCELLED")(run);
		},
		{ onCancel: "throw" },
	));

it.each<[string, (stop: Promise<unknown>) => Promise<unknown>]>([
	["has raced", (stop) => Promise.race([stop, pause(100)]).then(() => pause(6_000))],
	[
		"catches the error of",
		async (stop) => {
			try {
				return await stop;
			} catch {
				return "no reason";
			}
		},
	],
])("a step in flight that %s a wait of its function does not use up the error of a cancel", (_, body) =>
	check(
		async () => {
			const stop = waitFor("stop");
			await step("pack", () => body(stop));
			await step("charge", () => log.push("charge"));
		},
		async (run) => {
			await pause(2_000).then(() => run.cancel());
			await gives("SKEIN_DURABLE_CANCELLED")(run);
		},
		{ onCancel: "throw" },
	),
);

const charge = distributed(() => pause(2_000, "charge", { signal: currentTask().signal }).then((one) => log.push(one)));

it("the timeout of a step aborts its calls", () =>
	check(
		() => step("pay", () => spawnFn(charge), { timeout: "1s" }).catch(() => step("give up", () => pause(3_000))),
		gives(undefined),
	));

it("a cancel reaches a loop of continueAsNew without steps", () =>
	check(
		() => pause(700).then(() => continueAsNew()),
		async (run) => {
			await pause(2_000).then(() => run.cancel());
			await gives("SKEIN_DURABLE_CANCELLED")(run);
		},
		{ onCancel: "throw" },
	));
