/** The promises of docs/ACTOR-SEMANTICS.md. */
import {
	type ActorRef,
	actor,
	actorOf,
	actorState,
	currentActor,
	distributed,
	place,
	spawnActor,
	spawnFn,
	stopActor,
	topic,
	watchActor,
} from "skein";
import type { World } from "skein/testing";
import { expect } from "vitest";
import {
	ascending,
	begin,
	CALLS,
	endOf,
	expectAtMostOnce,
	expectEnd,
	expectOneAtATime,
	FOR_EVER,
	isCalm,
	numbers,
	type Proofs,
	pause,
	real,
	stays,
	staysOf,
	until,
	untilStopped,
	work,
} from "./notes.js";

@actor({ restart: { limit: 20, within: "1s" } })
class Clerk {
	#count = 0;
	get hours(): () => number {
		return () => 8;
	}
	async handle(call: number, time: number): Promise<number> {
		this.#count += 1;
		return work(call, time);
	}
	async count(): Promise<number> {
		return this.#count;
	}
	async refuse(): Promise<void> {
		throw new RangeError("closed");
	}
	async *tick(): AsyncGenerator<number> {
		for (;;) yield await pause(5, this.#count);
	}
	async askItself(self: ActorRef<Clerk>): Promise<unknown> {
		return endOf(self.count());
	}
}

@actor({ timeout: "5s", restart: { limit: 20, within: "1s" } })
class TimedClerk extends Clerk {}

@actor()
class Unborn {
	constructor() {
		throw new RangeError("no licence");
	}
	async greet(): Promise<void> {}
}

@actor()
class Lodger {
	constructor() {
		const stay = begin(0);
		currentActor().signal.addEventListener("abort", () => {
			stay.ended = performance.now();
		});
	}
}

const lodge = distributed(async (): Promise<void> => {
	place().onNode("node-2").spawnActor(Lodger);
});

@actor({ timeout: "2s", stopGrace: "1s" })
class Ledger {
	readonly entries = actorState<readonly number[]>([]);
	async add(entry: number): Promise<readonly number[]> {
		await this.entries.update((entries) => [...entries, entry]);
		return this.entries.value;
	}
	/** It ignores its signal, and saves when it is too late. */
	async hang(): Promise<void> {
		await pause(20_000);
		await this.entries.update((entries) => [...entries, -1]);
	}
	async plan(): Promise<void> {
		await currentActor().remind("ring", "3s");
	}
	async ring(): Promise<void> {
		await work(0, 10);
	}
}

/** Sends the message again until it gets a reply. */
async function insist<T>(send: () => PromiseLike<T>): Promise<T> {
	let end: unknown;
	await until("the actor answers", async () => {
		end = await endOf(send());
		return typeof end !== "string" || !end.startsWith("SKEIN_");
	});
	return end as T;
}

const handBack = distributed(async (clerk: ActorRef<Clerk>): Promise<ActorRef<Clerk>> => clerk);

const addSome = distributed(async (first: number): Promise<unknown[]> => {
	const answers: unknown[] = [];
	for (const entry of numbers(3)) answers.push(await endOf(actorOf(Ledger, "main").add(first + entry)));
	return answers;
});

/** Like `expectEnd`. A node may also have been silent for so long that the 30 s of a call are over. */
function expectAnswer(world: World, end: unknown, wanted: unknown): void {
	const wasSilent = world.faults().some(({ kind }) => kind === "freeze" || kind === "partition");
	if (!wasSilent || end !== "SKEIN_TASK_DEADLINE") expectEnd(world, end, wanted);
}

export const ACTOR_PROOFS: Proofs = {
	async Order(world) {
		const clerk = spawnActor(Clerk);
		const ends: Promise<unknown>[] = [];
		for (const call of CALLS) {
			ends.push(endOf(clerk.handle(call, 20 * Math.random())));
			if (Math.random() < 0.5) await pause(5_000 * Math.random() ** 4);
		}
		const answers = await Promise.all(ends);
		const order = stays.map(({ call }) => call).filter((call) => answers.includes(call));
		expect(order).toEqual(isCalm(world) ? CALLS : ascending(order));
		expectAtMostOnce();
		if (isCalm(world)) expectOneAtATime();
	},
	async Streams(world) {
		const clerk = spawnActor(Clerk);
		const read = async (): Promise<void> => {
			let isStopped = false;
			for await (const count of clerk.tick()) {
				if (count === 0) await clerk.handle(1, 0);
				else if (!isStopped) await stopActor(clerk);
				isStopped = count > 0;
			}
		};
		expectAnswer(world, await endOf(read()), "SKEIN_ACTOR_GONE");
	},
	Aborts: real("threads whose messages are aborted", "tests/e2e/actors/actor-aborted-messages.test.ts"),
	async "What can be called"(world) {
		const clerk = spawnActor(Clerk);
		await insist(() => clerk.count());
		const end = await endOf((clerk as unknown as { hours(): PromiseLike<unknown> }).hours());
		expectAnswer(world, end, "SKEIN_ACTOR_METHOD");
	},
	Copies: real("a store whose answers are slow", "packages/skein/test/actor-consistency.test.ts"),
	Types: real("a built program", "tests/compiler/actors.test.ts"),
	async Errors(world) {
		const clerk = spawnActor(Clerk);
		const ends = await Promise.all([clerk.handle(1, 5), clerk.refuse(), clerk.handle(2, 5)].map(endOf));
		for (const [at, end] of ends.entries()) expectAnswer(world, end, [1, new RangeError("closed"), 2][at]);
		const count = await insist(() => clerk.count());
		if (isCalm(world)) expect(count).toBe(2);
	},
	async Deadlock(world) {
		const clerk = spawnActor(Clerk);
		expectAnswer(world, await endOf(clerk.askItself(clerk)), "SKEIN_ACTOR_DEADLOCK");
	},
	async Timeout(world) {
		const clerk = place().withTimeout("1s").spawnActor(TimedClerk);
		// The class names a time, so it counts while the actor starts, and the actor outlives calls that were too late.
		await insist(async () => {
			const asked = performance.now();
			const end = await endOf(clerk.count());
			expect(performance.now() - asked).toBeLessThan(1_100);
			return end;
		});
		const sent = performance.now();
		const isLate = expectEnd(world, await endOf(clerk.handle(1, FOR_EVER)), "SKEIN_TASK_DEADLINE");
		if (isLate) expect(Math.floor((performance.now() - sent) / 100)).toBe(10);
		await untilStopped(world);
	},
	"Run timeout": real("exact times, and a blocked thread", "tests/e2e/calls/run-timeout.test.ts"),
	async "Stuck methods"(world) {
		const ledger = actorOf(Ledger, "main");
		await insist(() => ledger.add(1));
		await ledger.hang().outcome();
		const sent = performance.now();
		expect(await insist(() => ledger.add(2))).toContain(1);
		if (isCalm(world)) expect(performance.now() - sent).toBeLessThan(3_000);
		await pause(20_000);
		const entries = await insist(() => ledger.add(3));
		if (isCalm(world)) expect(entries).toEqual([1, 2, 3]);
		else expect(entries).toEqual(expect.arrayContaining([1, 2, 3]));
	},
	Mailbox: real("more messages than a run has time for", "tests/e2e/actors/actor-waiting.test.ts"),
	async Start(world) {
		const unborn = spawnActor(Unborn);
		for (const end of await Promise.all([unborn.greet(), unborn.greet()].map(endOf)))
			expectAnswer(world, end, new RangeError("no licence"));
	},
	Crash: real("threads", "tests/e2e/actors/actor-restarts.test.ts"),
	async Restart(world) {
		const clerk = spawnActor(Clerk);
		await insist(() => clerk.handle(1, 5));
		world.cluster.restart(stays.at(-1)!.node);
		expect(await insist(() => clerk.count())).toBe(0);
	},
	async Stopping(world) {
		const clerk = spawnActor(Clerk);
		await insist(() => clerk.count());
		const drain = Math.random() < 0.5;
		const ends = Promise.all(numbers(3).map((call) => endOf(clerk.handle(call, 1_000))));
		await pause(200);
		await stopActor(clerk, { drain });
		const wanted = drain ? [1, 2, 3] : [1, "SKEIN_ACTOR_GONE", "SKEIN_ACTOR_GONE"];
		if (isCalm(world)) expect(await ends).toEqual(wanted);
		await ends;
		expectAtMostOnce();
		await pause(1_000);
		expect(await endOf(clerk.count())).toBe("SKEIN_ACTOR_GONE");
	},
	async "Dead actors"(world) {
		const clerk = spawnActor(Clerk);
		await insist(() => clerk.handle(1, 5));
		// This reference does not learn of the end.
		const copy = await insist(() => spawnFn(handBack, clerk));
		await stopActor(clerk);
		const told: unknown[] = [];
		for await (const { reason } of watchActor(clerk)) told.push(reason);
		expect(told).toEqual([isCalm(world) ? "stopped" : expect.any(String)]);
		const ended = performance.now();
		expect([await endOf(clerk.handle(2, 0)), performance.now()]).toEqual(["SKEIN_ACTOR_GONE", ended]);
		await pause(1);
		expect([await endOf(world.program.run(() => copy.handle(2, 0))), staysOf(2)]).toEqual(["SKEIN_ACTOR_GONE", []]);
	},
	"Program exit": real("a process", "tests/e2e/actors/actor-program-end.test.ts"),
	Shutdown: real("threads", "tests/e2e/actors/actor-state-fields.test.ts"),
	async "Several runtimes"(world) {
		const clerk = spawnActor(Clerk);
		await insist(() => clerk.count());
		const other = world.cluster.runtimeOf("node-1") ?? world.program;
		const handle = other.run(() => clerk.handle(1, 50));
		if (isCalm(world)) expect(world.program.tasks().tasks.map(({ id }) => id)).toContain(handle.id);
		expectAnswer(world, await endOf(handle), 1);
	},
	async "Home node"(world) {
		await place().onNode("node-1").spawnFn(lodge).outcome();
		await pause(1_000);
		if (isCalm(world)) expect(stays).toEqual([{ call: 0, node: "node-2", began: expect.any(Number) }]);
		world.cluster.kill("node-1");
		await pause(200);
		await untilStopped(world);
	},

	// The check `order` of `explore` looks for one order that explains all replies.
	async "Single activation"(world) {
		const answers = await Promise.all([10, 20, 30].map((first) => endOf(spawnFn(addSome, first))));
		const last = await insist(() => actorOf(Ledger, "main").add(0));
		for (const answer of answers.flat().filter(Array.isArray)) expect(last.slice(0, answer.length)).toEqual(answer);
		if (isCalm(world)) expect(last).toHaveLength(10);
	},
	async Failover(world) {
		const ledger = actorOf(Ledger, "main");
		await insist(() => ledger.ring());
		const saved = await insist(() => ledger.add(1));
		world.cluster.restart(stays.at(-1)!.node);
		expect((await insist(() => ledger.add(2))).slice(0, saved.length)).toEqual(saved);
	},
	async "At least once"(world) {
		const planned = performance.now();
		await insist(() => actorOf(Ledger, "main").plan());
		await until("the reminder is called", () => stays.some(({ ended }) => ended !== undefined));
		expect(stays[0]!.began).toBeGreaterThanOrEqual(planned + 2_999);
		await pause(2_000);
		if (isCalm(world)) expect(stays).toHaveLength(1);
	},
	async Delivery(world) {
		const subscription = topic<number>("prices").subscribe();
		await subscription.ready;
		const read: number[] = [];
		const reading = (async () => {
			for await (const value of subscription) read.push(value);
		})();
		await spawnFn(publishAll).outcome();
		await pause(1_000);
		await subscription.return();
		await reading;
		expect(read).toEqual(isCalm(world) ? CALLS : ascending(read));
	},
};

const publishAll = distributed(async (): Promise<void> => {
	for (const call of CALLS) await topic<number>("prices").publish(await work(call, 3));
});
