// Messages that are in flight when the thread of their actor dies.
import { setImmediate as nextTurn } from "node:timers/promises";
import { getEnvironmentData, setEnvironmentData, threadId } from "node:worker_threads";
import { type ActorRef, actor, actorOf, createRuntime, distributed, spawnActor, tell } from "skein";
import { expect, it } from "vitest";

const [READY, DYING, SENT, BLOCKED, RESTARTED] = [0, 1, 2, 3, 4];

/** Set in the thread of the sender, where the actor restarts. */
let onStart: (() => void) | undefined;

function reach(steps: Int32Array, step: number): void {
	Atomics.store(steps, step, 1);
	Atomics.notify(steps, step);
}

@actor({ restart: { limit: 1, within: "1h" } })
class Notes {
	readonly #notes: number[] = [];
	constructor() {
		onStart?.();
	}
	note(note: number): number[] {
		this.#notes.push(note);
		return this.#notes;
	}
	ignore(_: string): void {}
	thread(): number {
		return threadId;
	}
	die(steps: Int32Array, how: "exit" | "kill"): void {
		reach(steps, DYING);
		Atomics.wait(steps, SENT, 0);
		if (how === "exit") process.exit(1);
		Atomics.wait(steps, RESTARTED, 0);
	}
}

/**
 * Keeps the thread that replaces the dead one from refusing a message before the next instance has started.
 * It takes no shared memory as an argument, because such a call could not move away from the blocked sender.
 */
const block = distributed(() => {
	const steps = getEnvironmentData("steps") as Int32Array;
	reach(steps, BLOCKED);
	Atomics.wait(steps, RESTARTED, 0);
});

const send = distributed(async (notes: ActorRef<Notes>, steps: Int32Array) => {
	await notes.note(0);
	onStart = () => setImmediate(reach, steps, RESTARTED);
	reach(steps, READY);
	Atomics.wait(steps, DYING, 0);
	// This one is lost with the thread.
	tell(notes).note(1);
	await nextTurn();
	reach(steps, SENT);
	Atomics.wait(steps, BLOCKED, 0);
	// This one reaches the new thread.
	tell(notes).note(2);
	await nextTurn();
	await nextTurn();
	await notes.note(3);
	return await notes.note(4);
});

it.each(["exit", "kill"] as const)(
	"no message overtakes one that the next thread has yet to refuse: %s",
	async (how) => {
		const steps = new Int32Array(new SharedArrayBuffer(20));
		setEnvironmentData("steps", steps);
		await using runtime = await createRuntime({ pool: { threads: 2 } });
		const notes = runtime.run(() => spawnActor(Notes));
		await notes.note(0);
		const sent = runtime.spawnFn(send, notes, steps);
		await Atomics.waitAsync(steps, READY, 0).value;
		const dying = notes.die(steps, how);
		await Atomics.waitAsync(steps, SENT, 0).value;
		if (how === "kill") dying.kill();
		await dying.outcome();
		await runtime.spawnFn(block);
		expect(await sent).toEqual([1, 2, 3, 4]);
	},
);

it("a call to a keyed actor is retried if it waited for capacity in a thread that was terminated", async () => {
	await using runtime = await createRuntime({ pool: { threads: 1 } });
	const steps = new Int32Array(new SharedArrayBuffer(20));
	const [keyed, other] = runtime.run(() => [actorOf(Notes, "a"), spawnActor(Notes)] as const);
	await Promise.all(runtime.run(() => [keyed.note(0), other.note(0)]));
	const dying = other.die(steps, "kill");
	await Atomics.waitAsync(steps, DYING, 0).value;
	// These fill the ring of the thread.
	const earlier = Array.from({ length: 40 }, () => other.ignore("x".repeat(10_000)));
	const call = keyed.note(1);
	dying.kill();
	expect(await call).toEqual([1]);
	await Promise.all([dying.outcome(), ...earlier]);
});

it("the thread that replaces a dead one gets actors, if a call was waiting in the dead one", async () => {
	await using runtime = await createRuntime({ pool: { threads: 2 } });
	const steps = new Int32Array(new SharedArrayBuffer(20));
	const [first, second] = runtime.run(() => [spawnActor(Notes), spawnActor(Notes)] as const);
	const before = [await first.thread(), await second.thread()];
	const dying = first.die(steps, "exit");
	await Atomics.waitAsync(steps, DYING, 0).value;
	const waiting = first.thread();
	reach(steps, SENT);
	await dying.outcome();
	const after = [await waiting, await runtime.run(() => spawnActor(Notes).thread())];
	expect(after.filter((thread) => !before.includes(thread))).toHaveLength(1);
});
