// Tests the order of messages whose sender is blocked while the thread of their actor is replaced.
import { setImmediate as nextTurn } from "node:timers/promises";
import { threadId } from "node:worker_threads";
import { type ActorRef, actor, actorOf, createRuntime, currentTask, spawnActor, stopActor, tell } from "skein";
import { expect, it } from "vitest";
import { spawnIn } from "../../support/actor-threads.js";

const [READY, BLOCKED, SENT, RESTARTED] = [0, 1, 2, 3];
/** Too large for a ring between two threads. */
const BALLAST = "x".repeat(20_000);

function reach(steps: Int32Array, step: number): void {
	Atomics.store(steps, step, 1);
	Atomics.notify(steps, step);
}

@actor({ restart: { limit: 5, within: "1h" }, reentrant: ["thread"] })
class Notes {
	readonly #notes: number[] = [];
	note(note: number, _ballast?: string): number[] {
		this.#notes.push(note);
		return this.#notes;
	}
	thread(): number {
		return threadId;
	}
	/** Keeps the ring open through which it was called. */
	pin(): Promise<void> | undefined {
		const isDirect = Reflect.get(currentTask(), "direct") !== undefined;
		currentTask().report(isDirect);
		return isDirect ? new Promise(() => undefined) : undefined;
	}
}

@actor()
class Bomb {
	thread(_ballast?: string): number {
		return threadId;
	}
	die(steps: Int32Array): void {
		reach(steps, BLOCKED);
		Atomics.wait(steps, SENT, 0);
		process.exit(1);
	}
}

@actor({ timeout: 0 })
class Writer {
	thread(): number {
		return threadId;
	}
	async openRing(notes: ActorRef<Notes>): Promise<void> {
		for (;;) {
			await Promise.all(Array.from({ length: 100 }, () => notes.note(0)));
			const pin = notes.pin();
			void pin.outcome();
			if ((await pin.progress.next()).value === true) return;
			await pin;
		}
	}
	async write(notes: ActorRef<Notes>, steps: Int32Array): Promise<number[]> {
		await notes.thread();
		await nextTurn();
		reach(steps, READY);
		Atomics.wait(steps, BLOCKED, 0);
		const first = notes.note(1);
		// This leaves at once, and after that message.
		currentTask().report("sent");
		Atomics.wait(steps, RESTARTED, 0);
		tell(notes).note(2, BALLAST);
		await first;
		return notes.note(3);
	}
}

it.each([
	{ first: "waited in the thread", isKeyed: false, deaths: 1 },
	{ first: "waited for capacity", isKeyed: true, deaths: 2 },
	{ first: "waited in a ring", isKeyed: false, deaths: 1 },
	{ first: "was refused", isKeyed: true, deaths: 1 },
])("no message overtakes one that $first before the thread died", async ({ first, isKeyed, deaths }) => {
	await using runtime = await createRuntime({ pool: { threads: 2 }, actors: { store: "memory:" } });
	await runtime.run(async () => {
		const steps = new Int32Array(new SharedArrayBuffer(16));
		const notes = isKeyed ? actorOf(Notes, "a") : spawnActor(Notes);
		const thread = await notes.thread();
		const { actor: bomb } = await spawnIn(
			() => spawnActor(Bomb),
			(own) => own === thread,
		);
		// Actors take the threads in turn, so the next instance gets the address of the first.
		const { actor: writer } = await spawnIn(
			() => spawnActor(Writer),
			(own) => own !== thread,
		);
		if (first === "waited in a ring") await writer.openRing(notes);
		const written = writer.write(notes, steps);
		await Atomics.waitAsync(steps, READY, 0).value;
		if (first === "was refused") {
			await stopActor(notes);
			reach(steps, BLOCKED);
			await written.progress.next();
			await bomb.thread();
		}
		const died = bomb.die(steps).outcome();
		if (first === "waited for capacity") for (let n = 0; n < 100; n += 1) tell(bomb).thread("x".repeat(10_000));
		if (first !== "was refused") await written.progress.next();
		reach(steps, SENT);
		await died;
		if (deaths === 2) {
			await spawnActor(Bomb).die(steps).outcome();
			// This one takes the turn of the blocked thread.
			spawnActor(Bomb);
		}
		await notes.thread();
		reach(steps, RESTARTED);
		expect(await written).toEqual([1, 2, 3]);
	});
});
