// Tests timers of actors, on a simulated cluster.
import { type ActorRef, actor, currentActor, stopActor, watchActor } from "skein";
import { createTestCluster, type TestCluster } from "skein/testing";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { lose } from "../../support/simulated-time.js";

const seconds = (): number => Math.round(Date.now() / 1_000);

@actor({ restart: { limit: 3, within: "1h" } })
class Clock {
	readonly #ticks: number[] = [];
	readonly #since = seconds();
	readonly #self = currentActor<Clock>();
	ticks(): readonly number[] {
		return this.#ticks;
	}
	/** `takes` is the duration of each tick. */
	every(period: number, takes: number): void {
		currentActor().every(period * 1_000, async () => {
			this.#ticks.push(seconds() - this.#since);
			await new Promise((resolve) => setTimeout(resolve, takes * 1_000));
			if (takes === 0) throw new Error("a tick fails");
		});
	}
	once(delay: number): void {
		currentActor().after(delay * 1_000, () => this.#ticks.push(seconds() - this.#since));
	}
	/** A timer calls another actor long after the deadline of the call that started the timer. */
	callLater(delay: number, other: ActorRef<Clock>): void {
		currentActor().after(delay * 1_000, async () => this.#ticks.push(...(await other.ticks())));
	}
	self(): ActorRef<Clock> {
		return this.#self.ref;
	}
	async busy(time: number): Promise<void> {
		await new Promise((resolve) => setTimeout(resolve, time * 1_000));
	}
}

let cluster: TestCluster;
beforeEach(() => {
	cluster = createTestCluster({ nodes: 2, seed: 5 });
});
afterEach(() => cluster[Symbol.asyncDispose]());
const spawn = () => cluster.program.place().spawnActor(Clock);

/** Resolves when the actor has ticked so often. */
async function ticksOf(clock: ActorRef<Clock>, count: number): Promise<readonly number[]> {
	for (;;) {
		const ticks = await clock.ticks();
		if (ticks.length >= count) return ticks.slice(0, count);
		await cluster.advance("1s");
	}
}

it("a period is counted from the end of the tick before, and a tick that fails is not the last one", async () => {
	const print = vi.spyOn(console, "log").mockImplementation(() => undefined);
	const [slow, failing] = [spawn(), spawn()];
	await Promise.all([slow.every(5, 2), failing.every(5, 0)]);
	expect(await ticksOf(slow, 3)).toEqual([5, 12, 19]);
	expect(await ticksOf(failing, 3)).toEqual([5, 10, 15]);
	expect(print).toHaveBeenCalledWith("skein-e2e/Clock: a timer callback failed: a tick fails");
	print.mockRestore();
});

it("a tick waits for the message that runs", async () => {
	const clock = spawn();
	await clock.once(2);
	await clock.busy(10);
	expect(await ticksOf(clock, 1)).toEqual([10]);
});

it("a timer may call others when the time of the call that started it is over", async () => {
	const [clock, other] = [spawn(), spawn()];
	await Promise.all([clock.callLater(120, other), other.once(1)]);
	expect(await ticksOf(clock, 1)).toEqual([1]);
});

it("timers end with their instance", async () => {
	const clock = spawn();
	await clock.every(5, 1);
	await ticksOf(clock, 1);
	const call = clock.ticks();
	await call;
	await lose(cluster, call.node!);
	expect(await clock.ticks()).toEqual([]);
	await cluster.advance("1m");
	expect(await clock.ticks()).toEqual([]);
});

it("an actor knows itself, may stop itself, and does not wait for that", async () => {
	const clock = spawn();
	const self = await clock.self();
	await cluster.program.run(() => self.once(1));
	expect(await ticksOf(clock, 1)).toHaveLength(1);
	const end = watchActor(clock).next();
	await cluster.program.run(() => stopActor(self));
	expect((await end).value).toEqual({ reason: "stopped" });
	expect(() => currentActor()).toThrow(/was called outside of an actor method/);
});
