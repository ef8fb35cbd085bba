// Tests what runs before an actor's first message and after its last, and its mailbox, on a simulated cluster.
import { format } from "node:util";
import {
	actor,
	actorOf,
	actorState,
	currentActor,
	currentTask,
	killActor,
	spawnActor,
	stopActor,
	supervise,
	tell,
} from "skein";
import { createTestCluster, type TestCluster } from "skein/testing";
import { afterEach, beforeAll, beforeEach, expect, it, vi } from "vitest";

const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));
const never = (): Promise<void> => new Promise(() => undefined);

let cluster: TestCluster;
let log: string[];
let errors: string[];
/** What the hooks of the next instances do. */
let hooks: { start?: (self: Visit) => unknown; dispose?: (self: Visit) => unknown };

// Simulated time does not wait while the runtime imports its modules, so that must not count against a timeout.
beforeAll(async () => {
	await using first = createTestCluster({ nodes: 1 });
	await first.program.run(() => actorOf(Plain, "first").hello());
});

beforeEach(() => {
	cluster = createTestCluster({ nodes: 1 });
	[log, errors, hooks] = [[], [], {}];
	vi.spyOn(console, "error").mockImplementation((...data) => void errors.push(format(...data).split("\n")[0]!));
});

afterEach(async () => {
	hooks = {};
	await cluster[Symbol.asyncDispose]();
	vi.restoreAllMocks();
});

@actor({ timeout: "10s", stopGrace: "1s", reentrant: ["peek", "hang"], mailbox: 3 })
class Visit {
	readonly count = actorState(0);
	readonly other = actorState(0);
	readonly key: string;
	constructor(key: string) {
		this.key = key;
		const { start } = hooks;
		if (start === undefined) return;
		currentActor().onStart(() => start(this));
		currentActor().onStart(() => log.push(`${key} started`));
		currentActor().after("1ms", () => log.push("timer"));
	}
	hello(): number {
		log.push("hello");
		return this.count.value;
	}
	peek(): void {
		log.push("peek");
	}
	hang(): Promise<void> {
		return never();
	}
	work(ms: number): Promise<void> {
		currentActor().after("1ms", () => log.push("timer"));
		return pause(ms);
	}
	startLate(): void {
		currentActor().onStart(() => undefined);
	}
	nest(): Promise<void> {
		return this.count.update(async (count) => {
			await pause(1);
			await this.other.update(() => 1);
			return count + 1;
		});
	}
	async overlap(): Promise<number[]> {
		let inner: Promise<void> | undefined;
		const slow = this.count.update((count) => pause(100).then(() => count + 1));
		await pause(10);
		await Promise.all([slow, this.count.update((count) => count + 1)]);
		await this.count.update(() => {
			inner = this.other.update(() => 5);
		});
		await inner;
		return [this.count.value, this.other.value];
	}
	async [Symbol.asyncDispose](): Promise<void> {
		await hooks.dispose?.(this);
	}
}

@actor()
class Plain {
	hello(): string {
		return "hello";
	}
	[Symbol.asyncDispose](): Promise<void> {
		return pause(60_000).then(() => void log.push("disposed"));
	}
}

@actor({ runTimeout: "2s" })
class Limited extends Plain {}

function watchWarnings(): () => unknown[] {
	const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	return () => warn.mock.calls.map(([message]) => message);
}

const inProgram = (run: () => Promise<void>) => () => cluster.program.run(run);
const KINDS = { keyed: () => actorOf(Visit, "ann"), spawned: () => spawnActor(Visit, "ann") };

for (const [kind, create] of Object.entries(KINDS)) {
	it(
		`messages, reentrant methods and timers of a ${kind} actor wait for onStart`,
		inProgram(async () => {
			hooks.start = () => pause(2_000);
			const ann = create();
			await Promise.all([ann.peek(), ann.hello()]);
			expect([log[0], log.slice(1).toSorted()]).toEqual(["ann started", ["hello", "peek", "timer"]]);
			await expect(ann.startLate()).rejects.toThrow("can only be called while the actor's constructor runs");
		}),
	);

	for (const ms of [0, 2_000])
		it(
			`callers of a ${kind} actor get the error of an onStart that fails after ${ms} ms`,
			inProgram(async () => {
				hooks.start = () => pause(ms).then(() => Promise.reject(new RangeError("no database")));
				hooks.dispose = () => log.push("disposed");
				const ann = create();
				await Promise.all([ann.hello(), ann.hello()].map((call) => expect(call).rejects.toThrow("no database")));
				expect(log).toEqual([]);
				hooks = {};
				expect(await create().hello()).toBe(0);
			}),
		);

	it(
		`onStart of a ${kind} actor that waits for the actor itself is a deadlock`,
		inProgram(async () => {
			hooks.start = () => currentActor<Visit>().ref.peek();
			const called = create().hello();
			await expect(called).rejects.toMatchObject({ code: "SKEIN_ACTOR_DEADLOCK" });
		}),
	);
}

it(
	"a supervisor starts its next child after onStart",
	inProgram(async () => {
		hooks.start = ({ key }) => pause(key === "first" ? 2_000 : 0);
		await supervise({ children: { first: [Visit, "first"], second: [Visit, "second"] } }).children.second.hello();
		expect(log.filter((line) => line.endsWith("started"))).toEqual(["first started", "second started"]);
	}),
);

it(
	"an onStart that hangs frees its key after the limits of the class, or when it is killed",
	inProgram(async () => {
		hooks.start = never;
		for (const key of ["ann", "bob"]) tell(actorOf(Visit, key)).peek();
		await cluster.advance("1s");
		hooks = {};
		killActor(actorOf(Visit, "bob"));
		await cluster.advance("1s");
		expect(await actorOf(Visit, "bob").hello()).toBe(0);
		await cluster.advance("11s");
		expect(errors).toEqual([
			expect.stringMatching(/Visit "ann" crashed: .*onStart is still running after the timeout of 10000 ms/),
		]);
		expect(await actorOf(Visit, "ann").hello()).toBe(0);
	}),
);

it(
	"a disposer that blocks a call for too long gets its signal, frees its key, and cannot save later",
	inProgram(async () => {
		const warnings = watchWarnings();
		const ann = actorOf(Visit, "ann");
		await ann.hello();
		hooks.dispose = async ({ count }) => {
			currentTask().signal.addEventListener("abort", () => log.push("signal"));
			await pause(40_000);
			await count.update(() => 7).catch(({ code }) => log.push(code));
		};
		const stopped = stopActor(ann);
		await cluster.advance("20s");
		expect([log, warnings()]).toEqual([["hello"], [expect.stringContaining("still running after 10000 ms")]]);
		await expect(ann.hello()).rejects.toMatchObject({ code: "SKEIN_TASK_DEADLINE" });
		await stopped;
		expect(log).toEqual(["hello", "signal"]);
		expect(errors).toEqual([
			expect.stringMatching(/Visit "ann" did not stop cleanly: .*the disposer is still running.* are lost.*stopGrace/),
		]);
		expect(await ann.hello()).toBe(0);
		await cluster.advance("20s");
		expect(log.at(-1)).toBe("SKEIN_ACTOR_GONE");
	}),
);

it(
	"a disposer that outlasts the timeout of its class still saves, for a call that comes shortly before its end",
	inProgram(async () => {
		watchWarnings();
		const ann = actorOf(Visit, "ann");
		await ann.hello();
		hooks.dispose = ({ count }) => pause(60_000).then(() => count.update(() => 7));
		const stopped = stopActor(ann);
		await cluster.advance("55s");
		expect(await ann.hello()).toBe(7);
		await stopped;
	}),
);

it(
	"a reentrant method that hangs does not block the key forever",
	inProgram(async () => {
		const ann = actorOf(Visit, "ann");
		tell(ann).hang();
		await ann.hello();
		const stopped = stopActor(ann);
		await cluster.advance("1s");
		await Promise.all([ann.hello().outcome(), stopped]);
		expect(errors).toEqual([expect.stringContaining("a reentrant method is still running")]);
	}),
);

it(
	"without a timeout of the class, a disposer of a minute only causes a warning",
	inProgram(async () => {
		const warnings = watchWarnings();
		const [spawned, keyed] = [spawnActor(Plain), actorOf(Plain, "ann")];
		await Promise.all([spawned.hello(), keyed.hello()]);
		await Promise.all([stopActor(spawned), stopActor(keyed)]);
		expect([log, errors]).toEqual([["disposed", "disposed"], []]);
		expect(warnings()).toEqual(log.map(() => expect.stringContaining("still running after 30000 ms")));
	}),
);

it(
	"runTimeout limits a disposer that blocks nobody",
	inProgram(async () => {
		const limited = spawnActor(Limited);
		await limited.hello();
		await stopActor(limited);
		expect([log, errors]).toEqual([[], [expect.stringContaining("still running after the timeout of 2000 ms")]]);
	}),
);

it(
	"a disposer that calls its own key fails at once",
	inProgram(async () => {
		await actorOf(Visit, "ann").hello();
		hooks.dispose = () => actorOf(Visit, "ann").hello();
		await stopActor(actorOf(Visit, "ann"));
		expect(errors).toEqual([expect.stringMatching(/did not stop cleanly: .*deadlock: the disposer of/)]);
	}),
);

it(
	"an update that waits for another one fails, and updates that only overlap do not",
	inProgram(async () => {
		const ann = actorOf(Visit, "ann");
		await expect(ann.nest()).rejects.toMatchObject({ code: "SKEIN_ACTOR_DEADLOCK" });
		expect(await ann.overlap()).toEqual([2, 5]);
	}),
);

it(
	"a full mailbox rejects calls, counts tells, and still takes timers",
	inProgram(async () => {
		const ann = spawnActor(Visit, "ann");
		const accepted = [ann.work(1_000), ann.hello(), ann.hello(), ann.hello()];
		await expect(ann.hello()).rejects.toMatchObject({ code: "SKEIN_ACTOR_MAILBOX_FULL" });
		tell(ann).hello();
		await Promise.all(accepted);
		expect(log).toEqual(["hello", "hello", "hello", "timer"]);
		expect(cluster.runtimeOf("node-1")?.metrics().deadLetters).toBe(1);
		for (const mailbox of [0, 1.5])
			expect(() => actor(class Room {}, { mailbox })).toThrow("mailbox must be an integer from 1");
	}),
);

it("a disposer on the last node learns at once that no other actor can be activated", async () => {
	await cluster.program.run(() => actorOf(Visit, "ann").hello());
	hooks.dispose = () => actorOf(Plain, "audit").hello();
	const stopped = cluster.runtimeOf("node-1")!.shutdown({ grace: "1m" });
	await cluster.advance("5s");
	expect(errors).toEqual([expect.stringContaining("node node-1 is shutting down, and there is no other node")]);
	await stopped;
});
