// Explores the rules that keep workflows right through deploys, downtime and replays, with warm and cold caches and random faults.
import { setTimeout as pause } from "node:timers/promises";
import { currentTask, distributed, spawnFn } from "skein";
import {
	continueAsNew,
	currentStep,
	type DurableRun,
	durable,
	durableRun,
	patched,
	sleep,
	sleepUntil,
	step,
	waitFor,
} from "skein/durable";
import { explore, type TestCluster, type World } from "skein/testing";
import { expect, it } from "vitest";

const RUNS = Number(process.env.SKEIN_RULE_RUNS ?? 12);
const NODES = ["node-1", "node-2", "node-3"];

let log: string[] = [];
/** The release of the code that the nodes have. */
let release = 1;

function explored(program: (world: World) => Promise<void>, options = {}): Promise<void> {
	const fresh = (world: World): Promise<void> => {
		[log, release] = [[], 1];
		return program(world);
	};
	return explore(fresh, { runs: RUNS, ...options });
}
/** For programs that stop and start the nodes themselves. */
const CALM = { faults: false };

async function until(isSo: () => unknown): Promise<void> {
	while (!(await isSo())) await pause(50);
}
const asleep = (run: DurableRun): Promise<void> => until(async () => (await run.status()) === "sleeping");

const deploy = (cluster: TestCluster): Promise<void> => cluster.deploy(() => release++);

const bill = distributed({ idempotent: true }, async (customer: string, _time?: number) => `bill of ${customer}`);
const remind = distributed({ idempotent: true }, async (customer: string) => `reminder of ${customer}`);

/** Its branches reach their calls in a random order. */
const billAll = distributed({ idempotent: true }, async (customers: string[]) => {
	const billOne = async (customer: string): Promise<string> => {
		await pause(Math.random() * 300);
		return (await durable().spawnFn(bill, customer)).result();
	};
	const bills = await Promise.all(customers.map(billOne));
	await sleep("5s");
	return bills;
});

it("W2 each branch gets its own child, in whatever order a replay reaches the calls", () =>
	explored(async () => {
		const run = await durable().spawnFn(billAll, ["ann", "bob", "cy"]);
		expect(await run.result()).toEqual(["bill of ann", "bill of bob", "bill of cy"]);
	}));

const billWithTimes = distributed({ idempotent: true }, async () => {
	const ids: string[] = [];
	for (const customer of ["ann", "bob"]) {
		const child = await durable().spawnFn(bill, customer, Date.now());
		ids.push(`${await child.result()}`);
		await sleep("2s");
	}
	return ids;
});

it("W2 a child whose arguments have the time is found again, and is started once", () =>
	explored(async () => {
		expect(await (await durable().spawnFn(billWithTimes)).result()).toEqual(["bill of ann", "bill of bob"]);
		const children: string[] = [];
		for await (const { id } of durable.list({ fn: bill, status: "completed" })) children.push(id);
		expect(children).toHaveLength(2);
	}));

const billOrRemind = distributed({ idempotent: true }, async () => {
	const result = await (await durable().spawnFn(release === 2 ? remind : bill, "ann")).result();
	await waitFor("go");
	return result;
});

it("W2 another function never gets a stored child: the run waits for the earlier code", () =>
	explored(
		async ({ cluster }) => {
			const run = await durable().spawnFn(billOrRemind);
			await until(async () => (await run.journal()).length === 2);
			await deploy(cluster);
			await run.signal("go");
			let error: string | undefined;
			await until(async () => {
				for await (const listed of durable.list({ fn: billOrRemind, status: "sleeping" })) ({ error } = listed);
				return error;
			});
			expect(error).toMatch(/has a call of \S*bill, but the function asks for a call of \S*remind/);
			await deploy(cluster);
			expect(await run.result()).toBe("bill of ann");
		},
		{ ...CALM, runs: 3 },
	));

const slowly = distributed({ idempotent: true }, async () => waitFor<string>("finish"));
const RACES = {
	race: (last: number) => Promise.race([waitFor("approval"), sleepUntil(last)]),
	timeout: (last: number) => waitFor("approval", { timeout: Math.max(1, last - Date.now()) }).catch(() => undefined),
};
const approve = distributed(
	{ idempotent: true },
	async (how: keyof typeof RACES, last: number) => (await RACES[how](last)) ?? "too late",
);

it.each([
	["before", "approved"],
	["after", "too late"],
])("W3 a signal that is stored %s the deadline, while no node runs, gives %j", (when, wanted) =>
	explored(async ({ cluster }) => {
		const last = Date.now() + 20_000;
		const runs = await durable.many([
			[approve, "race", last],
			[approve, "timeout", last],
		]);
		for (const run of runs) await asleep(run);
		for (const node of NODES) cluster.kill(node);
		await pause(last - Date.now() + (when === "before" ? -2_000 : 2_000));
		for (const run of runs) await run.signal("approval", "approved");
		await pause(5_000);
		for (const node of NODES) cluster.restart(node);
		expect(await Promise.all(runs.map((run) => run.result()))).toEqual([wanted, wanted]);
	}, CALM),
);

const firstOf = distributed({ idempotent: true }, (ids: string[]) =>
	Promise.race([
		...ids.map((id, index) =>
			durableRun(id)
				.result()
				.catch(() => `run ${index}`),
		),
		waitFor("stop"),
		sleep("30s"),
	]),
);

it("W3 of two runs and a signal, the one wins that came first while no node ran", () =>
	explored(async ({ cluster }) => {
		const others = await durable.many([[slowly], [slowly]]);
		const run = await durable().spawnFn(
			firstOf,
			others.map(({ id }) => id),
		);
		await asleep(run);
		for (const node of NODES) cluster.kill(node);
		const events = [
			...others.map((other, index) => ({ name: `run ${index}`, happen: () => other.cancel(), order: Math.random() })),
			{ name: "signal", happen: () => run.signal("stop", "signal"), order: Math.random() },
		].sort((one, other) => one.order - other.order);
		for (const { happen } of events) await Promise.all([happen(), pause(500)]);
		await pause(40_000);
		for (const node of NODES) cluster.restart(node);
		expect(await run.result()).toBe(events[0]!.name);
	}, CALM));

const parcel = distributed({ idempotent: true }, async () => {
	const scans: string[] = [];
	while (scans.at(-1) !== "delivered") scans.push(await waitFor<string>("scan"));
	return scans;
});
const courier = distributed({ idempotent: true }, async (parcelId: string) => {
	const scan = (place: string) => durableRun(parcelId).signal("scan", place);
	await scan("depot");
	await sleep("3s");
	await step("load", () => scan("van"));
	await sleep("3s");
	void scan("street");
});

it("W4 each signal of a run arrives once: before a sleep, in a step, and without an await", () =>
	explored(async () => {
		const run = await durable().spawnFn(parcel);
		await (await durable().spawnFn(courier, run.id)).result();
		await run.signal("scan", "delivered");
		expect(await run.result()).toEqual(["depot", "van", "street", "delivered"]);
	}));

const trip = distributed({ idempotent: true }, async (isNested: boolean) => {
	const book = async (): Promise<string> => {
		log.push("book");
		return pause(release === 1 ? 60_000 : 10, "booked", { signal: currentTask().signal });
	};
	try {
		return await step("book", isNested ? () => step("ask", book).catch(() => "sold out") : book, { retries: 0 });
	} catch {
		log.push("caught");
		return step("refund", () => "refunded");
	}
});

it.each([false, true])(
	"W5 a step that a deploy aborts runs again, and no code sees its error (nested: %s)",
	(isNested) =>
		explored(async ({ cluster }) => {
			const run = await durable().spawnFn(trip, isNested);
			await until(() => log.length > 0);
			await deploy(cluster);
			expect([await run.result(), log]).toEqual(["booked", ["book", "book"]]);
		}, CALM),
);

const draw = distributed({ idempotent: true, retries: 5 }, () => pause(3_000, "offer.pdf"));
const offer = distributed({ idempotent: true }, async () => {
	const mail = async (): Promise<unknown> => step(`mail ${await spawnFn(draw)}`, () => log.push("mail"));
	return (await Promise.all([waitFor("approval"), mail()]))[0];
});

it("W7 a call concurrent with a wait keeps the run running until it has ended", () =>
	explored(async () => {
		const run = await durable().spawnFn(offer);
		await until(() => log.length > 0);
		await run.signal("approval", "yes");
		expect(await run.result()).toBe("yes");
	}));

const sell = distributed({ idempotent: true }, async () => {
	await step("charge", () => "paid");
	const isChecked = release > 1 && (await patched("check")) && (await step("check", () => true));
	await waitFor("packed");
	const isInsured = release > 1 && (await patched("insure")) && (await step("insure", () => true));
	await sleep("5s");
	return [isChecked, isInsured, release > 1 && (await patched("check"))];
});

it("patched is false only in runs that had passed it, and stays so through further deploys", () =>
	explored(async ({ cluster }) => {
		const old = await durable().spawnFn(sell);
		await asleep(old);
		await deploy(cluster);
		const runs = [old, await durable().spawnFn(sell)];
		for (const run of runs) await run.signal("packed");
		for (const run of runs) await until(async () => (await run.journal()).some(({ name }) => name === "insure"));
		await deploy(cluster);
		expect(await Promise.all(runs.map((run) => run.result()))).toEqual([
			[false, true, false],
			[true, true, true],
		]);
	}, CALM));

const collect = distributed({ idempotent: true }, async (bills: string[]): Promise<string[]> => {
	if (bills.length === 4) return bills;
	const customer = await waitFor<string>("customer");
	return continueAsNew([...bills, await (await durable().spawnFn(bill, customer)).result()]);
});

it("continueAsNew keeps the id and the queued signals, empties the journal, and gets new children", () =>
	explored(async () => {
		const run = await durable({ key: "all" }).spawnFn(collect, []);
		for (const customer of ["ann", "bob", "cy", "di"]) await durableRun(collect, "all").signal("customer", customer);
		expect(await run.result()).toEqual(["bill of ann", "bill of bob", "bill of cy", "bill of di"]);
		expect(await run.journal()).toEqual([]);
	}));

const yearly = distributed({ idempotent: true }, async (): Promise<number[]> => {
	const child = await durable().spawnFn(bill, "ann");
	const years: number[] = [];
	for (let year = 0; year < 3; year += 1) {
		await sleep("365d");
		years.push(await step(`year ${year}`, () => new Date().getUTCFullYear()));
	}
	return child.result().then(() => years);
});

it("a run continues after years, and still gets the result of a child that has ended long ago", () =>
	explored(async ({ cluster }) => {
		const run = await durable().spawnFn(yearly);
		for (let year = 0; year < 3; year += 1) {
			await until(async () => (await run.journal()).length === 1 + 2 * year && (await run.status()) === "sleeping");
			cluster.downtime("366d");
		}
		expect(await run.result()).toEqual([2027, 2028, 2029]);
	}, CALM));

const copies = distributed({ idempotent: true }, () =>
	step("copy", async () => {
		const { signal } = currentStep();
		let rows = 0;
		for (; rows < 80 && !signal.aborted; rows += 1) await pause(100, log.push("row"));
		return rows;
	}),
);

it("W5 a step that returns early because of a deploy runs again", () =>
	explored(async ({ cluster }) => {
		const run = await durable().spawnFn(copies);
		await until(() => log.length > 0);
		await deploy(cluster);
		expect(await run.result()).toBe(80);
	}, CALM));

const renews = distributed({ idempotent: true }, async (how: "restarts" | "loops" | "keeps"): Promise<unknown> => {
	const kept = how === "keeps" ? waitFor("stop") : undefined;
	for (let round = 0; ; round += 1) {
		if (await Promise.race([kept ?? waitFor("stop"), sleep("2s")])) return "stopped";
		await step(`charge ${round}`, () => log.push("charge") && pause(1_000));
		if (how === "restarts") return continueAsNew(how);
	}
});

it.each(["restarts", "loops", "keeps"] as const)(
	"a signal that comes after its wait has lost a race is not lost in a run that %s",
	(how) =>
		explored(
			async () => {
				const run = await durable().spawnFn(renews, how);
				await until(() => log.length > 0);
				await run.signal("stop", true);
				expect([await run.result(), log]).toEqual(["stopped", ["charge"]]);
			},
			{ ...CALM, runs: 4 },
		),
);

const BRANCHES = {
	"has a timeout": () => waitFor("stop", { timeout: "4s" }),
	"is followed by then": () => waitFor("stop").then((value) => ({ kind: "stop()", value })),
	"is in Promise.all": () => Promise.all([sleep(1), Promise.race([waitFor("stop"), waitFor("other")])]),
};
type Branch = keyof typeof BRANCHES;
const racesAgain = distributed({ idempotent: true }, async (branch: Branch, keeps: boolean): Promise<boolean> => {
	const first = BRANCHES[branch]();
	await Promise.race([first, sleep("1s")]);
	await step("lost", () => log.push("lost"));
	await waitFor("go");
	return (await Promise.race([keeps ? first : BRANCHES[branch](), sleep("3s")])) !== undefined;
});

it.each(Object.keys(BRANCHES) as Branch[])("U1 a wait that %s and has lost a race leaves its signal queued", (branch) =>
	explored(
		async () => {
			const runs = await durable.many([false, true].map((keeps) => [racesAgain, branch, keeps] as const));
			await until(() => log.length === 2);
			for (const run of runs) await run.signal("stop", true);
			await pause(5_000);
			for (const run of runs) await run.signal("go");
			expect(await Promise.all(runs.map((run) => run.result()))).toEqual([true, true]);
		},
		{ ...CALM, runs: 3 },
	),
);

const watches = distributed(
	{ idempotent: true },
	async (how: "flag" | "call" | "helper" | "poll"): Promise<boolean> => {
		let isStopped = false;
		const mark = (): boolean => (isStopped = true);
		const stop = {
			flag: () => waitFor("stop").then(mark),
			call: () => waitFor("stop").then(() => mark()),
			helper: async () => (await waitFor<boolean>("stop")) && mark(),
			poll: () => waitFor<boolean>("stop"),
		}[how]();
		await Promise.race([stop, sleep("1s")]);
		for (let round = 0; round < 5 && !isStopped; round += 1) {
			await step(`work ${round}`, () => log.push("work") && pause(500));
			if (how === "poll") isStopped = await Promise.race([stop, false]);
		}
		return isStopped;
	},
);

it.each(["flag", "call", "helper", "poll"] as const)("U2 a wait that has lost a race still serves a %s", (how) =>
	explored(
		async () => {
			const run = await durable().spawnFn(watches, how);
			await until(() => log.length > 0);
			await run.signal("stop", true);
			expect(await run.result()).toBe(true);
		},
		{ ...CALM, runs: 2 },
	),
);

const drains = distributed({ idempotent: true }, async (): Promise<unknown[]> => {
	const got: unknown[] = [];
	for (let round = 0; round < 60 && got.length < 5; round += 1) {
		const item = await Promise.race([waitFor("item"), step(`work ${round}`, () => void log.push("work"))]);
		if (item !== undefined) got.push(item);
	}
	while (got.length < 5) got.push(await waitFor("item", { timeout: "5s" }));
	return got;
});

it("a signal is not lost to a step whose outcome is being stored", () =>
	explored(
		async () => {
			const run = await durable().spawnFn(drains);
			for (const item of [1, 2, 3, 4, 5]) await run.signal("item", item);
			expect(await run.result()).toEqual([1, 2, 3, 4, 5]);
		},
		{ ...CALM, runs: 3 },
	));

const leavesOpen = distributed({ idempotent: true }, async (isFirst: boolean): Promise<unknown> => {
	const item = waitFor("item", { timeout: "1m" });
	if (!isFirst) return [await item, await Promise.race([waitFor("item"), sleep("2s")])];
	await waitFor("go");
	return continueAsNew(false);
});

it("continueAsNew passes on the signal of a wait that nobody has awaited, once", () =>
	explored(
		async () => {
			const run = await durable().spawnFn(leavesOpen, true);
			await run.signal("item", 1);
			await run.signal("go");
			expect(await run.result()).toEqual([1, undefined]);
		},
		{ runs: 4 },
	));

const asksTwice = distributed({ idempotent: true }, () =>
	step("ask", () => log.push("asks") && waitFor("answer"), { timeout: "1s", retries: 1, backoff: { from: "8s" } }),
);

it("the wait of an attempt that has timed out leaves the signal to the retry of its step", () =>
	explored(
		async () => {
			const run = await durable().spawnFn(asksTwice);
			await until(() => log.length > 0);
			await pause(1_500);
			await run.signal("answer", "yes");
			expect(await run.result()).toBe("yes");
		},
		{ ...CALM, runs: 2 },
	));

const awaitsInStep = distributed({ idempotent: true }, async (): Promise<unknown> => {
	const approval = waitFor("approval");
	await Promise.race([approval, sleep("2s")]);
	return step("wait", () => pause(500).then(() => log.push("waits") && approval));
});

it("a wait that has lost a race gets its signal when a step awaits it", () =>
	explored(
		async () => {
			const run = await durable().spawnFn(awaitsInStep);
			await until(() => log.length > 0);
			await run.signal("approval", "yes");
			expect(await run.result()).toBe("yes");
		},
		{ ...CALM, runs: 4 },
	));
