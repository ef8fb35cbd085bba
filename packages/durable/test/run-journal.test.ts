// Proves the rules of a run's journal (J1 to J8), with a death at each point and random programs.
import { createVirtualClock, type VirtualClock } from "@skein/testkit";
import { describe, expect, it } from "vitest";
import { RunJournal } from "../src/journal/run-journal.js";
import {
	type EntryGroup,
	failure,
	type JournalEntry,
	type NewEntry,
	splitEntries,
	success,
} from "../src/journal/stored-journal.js";
import { valueBytes } from "../src/stored-record.js";

/** What comes from outside: the end of a sleep, a signal or the end of another run. */
interface Outside {
	readonly group: EntryGroup;
	readonly name: string | number;
	readonly value?: unknown;
}

interface Run {
	readonly journal: JournalEntry[];
	/** What has come and was not stored yet. */
	readonly inbox: Outside[];
	/** What comes when the run has waited for a while. */
	readonly rest: Outside[];
	/** The token of the latest attempt. */
	token: number;
	/** True for each time at which it has released its slot, and false for each at which it continued. */
	readonly rests: boolean[];
}

interface Context {
	step<T>(name: string, work: () => T): Promise<Awaited<T>>;
	wait(group: "sleep" | "signal" | "run", name: string | number): Promise<unknown>;
}

type End =
	{ readonly done: unknown } | { readonly failed: unknown; readonly isFinal: boolean } | "parked" | "replaced" | "dead";
type Body = (context: Context) => Promise<unknown>;

const turn = (): Promise<void> => new Promise((over) => setImmediate(over));
const turns = async (count: number): Promise<void> => {
	for (let n = 0; n < count; n += 1) await turn();
};
const newRun = (inbox: Outside[] = [], rest: Outside[] = []): Run => ({
	journal: [],
	inbox,
	rest,
	token: 0,
	rests: [],
});

/** Calls the body from the top. With `die`, its process ends when it stores that outcome for the first time. */
async function attempt(body: Body, run: Run, die = Number.POSITIVE_INFINITY): Promise<End> {
	const clock: VirtualClock = createVirtualClock();
	run.token += 1;
	const { token } = run;
	run.journal.splice(0, run.journal.length, ...splitEntries(run.journal).kept);
	const known = [...run.journal];
	const open = new Set<string>();
	let stored = 0;
	let over: (end: End) => void = () => undefined;
	const end = new Promise<End>((resolve) => {
		over = resolve;
	});
	const never = new Promise<never>(() => undefined);
	const journal = new RunJournal({
		clock,
		open: async () => known,
		async add(entries) {
			if (run.token !== token) return undefined;
			const numbers: number[] = [];
			for (const entry of entries) {
				if (stored === die) {
					run.token += 1;
					over("dead");
					return never;
				}
				stored += 1;
				numbers.push((run.journal.at(-1)?.number ?? 0) + 1);
				run.journal.push({ ...entry, number: numbers.at(-1)!, token });
			}
			return numbers;
		},
		releaseSlot: () => {
			run.rests.push(true);
			return () => void run.rests.push(false);
		},
		park: () => over("parked"),
		lose: () => over("replaced"),
		fail: (error) => over({ failed: error, isFinal: false }),
	});
	const context: Context = {
		step: (name, work) =>
			journal.request("step", name, () => {
				const named = { group: "step", name } as const;
				void journal.work(named, async () =>
					journal.store({ ...named, ...(await (async () => work())().then(success, failure)) }),
				);
			}) as never,
		wait: (group, name) => journal.request(group, name, () => open.add(`${group} ${name}`)),
	};
	body(context).then(
		async (done) => {
			await journal.end(false).then(
				() => over({ done }),
				(failed) => over({ failed, isFinal: false }),
			);
		},
		async (failed) => over({ failed, isFinal: (await journal.end(true, failed)) !== undefined }),
	);
	let isOver = false;
	void end.then(() => {
		isOver = true;
	});
	for (let quiet = 0; !isOver; quiet += 1) {
		await turns(3);
		const next = run.inbox.findIndex(({ group, name }) => open.has(`${group} ${name}`));
		if (next >= 0) {
			const { group, name, value } = run.inbox[next]!;
			open.delete(`${group} ${name}`);
			const entry: NewEntry = { group, name, bytes: valueBytes.ofResult(value) };
			await Promise.race([journal.store(entry), end]);
			if (!isOver && run.token === token) run.inbox.splice(next, 1);
			quiet = 0;
		} else clock.advance(100);
		// It stays in memory, because its code may be at work.
		if (quiet > 50 && run.rest.length > 0) run.inbox.push(run.rest.shift()!);
	}
	run.token += 1;
	return end;
}

/** Runs the body to its end. Whenever it is parked, the next thing comes. */
async function finish(body: Body, run: Run, die?: number): Promise<End> {
	for (let first: number | undefined = die; ; first = undefined) {
		const end = await attempt(body, run, first);
		if (end === "dead") continue;
		if (end !== "parked" || run.rest.length === 0) return end;
		run.inbox.push(run.rest.shift()!);
	}
}

describe("the journal of a run", () => {
	const order =
		(effects: string[]): Body =>
		async ({ step, wait }) => {
			const charge = step("charge", () => {
				effects.push("charge");
				throw new Error("declined");
			});
			const paid = await charge.catch((error: Error) => error.message);
			const both = await Promise.all([
				step("a", async () => {
					await turn();
					return effects.push("a") && 1;
				}),
				step("b", () => 2),
			]);
			const first = await Promise.race([
				wait("signal", "approval").then(() => "approved"),
				wait("sleep", 0).then(() => "too late"),
			]);
			return `${paid} ${both} ${first} ${await wait("run", "invoice")}`;
		};

	it.each([undefined, 0, 1, 2, 3, 4])(
		"J1 J2 J3 has the same outcomes and winners after a death at store %s",
		async (die) => {
			const effects: string[] = [];
			const rest: Outside[] = [
				{ group: "sleep", name: 0 },
				{ group: "signal", name: "approval" },
				{ group: "run", name: "invoice", value: "#7" },
			];
			expect(await finish(order(effects), newRun([], rest), die)).toEqual({ done: "declined 1,2 too late #7" });
			expect(effects.filter((effect) => effect === "charge")).toHaveLength(die === 0 ? 2 : 1);
		},
	);

	it("J2 keeps the winners of random races that the function has seen, wherever it dies", async () => {
		for (let seed = 1; seed <= 100; seed += 1) {
			let state = seed;
			const random = (n: number): number => {
				state = (state * 48_271) % 2_147_483_647;
				return state % n;
			};
			const delays = Array.from({ length: 6 }, () => random(4));
			const seen: string[] = [];
			const races: Body = async ({ step }) => {
				const winners: string[] = [];
				for (let race = 0; race < 3; race += 1) {
					const one = (name: string, delay = 0) => step(`${race}${name}`, () => turns(delay).then(() => name));
					winners.push(await Promise.race([one("x", delays[2 * race]), one("y", delays[2 * race + 1])]));
					seen.push(winners.join());
				}
				return winners.join();
			};
			const end = (await finish(races, newRun(), random(6))) as { readonly done: string };
			for (const winners of seen) expect(end.done.startsWith(winners), `seed ${seed}`).toBe(true);
		}
	});

	it("J4 is parked only while it waits, and not while its code may be at work", async () => {
		const slow: Body = async ({ step, wait }) =>
			Promise.race([step("bank", () => turns(60).then(() => "paid")), wait("sleep", 0).then(() => "too late")]);
		expect(await finish(slow, newRun([{ group: "sleep", name: 0 }]))).toEqual({ done: "too late" });
		const busy = newRun();
		expect(await attempt(slow, busy)).toEqual({ done: "paid" });
		expect(busy.rests).toEqual([]);
		const late: Body = async ({ wait }) => {
			await Promise.race([wait("signal", "approval"), wait("sleep", 0)]);
			await turns(60);
			return "after other work";
		};
		expect(await finish(late, newRun([], [{ group: "sleep", name: 0 }]))).toEqual({ done: "after other work" });
	});

	it("J5 reports both names when the code has changed", async () => {
		const run = newRun();
		expect(await attempt(({ step, wait }) => step("old", () => 1).then(() => wait("signal", "s")), run)).toBe("parked");
		const { failed } = (await attempt(({ step }) => step("new", () => 1), run)) as { readonly failed: Error };
		expect(failed.message).toContain('the journal has step "old", but the function asks for step "new"');
		const gone = (await attempt(({ step }) => Promise.race([step("new", () => 1), "done"]), run)) as {
			readonly failed: Error;
		};
		expect(gone.failed.message).toContain('the journal has step "old", but the function asks for step "new"');
	});

	it("J6 stores nothing when a later attempt has begun", async () => {
		const run = newRun();
		const early: Body = ({ step }) =>
			step("a", () => {
				run.token += 1;
				return 1;
			});
		expect(await attempt(early, run)).toBe("replaced");
		expect(run.journal).toEqual([]);
	});

	it("J7 tries a failed step again, and leaves what the function has handled", async () => {
		const tried: string[] = [];
		const run = newRun();
		const flaky: Body = async ({ step }) => {
			await step("card", () => {
				tried.push("card");
				throw new Error("declined");
			}).catch(() => undefined);
			return step("send", () => {
				tried.push("send");
				if (tried.length < 4) throw new Error("503");
				return "sent";
			});
		};
		expect(await attempt(flaky, run)).toMatchObject({ isFinal: false });
		expect(await attempt(flaky, run)).toMatchObject({ isFinal: false });
		expect(await attempt(flaky, run)).toEqual({ done: "sent" });
		expect(tried).toEqual(["card", "send", "send", "send"]);
	});

	it("J7 is final when the function has handled the error that it ends with", async () => {
		const effects: string[] = [];
		const saga: Body = async ({ step }) => {
			try {
				await step("ship", () => {
					effects.push("ship");
					throw new Error("no stock");
				});
			} catch (error) {
				await step("refund", () => effects.push("refund"));
				throw error;
			}
		};
		const run = newRun();
		expect(await attempt(saga, run)).toMatchObject({ isFinal: true });
		expect(await attempt(saga, run)).toMatchObject({ isFinal: true });
		expect(effects).toEqual(["ship", "refund"]);
	});

	it("J8 ends the steps concurrent with a failure before it is retried, so that nobody pays twice", async () => {
		const effects: string[] = [];
		const buy: Body = ({ step }) =>
			Promise.all([
				step("charge", () => turns(5).then(() => effects.push("charge"))),
				step("reserve", () => {
					effects.push("reserve");
					if (effects.length < 2) throw new Error("503");
				}),
			]);
		const run = newRun();
		expect(await attempt(buy, run)).toMatchObject({ isFinal: false });
		expect(await attempt(buy, run)).toHaveProperty("done");
		expect(effects).toEqual(["reserve", "charge", "reserve"]);
	});

	it("gives the results of steps that a release before 0.3.0 has stored, in any order", async () => {
		const run = newRun();
		const old = (name: string, number: number): JournalEntry => ({
			...{ group: "step", name, number, bytes: valueBytes.ofResult(`old ${name}`) },
		});
		run.journal.push(old("gone", 1), old("b", 2), old("a", 3));
		const body: Body = async ({ step }) => [
			await step("a", () => "new"),
			await step("b", () => "new"),
			await step("c", () => "c"),
		];
		expect(await attempt(body, run)).toEqual({ done: ["old a", "old b", "c"] });
	});
});

it("a run is not parked when its sleep was stored so late that it is over (J4)", async () => {
	const clock = createVirtualClock();
	let number = 0;
	let store: () => void = () => undefined;
	const isReached = new Promise<void>((reached) => {
		store = reached;
	});
	const ends: string[] = [];
	const journal = new RunJournal({
		clock,
		open: async () => [],
		async add() {
			await isReached;
			number += 1;
			return [number];
		},
		releaseSlot: () => () => undefined,
		park: () => void ends.push("parked"),
		lose: () => void ends.push("replaced"),
		fail: () => void ends.push("failed"),
	});
	const nothing = valueBytes.ofResult(undefined);
	const slept = journal.request("sleep", 0, async () => {
		await journal.store({ group: "time", name: 0, bytes: nothing });
		void journal.store({ group: "sleep", name: 0, bytes: nothing });
	});
	void slept.then(() => ends.push("slept"));
	await turns(5);
	clock.advance(5_000);
	store();
	await turns(5);
	expect(ends).toEqual(["slept"]);
});

it("a run that waits in memory releases its slot, and takes one when it continues (J4)", async () => {
	const clock = createVirtualClock();
	const places: string[] = [];
	const fail = (): never => expect.fail("the run continues");
	const journal = new RunJournal({
		...{ clock, park: fail, lose: fail, fail },
		open: async () => [],
		add: async () => [1],
		releaseSlot: () => {
			places.push("gives");
			return () => void places.push("takes");
		},
	});
	const child = journal.request("run", "child", () => undefined);
	await turns(5);
	clock.advance(500);
	expect(places).toEqual(["gives"]);
	await journal.store({ group: "run", name: "child", bytes: valueBytes.ofResult(7) });
	expect([await child, places]).toEqual([7, ["gives", "takes"]]);
	clock.advance(5_000);
});
