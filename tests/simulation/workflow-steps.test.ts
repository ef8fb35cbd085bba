// Explores the retries of steps, cancels at any moment, and the stream of a run, with warm and cold caches and random faults.
import { setTimeout as pause } from "node:timers/promises";
import { currentTask, distributed } from "skein";
import {
	currentRun,
	currentStep,
	durable,
	durableRun,
	NonRetryableError,
	RetryAfterError,
	type StreamItem,
	sleep,
	step,
	waitFor,
} from "skein/durable";
import { explore, type World } from "skein/testing";
import { expect, it } from "vitest";

const RUNS = Number(process.env.SKEIN_RULE_RUNS ?? 12);
const CALM = { faults: false, runs: 4 };

let log: string[] = [];
let tries: { readonly attempt: number; readonly key: string; readonly at: number }[] = [];

function explored(program: (world: World) => Promise<void>, options = {}): Promise<void> {
	const fresh = (world: World): Promise<void> => {
		[log, tries] = [[], []];
		return program(world);
	};
	return explore(fresh, { runs: RUNS, ...options });
}

async function until(isSo: () => unknown): Promise<void> {
	while (!(await isSo())) await pause(50);
}
const codeOf = (result: Promise<unknown>): Promise<unknown> => result.catch((error) => error.code ?? error.message);

function failAlways(): never {
	const { attempt, key } = currentStep();
	tries.push({ attempt, key, at: Date.now() });
	throw new Error("503");
}
const post = distributed({ idempotent: true }, () => step("post", failAlways, { backoff: { from: "8s", to: "16s" } }));

it("W6 the count and the backoff of retries outlast all nodes, and each attempt has the same key", () =>
	explored(async ({ cluster }) => {
		const run = await durable({ steps: { retries: 3 } }).spawnFn(post);
		await until(async () => tries.length === 2 && (await run.status()) === "sleeping");
		for (const node of ["node-1", "node-2", "node-3"]) cluster.restart(node);
		expect(await codeOf(run.result())).toBe("503");
		expect(tries.map(({ attempt }) => attempt)).toEqual([0, 1, 2, 3]);
		for (const [index, full] of [8_000, 16_000, 16_000].entries()) {
			const waited = tries[index + 1]!.at - tries[index]!.at;
			expect([waited >= full / 2, waited < full + 3_000]).toEqual([true, true]);
		}
		await durableRun(run.id).retry!();
		await codeOf(run.result());
		await codeOf((await durable().spawnFn(post)).result());
		expect(tries.map(({ attempt }) => attempt).slice(4)).toEqual([0, 1, 2, 3, 0]);
		expect(tries.map(({ key }) => key === tries[0]!.key)).toEqual([...Array(8).fill(true), false]);
	}, CALM));

const limited = distributed({ idempotent: true }, async () => {
	const charge = (): never => {
		tries.push({ attempt: currentStep().attempt, key: "", at: Date.now() });
		throw tries.length === 1 ? new RetryAfterError("slow down", "40s") : new NonRetryableError("declined");
	};
	await step("charge", charge, { retries: 5 }).catch((error: unknown) => {
		log.push(`${error instanceof NonRetryableError}`);
		throw error;
	});
});

it("RetryAfterError sets the delay, and NonRetryableError ends the retries of the step and of the run", () =>
	explored(async () => {
		const result = (await durable({ retries: 3 }).spawnFn(limited)).result();
		await expect(result).rejects.toBeInstanceOf(NonRetryableError);
		expect([tries.length, Math.floor((tries[1]!.at - tries[0]!.at) / 4_000), log]).toEqual([2, 10, ["true"]]);
	}, CALM));

const slow = distributed({ idempotent: true }, () => {
	const ask = async (): Promise<number> => {
		const { signal, attempt } = currentStep();
		for (const one of new Set([signal, currentTask().signal]))
			one.addEventListener("abort", () => log.push(one.reason.code));
		await pause(attempt === 0 ? 3_000 : 1_900);
		await step(`note ${attempt}`, () => log.push(`note ${attempt}`));
		return attempt;
	};
	return step("ask", ask, { retries: 1, timeout: "2s" });
});

it("W6 an attempt whose time is over is aborted, begins nothing more, and its late result is ignored", () =>
	explored(async () => {
		expect([await (await durable().spawnFn(slow)).result(), log]).toEqual([1, ["SKEIN_TASK_DEADLINE", "note 1"]]);
	}, CALM));

const nested = distributed({ idempotent: true }, () => {
	const both = async (): Promise<unknown> => {
		const { attempt } = currentStep();
		const reserved = await step("reserve", () => log.push("reserve") && `in attempt ${attempt}`);
		await step("pay", () => (attempt < 2 ? Promise.reject(new Error("503")) : undefined));
		return [reserved, attempt];
	};
	return step("order", both, { retries: 2, backoff: { from: "5s" } });
});

it("a step inside a retried step runs again only if it has failed", () =>
	explored(async (world) => {
		expect(await (await durable().spawnFn(nested)).result()).toEqual(["in attempt 0", 2]);
		if (world.faults().length === 0) expect(log).toEqual(["reserve"]);
	}));

const charge = distributed({ idempotent: true }, () =>
	step("charge", failAlways, { retries: 50, backoff: { to: "1s" } }),
);

it("W6 no retry begins after a cancel", () =>
	explored(
		async () => {
			const run = await durable().spawnFn(charge);
			await pause(Math.random() * 4_000);
			await run.cancel();
			// A retry that the store has accepted just before may still be on its way.
			await pause(200);
			const before = tries.length;
			await pause(10_000);
			expect(tries).toHaveLength(before);
		},
		{ faults: false },
	));

const convert = distributed({ idempotent: true }, async () => {
	const unused = waitFor("never");
	try {
		await step("encode", () => {
			log.push("encoding");
			return pause(60_000, undefined, { signal: currentStep().signal });
		});
		await unused;
	} finally {
		log.push("unlocked");
		await step("late", () => log.push("late"));
	}
});

it("a running function gets the error of a cancel, so its finally runs, but no step", () =>
	explored(async () => {
		const run = await durable().spawnFn(convert);
		await until(() => log.length > 0);
		await run.cancel();
		await pause(2_000);
		expect([log, await run.journal()]).toEqual([["encoding", "unlocked"], []]);
	}, CALM));

const pack = distributed({ idempotent: true }, () => sleep("2s"));
const saga = distributed({ idempotent: true, timeout: "1m" }, async () => {
	const undo: string[] = [];
	const book = (what: string): Promise<void> => {
		undo.unshift(what);
		return step(what, () => pause(300).then(() => void log.push(what)));
	};
	try {
		await book("hotel");
		await Promise.race([sleep("1500ms"), waitFor("hurry")]);
		await book("flight");
		await (await durable().spawnFn(pack)).result();
		await book("car");
		await waitFor("done");
	} catch (error) {
		for (const what of undo) await step(`undo ${what}`, () => log.push(`undo ${what}`));
		await (await durable().spawnFn(pack)).result();
		throw error;
	}
});

it('with onCancel: "throw", a cancel at any moment undoes all that was done, and the run is cancelled', () =>
	explored(
		async () => {
			const run = await durable({ onCancel: "throw" }).spawnFn(saga);
			await pause(Math.random() * 7_000);
			expect([await run.cancel(), await codeOf(run.result()), await run.status()]).toEqual([
				true,
				"SKEIN_DURABLE_CANCELLED",
				"cancelled",
			]);
			for (const what of ["hotel", "flight", "car"]) if (log.includes(what)) expect(log).toContain(`undo ${what}`);
		},
		{ runs: RUNS * 3 },
	));

const stubborn = distributed({ idempotent: true }, async (how: "returns" | "fails") => {
	await waitFor("done").catch(() => undefined);
	return step("undo", () => (how === "returns" ? "undone" : Promise.reject(new Error("no refund"))));
});

it('with onCancel: "throw", a function that returns completes, and one whose undo fails has failed', () =>
	explored(async () => {
		const runs = await durable.many(
			[
				[stubborn, "returns"],
				[stubborn, "fails"],
			],
			{ onCancel: "throw" },
		);
		for (const run of runs) await until(async () => (await run.status()) === "sleeping").then(() => run.cancel());
		expect(await Promise.all(runs.map((run) => codeOf(run.result())))).toEqual(["undone", "no refund"]);
	}));

const answer = distributed({ idempotent: true }, async () => {
	const { write, setState } = currentRun();
	await write("<");
	await setState("asking");
	const ask = async (): Promise<void> => {
		for (const token of ["a", "b", "c"]) {
			await Promise.all([write(token), pause(200)]);
			if (token === "b" && currentStep().attempt === 0) throw new Error("the model has hung up");
		}
		await setState("answered");
	};
	await step("ask", ask, { retries: 1 });
	await waitFor("close");
	void write(">");
});

it("a reader who reconnects gets each value once, and can discard those of failed attempts", () =>
	explored(async () => {
		await durable({ key: "k" }).spawnFn(answer);
		const run = durableRun(answer, "k");
		await until(async () => (await run.state()) === "answered" && (await run.status()) === "sleeping");
		await run.signal("close");
		let items: StreamItem<string>[] = [];
		for (let from = 0, isEnd = false; !isEnd;) {
			isEnd = true;
			for await (const item of run.stream<string>({ from })) {
				expect(item.offset).toBe(from);
				const { discardFrom } = item;
				items = discardFrom === undefined ? [...items, item] : items.filter(({ offset }) => offset < discardFrom);
				[from, isEnd] = [from + 1, false];
				if (Math.random() < 0.5) break;
			}
		}
		expect([items.map(({ value }) => value).join(""), await run.state()]).toEqual(["<abc>", "answered"]);
	}));

const flaky = distributed({ idempotent: true }, async () => {
	const { write, setState } = currentRun();
	await write("begin");
	try {
		await write(await step("ask", () => (log.push("ask") === 1 ? Promise.reject(new Error("503")) : "answer")));
		await setState("ok");
	} catch (error) {
		await Promise.all([write("error"), setState("error")]);
		throw error;
	}
	await sleep("5s");
	await write("end");
});

it("a retried run writes what follows its retried step, and nothing twice", () =>
	explored(async () => {
		const run = await durable({ retries: 1 }).spawnFn(flaky);
		const values: unknown[] = [];
		for await (const { value } of run.stream!()) values.push(value);
		expect([values, await run.state!()]).toEqual([["begin", "error", "answer", "end"], "ok"]);
	}, CALM));

const LOSERS = {
	step: () => step("quote", () => pause(60_000, undefined, { signal: currentStep().signal })),
	child: async () => (await durable().spawnFn(stubborn, "returns")).result(),
	"waiting step": () => step("quote", () => waitFor("quote")),
};
const withLoser = distributed({ idempotent: true }, async (loser: keyof typeof LOSERS) => {
	await Promise.race([LOSERS[loser](), sleep("500ms")]);
	await step("pack", () => log.push("pack") && pause(2_000));
	await step("ship", () => log.push("ship"));
});

it.each(["step", "child", "waiting step"] as const)(
	"a %s that has lost a race does not use up the error of a cancel",
	(loser) =>
		explored(async () => {
			const run = await durable({ onCancel: "throw" }).spawnFn(withLoser, loser);
			await until(() => log.length > 0);
			await run.cancel();
			expect([await codeOf(run.result()), log]).toEqual(["SKEIN_DURABLE_CANCELLED", ["pack"]]);
		}, CALM),
);

const wrapped = distributed(
	{ idempotent: true },
	() => new Promise((resolve, reject) => LOSERS.step().then(resolve, reject)),
);

it("a cancel reaches a function that awaits its step through a promise of its own", () =>
	explored(async () => {
		const run = await durable({ onCancel: "throw" }).spawnFn(wrapped);
		await pause(3_000);
		await run.cancel();
		expect(await codeOf(run.result())).toBe("SKEIN_DURABLE_CANCELLED");
	}, CALM));

const hangs = distributed({ idempotent: true }, () =>
	step("outer", () => step("inner", () => (log.push("inner") === 1 ? pause(600_000) : "done")), {
		retries: 1,
		timeout: "1s",
	}),
);

it("the timeout of a step also ends the steps inside it, so that its retry runs them again", () =>
	explored(async () => expect(await (await durable().spawnFn(hangs)).result()).toBe("done"), CALM));

const talks = distributed({ idempotent: true }, async () => {
	await step("talk", () => {
		for (let token = 0; token < 1_200; token += 1) void currentRun().write(token);
	});
	log.push(currentTask().node);
	await waitFor("close");
});

it("what a step has written without await is stored before its outcome", () =>
	explored(async ({ cluster }) => {
		const run = await durable().spawnFn(talks);
		while (log.length === 0) await pause(0.2);
		cluster.restart(log[0]!);
		await run.signal("close");
		let count = 0;
		for await (const _ of run.stream!()) count += 1;
		expect(count).toBe(1_200);
	}, CALM));

const edited = distributed({ idempotent: true }, async (change: "adds" | "removes") => {
	const { write } = currentRun();
	if (log.includes("deployed") === (change === "adds")) await write("begin");
	await write(await step("charge", () => "charged"));
	await waitFor("ship");
	await write("shipped");
});

it.each([
	["adds", ["charged", "shipped"]],
	["removes", ["begin", "charged", "shipped"]],
] as const)("a deploy that %s an earlier write repeats and drops no later one", (change, wanted) =>
	explored(async ({ cluster }) => {
		const run = await durable().spawnFn(edited, change);
		await until(async () => (await run.status()) === "sleeping");
		await cluster.deploy(() => log.push("deployed"));
		await run.signal("ship");
		const values: unknown[] = [];
		for await (const { value } of run.stream!()) values.push(value);
		expect(values).toEqual(wanted);
	}, CALM),
);

const pays = distributed({ idempotent: true }, async () => {
	if (log.push("try") <= 2) throw new Error("503");
	log.push("charged");
});
const paysInStep = distributed({ idempotent: true }, () =>
	step("pay", async () => (await durable().spawnFn(pays)).result(), { retries: 1 }),
);

it("the retry of a run resumes the last child of a retried step, and starts no other", () =>
	explored(async () => {
		await (await durable({ retries: 1 }).spawnFn(paysInStep)).result();
		await pause(10_000);
		expect(log).toEqual(["try", "try", "try", "charged"]);
	}, CALM));

const withSibling = distributed({ idempotent: true }, async () => {
	const flakyStep = step("flaky", () => (log.push("try") === 1 ? Promise.reject(new Error("503")) : "done"));
	const sibling = flakyStep.catch(() => currentRun().write("beside")).then(() => step("next", () => "next"));
	return Promise.all([flakyStep, sibling]);
});

it("a branch that asks for a step after the function has failed does not keep the run from its retry", () =>
	explored(async () => {
		expect(await (await durable({ retries: 1 }).spawnFn(withSibling)).result()).toEqual(["done", "next"]);
	}, CALM));
