// Faults of Skein that exploring its promises has found. Each is made on purpose here, because other seeds may not come to it.
import {
	type ActorRef,
	actor,
	currentTask,
	distributed,
	killActor,
	place,
	spawnActor,
	spawnFn,
	stopActor,
	tell,
	watchActor,
} from "skein";
import { durable } from "skein/durable";
import { explore } from "skein/testing";
import { expect, it } from "vitest";
import { endOf, numbers, type Program, pause, stays, until, work, workAgain, workOnce } from "./promises/notes.js";

const NODES = ["node-1", "node-2", "node-3"];

function once(program: Program): Promise<void> {
	stays.length = 0;
	return explore(program, { runs: 1 });
}

it("an idempotent call is retried if its task ends with the AbortError that a stopping node causes", () =>
	once(async ({ cluster }) => {
		const handle = spawnFn(workAgain, 1, 5_000);
		await until("the call begins", () => stays.length > 0);
		void cluster.runtimeOf(stays[0]!.node)!.shutdown({ grace: "1s" });
		expect(await handle).toBe(1);
		expect(stays.map(({ isAborted }) => isAborted)).toEqual([true, false]);
	}));

it("no call overtakes those that were sent into a network partition, until the node reports whether they have begun", () =>
	once(async ({ cluster }) => {
		const send = (call: number): Promise<unknown> => endOf(place().onNode("node-1").spawnFn(workOnce, call, 5));
		cluster.delay("program", "node-1", "100ms");
		await send(0);
		cluster.partition(["node-1"]);
		const sent = numbers(4).map(send);
		await pause(24_000);
		sent.push(send(5), send(6));
		cluster.heal();
		expect(await Promise.all(sent)).toEqual(numbers(6));
		expect(stays.map(({ call }) => call)).toEqual([0, ...numbers(6)]);
	}));

@actor({ restart: { limit: 3, within: "5s" } })
class Starter {
	async greet(): Promise<string> {
		return "hello";
	}
	async note(call: number): Promise<number> {
		return work(call, 0);
	}
	async rest(call: number): Promise<number> {
		return work(call, 60_000);
	}
}

// A start takes three round trips: where the actor lives, for a slot in a thread, and for the instance.
it.each(["kill", "pause"] as const)(
	"an actor starts whenever one of the nodes is lost meanwhile (%s)",
	async (fault) => {
		for (const time of [500, 2_500, 4_500])
			await once(async ({ cluster }) => {
				for (const node of NODES) cluster.delay("program", node, "1s");
				const actors = numbers(6).map(() => spawnActor(Starter));
				await pause(time);
				cluster[fault]("node-2");
				await pause(20_000);
				cluster.resume("node-2");
				for (const one of actors) expect(await one.greet()).toBe("hello");
			});
	},
);

it("no message overtakes those that are on their way back from the node that an actor has left", () =>
	once(async ({ cluster }) => {
		const starter = spawnActor(Starter);
		await starter.note(0);
		const { node } = stays[0]!;
		cluster.restart(node);
		await pause(5_000);
		cluster.delay("program", node, "100ms");
		const sent: PromiseLike<number>[] = [];
		for (const call of numbers(8)) {
			sent.push(starter.note(call));
			await pause(60);
		}
		await Promise.all(sent);
		expect(stays.map(({ call }) => call)).toEqual([0, ...numbers(8)]);
	}));

it("a message that is on its way while the node of its actor stops is handled by the next instance", () =>
	once(async ({ cluster }) => {
		const starter = spawnActor(Starter);
		await starter.note(0);
		const { node } = stays[0]!;
		cluster.delay("program", node, "500ms");
		void cluster.runtimeOf(node)!.shutdown({ grace: "1s" });
		const sent: Promise<unknown>[] = [];
		for (const call of numbers(30)) {
			sent.push(endOf(starter.note(call)));
			await pause(50);
		}
		expect(await Promise.all(sent)).toEqual(numbers(30));
		expect(stays.map(({ call }) => call)).toEqual([0, ...numbers(30)]);
	}));

/** Resolves with how the call ends, and after how many tenths of a second. */
async function timed(call: PromiseLike<unknown>): Promise<unknown[]> {
	const made = performance.now();
	return [await endOf(call), Math.floor((performance.now() - made) / 100)];
}

// Programs written for 0.2.0 rely on this.
it("withTimeout neither ends an actor whose start takes longer, nor the calls that wait for this start", () =>
	once(async ({ cluster }) => {
		for (const node of NODES) cluster.delay("program", node, "600ms");
		const starter = place().withTimeout("1.5s").spawnActor(Starter);
		const [end, tenths] = await timed(starter.note(1));
		expect(end).toBe(1);
		expect(tenths).toBeGreaterThan(30);
		expect(await timed(starter.rest(2))).toEqual(["SKEIN_TASK_DEADLINE", 15]);
	}));

it("an actor starts although its node responds later than its calls may", () =>
	once(async ({ cluster }) => {
		for (const node of NODES) cluster.delay("program", node, "1s");
		const starter = place().withTimeout("1.5s").spawnActor(Starter);
		await pause(10_000);
		for (const node of NODES) cluster.delay("program", node, 0);
		expect(await starter.note(3)).toBe(3);
	}));

@actor({ timeout: "1s", restart: { limit: 3, within: "5s" } })
class Sprinter extends Starter {}

it("the limit of a class counts from the call on, at the first start and at a later one, and drops no tell", () =>
	once(async ({ cluster }) => {
		for (const node of NODES) cluster.delay("program", node, "200ms");
		const sprinter = spawnActor(Sprinter);
		tell(sprinter).note(1);
		await expect(sprinter.greet()).rejects.toThrow(/within the 1000 ms .* waiting for its receiver to start/);
		// This one waits for 200 ms, and has the rest.
		expect(await timed(sprinter.rest(2))).toEqual(["SKEIN_TASK_DEADLINE", 10]);
		expect(stays.map(({ call }) => call)).toEqual([1, 2]);
		cluster.kill(stays[0]!.node);
		await pause(300);
		expect(await timed(sprinter.greet())).toEqual(["SKEIN_TASK_DEADLINE", 10]);
		await pause(10_000);
		expect(await sprinter.greet()).toBe("hello");
	}));

it("calls wait for capacity for their actor beyond the default limit, and withTimeout ends an actor that finds none", () =>
	once(async () => {
		const whole = place().onNode("node-1").withResources({ cpu: 1 });
		const others = numbers(4).map((call) => whole.spawnFn(workAgain, call, 40_000));
		await pause(1_000);
		const hasty = whole.withTimeout("1s").spawnActor(Starter);
		const patient = [whole, whole.withTimeout("1s").withPendingTimeout("5m")].map((by) => by.spawnActor(Starter));
		const greeted = timed(patient[0]!.greet());
		expect(await timed(hasty.greet())).toEqual(["SKEIN_TASK_DEADLINE", 10]);
		expect((await watchActor(hasty).next()).value).toMatchObject({ error: { code: "SKEIN_TASK_DEADLINE" } });
		await Promise.all(others);
		const [answer, tenths] = await greeted;
		expect([answer, Number(tenths) > 300, await patient[1]!.greet()]).toEqual(["hello", true, "hello"]);
	}));

const handOver = distributed(async (starter: ActorRef<Starter>): Promise<ActorRef<Starter>> => starter);
const ENDS = {
	stopActor,
	killActor: (starter: ActorRef<Starter>): Promise<void> => pause(100, killActor(starter)),
	async watchActor(starter: ActorRef<Starter>): Promise<void> {
		await stopActor(await spawnFn(handOver, starter));
		await watchActor(starter).next();
	},
};

it.each(Object.entries(ENDS))("a call after %s fails at once although the last node of the actor is silent", (_, end) =>
	once(async ({ cluster }) => {
		const starter = spawnActor(Starter);
		await starter.note(0);
		await end(starter);
		const copy = await spawnFn(handOver, starter);
		expect(await endOf(copy.greet())).toBe("SKEIN_ACTOR_GONE");
		cluster.pause(stays[0]!.node);
		expect(await timed(starter.greet())).toEqual(["SKEIN_ACTOR_GONE", 0]);
	}),
);

const callLater = distributed(async (starter: ActorRef<Starter>): Promise<unknown[]> => {
	const before = endOf(starter.rest(1));
	await pause(1_000);
	return Promise.all([before, endOf(starter.note(2))]);
});

it("of two calls that are lost with the last node of an actor, the one that was made after its end says that it is gone", () =>
	once(async ({ cluster }) => {
		const starter = place().onNode("node-2").spawnActor(Starter);
		const ends = place().onNode("node-1").spawnFn(callLater, starter);
		await until("the first call begins", () => stays.length > 0);
		cluster.pause("node-2");
		killActor(starter);
		await pause(2_000);
		cluster.kill("node-2");
		expect(await ends).toEqual(["SKEIN_TASK_LOST", "SKEIN_ACTOR_GONE"]);
	}));

let tokens: string[] = [];
const keepToken = distributed({ idempotent: true }, (call: number): Promise<number> => {
	tokens.push(`${call} ${currentTask().fencingToken}`);
	return work(call, 5_000);
});

it.each(NODES)("a durable run that a stopping node gives back has a new fencing token (%s)", (node) =>
	once(async ({ cluster }) => {
		tokens = [];
		const runs = await Promise.all(numbers(9).map((call) => durable().spawnFn(keepToken, call)));
		await until("all runs begin", () => stays.length === runs.length);
		void cluster.runtimeOf(node)!.shutdown({ grace: "1s" });
		expect(await Promise.all(runs.map((run) => run.result()))).toEqual(numbers(9));
		expect(tokens).toEqual([...new Set(tokens)]);
	}),
);
