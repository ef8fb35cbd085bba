// Tests that a program learns of a run that has failed or cannot continue, and of options that have no effect. The time is simulated.
import { setTimeout as pause } from "node:timers/promises";
import { currentTask, distributed, spawnFn } from "skein";
import {
	continueAsNew,
	currentRun,
	currentStep,
	type DurableRun,
	durable,
	durableRun,
	NonRetryableError,
	patched,
	sleep,
	step,
	waitFor,
} from "skein/durable";
import { explore, type TestCluster } from "skein/testing";
import { expect, it, vi } from "vitest";
import { ask } from "../../examples/agent/model.js";
import { solve } from "../../examples/agent/solve.js";
import { sendAll } from "../../examples/workflows/fan-out.js";
import { mutex, withLock } from "../../examples/workflows/mutex.js";
import { bookTrip } from "../../examples/workflows/saga.js";
import { request } from "../../examples/workflows/services.js";
import { refund } from "./guide/refund.js";

vi.mock("../../examples/agent/model.js");
vi.mock("../../examples/workflows/services.js");

let warnings: string[] = [];
let body: () => unknown;
const workflow = distributed({ idempotent: true }, async () => body());

const check = (code: () => unknown, test: (cluster: TestCluster) => Promise<void>): Promise<void> =>
	explore(
		async ({ cluster }) => {
			[warnings, body] = [[], code];
			vi.mocked(request).mockReset();
			// The simulator has replaced it, and restores it.
			process.emitWarning = (message): void => void warnings.push(String(message));
			await test(cluster);
		},
		{ faults: false, runs: 1 },
	);

it.each([
	["failed", { message: "model down" }],
	["cancelled", { code: "SKEIN_DURABLE_CANCELLED" }],
])("the stream of a %s run throws after its last item", (status, error) =>
	check(
		async () => {
			await currentRun().write("half");
			await waitFor("go");
			throw new Error("model down");
		},
		async () => {
			const run = await durable().spawnFn(workflow);
			const items = run.stream!();
			await items.next();
			await (status === "failed" ? run.signal("go") : run.cancel());
			await expect(items.next()).rejects.toMatchObject(error);
			const later = run.stream!();
			expect((await later.next()).value).toEqual({ offset: 0, value: "half" });
			await expect(later.next()).rejects.toMatchObject(error);
		},
	),
);

it("each unknown option gets one warning", () =>
	check(
		async () => {
			for (const name of ["a", "b"]) await step(name, () => 1, { retrys: 1, backoff: { form: 1 } } as object);
			await waitFor("go", "3d" as never);
		},
		async () => {
			const options: object = { timezone: "UTC", absent: undefined, limit: { key: 1, rate: 9, pre: 1 } };
			const run = await durable(options).spawnFn(workflow);
			await run.signal("go", 1, { id: 1 } as object);
			await run.stream!({ offset: 1 } as object).next();
			durable.list({ state: "failed" } as object);
			expect(warnings.sort()).toEqual(
				[
					/^durable\(\): limit: .*"pre".*"per"/,
					/^durable\(\): unknown option "timezone" is ignored; did you mean "timeZone"/,
					/^durable.list\(\): .*"state"/,
					/^signal\(\): .*"id"/,
					/^step\(\): backoff: .*"form"/,
					/^step\(\): .*"retrys".*"retries"/,
					/^stream\(\): .*"offset".* from, generation$/,
					/^waitFor\(\): .*a string/,
				].map((pattern) => expect.stringMatching(pattern)),
			);
		},
	));

it("a program that waits for a run whose code has changed gets one warning, and so does the node", () =>
	check(
		() => step("old", () => 1).then(() => waitFor("go")),
		async (cluster) => {
			const run = await durable().spawnFn(workflow);
			const ended = expect(run.result()).rejects.toMatchObject({ code: "SKEIN_DURABLE_CANCELLED" });
			await pause(6_000);
			expect(warnings).toEqual([]);
			await cluster.deploy(() => {
				body = () => step("new", () => 1);
			});
			await run.signal("go");
			await pause(60_000);
			expect
				.soft(warnings)
				.toEqual(
					[`the run ${run.id}.* is paused`, `still waiting for the run ${run.id}`].map((start) =>
						expect.stringMatching(`${start}.*the journal has step "old"`),
					),
				);
			await run.cancel();
			await ended;
		},
	));

it("the mutex of the examples passes to the next run when its holder is cancelled", () =>
	check(
		() => withLock("database", () => waitFor("go")),
		async () => {
			const holder = await durable().spawnFn(workflow);
			await pause(5_000);
			const next = await durable().spawnFn(workflow);
			await next.signal("go", "done");
			const outcome = (): Promise<unknown> => Promise.race([next.result(), pause(10_000, "waits")]);
			expect(await outcome()).toBe("waits");
			await holder.cancel();
			expect(await outcome()).toBe("done");
		},
	));

it("a run that requests two mutexes at once enters only the one that is free", () => {
	const entered: string[] = [];
	const enter = (name: string) => withLock(name, () => step(name, () => entered.push(name)));
	return check(
		async () => ((await waitFor("holds")) ? withLock("b", () => waitFor("go")) : Promise.all([enter("a"), enter("b")])),
		async () => {
			const [holder, both] = [await durable().spawnFn(workflow), await durable().spawnFn(workflow)];
			await holder.signal("holds", true);
			await pause(5_000);
			await both.signal("holds", false);
			await pause(5_000);
			expect.soft(entered).toEqual(["a"]);
			await holder.signal("go");
			expect(await both.result()).toEqual([1, 2]);
		},
	);
});

it("two branches of a run take turns at one mutex", () => {
	const log: string[] = [];
	const work = () => pause(2_000, log.push("in")).then(() => log.push("out"));
	return check(
		() => Promise.all(["a", "b"].map((name) => withLock("database", () => step(name, work)))),
		async () => {
			await Promise.race([(await durable().spawnFn(workflow)).result(), pause(30_000)]);
			expect(log).toEqual(["in", "out", "in", "out"]);
		},
	);
});

it("a run that waits for a mutex fails when the mutex is cancelled, and its holder finishes", () =>
	check(
		() => withLock("database", () => waitFor("go")),
		async () => {
			const holder = await durable().spawnFn(workflow);
			await pause(5_000);
			const next = await durable().spawnFn(workflow);
			await pause(5_000);
			await durableRun(mutex, "database").cancel();
			await pause(5_000);
			expect(await next.status()).toBe("failed");
			await holder.signal("go", "done");
			expect(await holder.result()).toBe("done");
		},
	));

it("a run whose mutex has gone to another run begins no further step", () =>
	check(
		() => withLock("database", (locked) => waitFor("go").then(() => locked("write", () => "written"))),
		async () => {
			const first = await durable().spawnFn(workflow);
			await pause(5_000);
			await durableRun(mutex, "database").cancel();
			const next = await durable().spawnFn(workflow);
			await pause(5_000);
			for (const run of [first, next]) await run.signal("go");
			await expect(first.result()).rejects.toThrow("has lost the mutex");
			expect(await next.result()).toBe("written");
		},
	));

it("a retry of the run does not resume work whose mutex was unlocked", () => {
	let attempts = 0;
	return check(
		() =>
			withLock("database", () =>
				step("work", () => (attempts++ === 0 ? Promise.reject(new Error("503")) : "unlocked")),
			),
		async () => expect((await durable({ retries: 2 }).spawnFn(workflow)).result()).rejects.toThrow("503"),
	);
});

it("the saga of the examples releases all parts if it is cancelled while it undoes a failure", () =>
	check(
		() => undefined,
		async () => {
			const run = await durable({ onCancel: "throw" }).spawnFn(bookTrip, ["flight", "yacht"]);
			vi.mocked(request).mockImplementation(async (what) => {
				if (what === "release yacht") await pause(10_000, undefined, { signal: currentStep().signal });
				return what;
			});
			await pause(5_000);
			await run.cancel();
			await expect(run.result()).rejects.toThrow("no yacht");
			expect(vi.mocked(request).mock.calls.flat()).toEqual([
				"book flight",
				"release yacht",
				"release yacht",
				"release flight",
			]);
		},
	));

it("the saga of the examples books and releases a part that occurs twice", () =>
	check(
		() => undefined,
		async () => {
			vi.mocked(request).mockResolvedValue("done");
			const run = await durable({ onCancel: "throw" }).spawnFn(bookTrip, ["hotel", "bus", "bus", "yacht"]);
			await expect(run.result()).rejects.toThrow("no yacht");
			expect(vi.mocked(request).mock.calls.flat().slice(-3)).toEqual(["release bus", "release bus", "release hotel"]);
		},
	));

it("the fan-out of the examples refuses a window of 0", () =>
	check(
		() => undefined,
		async () => expect((await durable().spawnFn(sendAll, ["ann"], 0)).result()).rejects.toThrow("at least 1"),
	));

it("the saga of the examples releases the other parts if one release fails", () =>
	check(
		() => undefined,
		async () => {
			vi.mocked(request).mockImplementation(async (what) =>
				what === "release yacht" ? Promise.reject(new NonRetryableError("404")) : what,
			);
			await expect((await durable().spawnFn(bookTrip, ["flight", "yacht"])).result()).rejects.toThrow(/no yacht.*404/);
			expect(request).toHaveBeenLastCalledWith("release flight");
		},
	));

it("continueAsNew continues the run even if the function does not await it", () => {
	let months = 0;
	return check(
		async () => {
			const month = await step("charge", () => ++months);
			if (month < 3) void continueAsNew();
			return month;
		},
		async () => expect(await (await durable().spawnFn(workflow)).result()).toBe(3),
	);
});

it("the refund of the guide is not paid after a refusal", () =>
	check(
		() => undefined,
		async () => {
			const run = await durable().spawnFn(refund, 500);
			await run.signal("approval", false);
			expect(await run.result()).toBe("declined");
		},
	));

it('the assistant of the examples does not take the signal "no" for an approval', () =>
	check(
		() => undefined,
		async () => {
			const buy = { name: "buy", arguments: '{ "item": "tea", "shop": "the market", "count": 1 }' };
			vi.mocked(ask).mockImplementation(
				async (messages) =>
					messages[3] ?? { role: "assistant", content: "", tool_calls: [{ id: "1", type: "function", function: buy }] },
			);
			const run = await durable().spawnFn(solve, "tea");
			await run.signal("answer 1.0", "no");
			expect(await run.result()).toBe("They do not want that.");
		},
	));

const endOf = (run: DurableRun): Promise<unknown> =>
	Promise.race([run.result().catch((error) => error.code ?? error.message), pause(30_000, "hangs")]);

it("a step with the name of the step around it is refused", () =>
	check(
		() => step("load", () => 1).then(() => step("charge", () => step("charge", () => 1))),
		async () => expect(await endOf(await durable().spawnFn(workflow))).toBe("SKEIN_DURABLE_STEP"),
	));

it.each(["write", "setState"] as const)("a cancel ends a step that awaits %s, so that each finally runs", (method) => {
	const ended: string[] = [];
	const answer = async (): Promise<void> => {
		for (;;) await currentRun()[method]("token");
	};
	return check(
		() => step("answer", () => answer().finally(() => ended.push("step"))).finally(() => ended.push("function")),
		async () => {
			ended.length = 0;
			const run = await durable().spawnFn(workflow);
			await (method === "write" ? run.stream!().next() : pause(200));
			await run.cancel();
			await pause(10_000);
			expect(ended).toEqual(["step", "function"]);
		},
	);
});

const payment = distributed({ idempotent: true }, () => pause(8_000, "paid"));

it.each<[string, (paying: DurableRun) => Promise<unknown>, unknown]>([
	["result()", (paying) => paying.result(), "paid"],
	["patched()", () => patched("refund"), true],
])("%s throws the error of a cancel only once, also in a replay", (_, ask, outcome) =>
	check(
		async () => {
			const paying = await durable({ key: "payment" }).spawnFn(payment);
			await step("reserve", () => pause(4_000));
			const second = await ask(paying).then(
				() => "not cancelled",
				() => ask(paying),
			);
			return waitFor("go").then(() => second);
		},
		async (cluster) => {
			const run = await durable({ onCancel: "throw" }).spawnFn(workflow);
			await pause(2_000);
			await run.cancel();
			await pause(10_000);
			await cluster.deploy(() => undefined);
			await run.signal("go");
			expect(await endOf(run)).toBe(outcome);
		},
	),
);

it("continueAsNew keeps a signal that is being stored for an unused wait", () => {
	let [starts, proceed] = [0, (): void => undefined];
	return check(
		async () => {
			const next = waitFor("go");
			if (starts++ > 0) return next;
			await new Promise<void>((resolve) => (proceed = resolve));
			return continueAsNew();
		},
		async () => {
			for (let delay = 0; delay < 8; delay += 1) {
				starts = 0;
				const run = await durable().spawnFn(workflow);
				await pause(300);
				await run.signal("go", delay);
				await pause(delay).then(proceed);
				expect(await endOf(run)).toBe(delay);
			}
		},
	);
});

const failAfter = (milliseconds: number) => () => pause(milliseconds).then(() => Promise.reject(new Error("503")));

it.each<[string, () => Promise<unknown>]>([
	["a signal", () => waitFor("approval")],
	["a sleep", () => sleep("10s")],
	["the `then` of a signal", () => waitFor("approval").then(Boolean)],
	["a chain after a sleep", () => sleep("10s").then(String).catch(String)],
	["the retry of another step", () => step("token", failAfter(200), { retries: 3 })],
	["an async helper", async () => void (await waitFor("approval"))],
	["a helper that returns a sleep", async () => sleep("10s")],
	["a `Promise.all`", () => Promise.all([sleep("10s"), waitFor("approval")])],
	["a step after the failure", () => step("login", () => pause(500)).then(() => step("token", () => 1))],
])(
	"a run fails although a step in flight awaits %s of its function, but ends a step that only races it",
	(_, begin) => {
		let hasPacked = false;
		return check(
			() => {
				const awaited = begin();
				const shipped = step("ship", async () => void (await awaited));
				return Promise.all([
					step("bill", async () => void (await shipped)),
					step(
						"pack",
						async () =>
							(hasPacked = (await Promise.race([awaited.then(() => false), awaited, pause(5_000, true)])) === true),
					),
					step("mail", failAfter(100)),
				]);
			},
			async () => {
				hasPacked = false;
				expect([await endOf(await durable().spawnFn(workflow)), hasPacked]).toEqual(["503", true]);
			},
		);
	},
);

it("a failed function does not abort a step that awaits a race of one of its waits", () => {
	let hasPacked = false;
	const ready = async (): Promise<unknown> => await Promise.race([waitFor("approval"), pause(5_000)]);
	return check(
		() => {
			const awaited = ready();
			return Promise.all([step("pack", async () => (hasPacked = !(await awaited))), step("mail", failAfter(100))]);
		},
		async () => expect([await endOf(await durable().spawnFn(workflow)), hasPacked]).toEqual(["503", true]),
	);
});

it("a failed function warns of a step that stays in flight, but only if it has a wait that the step may await", () => {
	let hasWait = false;
	return check(
		() => {
			const awaited = hasWait ? new Promise((resolve) => void sleep("1h").then(resolve)) : pause(60_000);
			return Promise.all([step("ship", () => awaited, { timeout: "2m" }), step("mail", failAfter(100))]);
		},
		async () => {
			for (hasWait of [false, true]) {
				const run = await durable().spawnFn(workflow);
				await expect(run.result()).rejects.toThrow("503");
				const warning = expect.stringMatching(`${run.id}.* has failed.*the step "ship".*sleep 0`);
				expect(warnings).toEqual(hasWait ? [warning] : []);
			}
		},
	);
});

const untilAborted = (): Promise<void> => pause(3_600_000, undefined, { signal: currentStep().signal });

it.each<[string, () => Promise<unknown>]>([
	["another step", () => step("token", untilAborted)],
	["the retry of another step", () => step("token", failAfter(200), { retries: 3, backoff: { from: "1h" } })],
	["an async helper", async () => void (await waitFor("approval"))],
	["the `then` of a sleep", () => sleep("1h").then(String)],
])("a cancel reaches a function whose step awaits %s", (_, begin) =>
	check(
		() => {
			const awaited = begin();
			return step("ship", async () => void (await awaited));
		},
		async () => {
			const run = await durable({ onCancel: "throw" }).spawnFn(workflow);
			await pause(5_000);
			await run.cancel();
			expect(await endOf(run)).toBe("SKEIN_DURABLE_CANCELLED");
		},
	),
);

function awaitInSteps(awaited: Promise<unknown>): Promise<unknown> {
	const shipped = step("ship", async () => void (await awaited));
	return step("bill", async () => void (await shipped));
}

it.each<[string, () => Promise<unknown>]>([
	["a signal", () => step("outer", () => waitFor("go"))],
	["a sleep", () => step("outer", () => sleep("1h"))],
	["a wait of its function", () => awaitInSteps(waitFor("go"))],
])("a node that has lost its lease ends a task whose step awaits %s", (_, begin) => {
	let node = "";
	return check(
		() => {
			node ||= currentTask().node;
			return begin();
		},
		async (cluster) => {
			node = "";
			await durable().spawnFn(workflow);
			await pause(2_000);
			cluster.pause(node);
			await pause(30_000);
			cluster.resume(node);
			await pause(5_000);
			expect(cluster.runtimeOf(node)!.metrics().running).toBe(0);
		},
	);
});

const flaky = distributed(() =>
	step("call", failAfter(0), { retries: 3, backoff: { from: "1h", to: "1h" } }).finally(() => body()),
);

it("outside a workflow, an abort ends the backoff of a step", () => {
	const ended = vi.fn();
	return check(ended, async () => {
		ended.mockClear();
		const call = spawnFn(flaky);
		await pause(1_000);
		call.abort();
		await Promise.all([call.outcome(), pause(1_000)]);
		expect(ended).toHaveBeenCalledOnce();
	});
});

it.each([undefined, "throw" as const])(
	"a run with onCancel %s fails at once with an AggregateError whose errors are not an array",
	(onCancel) => {
		const fail = vi.fn(() => Promise.reject(Object.assign(new AggregateError([]), { errors: "declined" })));
		return check(fail, async () => {
			fail.mockClear();
			const run = await durable(onCancel === undefined ? {} : { onCancel }).spawnFn(workflow);
			await expect(run.result()).rejects.toMatchObject({ name: "AggregateError", errors: "declined" });
			expect(fail).toHaveBeenCalledOnce();
		});
	},
);

const double = distributed({ idempotent: true }, (value: number) => value * 2);

it("a child has the key that its options had at its spawnFn", () =>
	check(
		async () => {
			const options = { key: 0 };
			const starts = [1, 2].map((key) => durable(Object.assign(options, { key })).spawnFn(double, key));
			return Promise.all((await Promise.all(starts)).map((child) => child.result()));
		},
		async () => expect(await (await durable().spawnFn(workflow)).result()).toEqual([2, 4]),
	));
