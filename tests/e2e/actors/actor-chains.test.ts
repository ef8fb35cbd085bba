// Tests actors that call each other, on a simulated cluster.
import { type ActorRef, actor, tell } from "skein";
import { createTestCluster } from "skein/testing";
import { expect, it } from "vitest";

/** Each of two actors continues when the other one is at work, too. */
class Meeting {
	#arrived = 0;
	#begin = (): void => undefined;
	readonly #begun = new Promise<void>((resolve) => {
		this.#begin = resolve;
	});
	join(): Promise<void> {
		this.#arrived += 1;
		if (this.#arrived === 2) this.#begin();
		return this.#begun;
	}
}
const meeting = new Meeting();

type Callers = ActorRef<Caller>[];

@actor({ reentrant: ["name"] })
class Caller {
	readonly #name: string;
	readonly #heard: string[] = [];
	constructor(name: string) {
		this.#name = name;
	}
	name(): string {
		return this.#name;
	}
	/** Calls the first actor, which calls the next one, and so on. */
	async call([next, ...others]: Callers): Promise<string> {
		return next === undefined ? this.#name : `${this.#name} > ${await next.call(others)}`;
	}
	async read([next, ...others]: Callers): Promise<string> {
		for await (const text of next!.give(others)) return text;
		return "";
	}
	async *give([next, ...others]: Callers): AsyncGenerator<string> {
		yield await next!.call(others);
	}
	async nameThrough([next, ...others]: Callers): Promise<string> {
		return next === undefined ? "" : others.length === 0 ? next.name() : next.nameThrough(others);
	}
	async tellThrough(next: ActorRef<Caller>, last: ActorRef<Caller>): Promise<void> {
		await next.tellOn(last);
	}
	tellOn(last: ActorRef<Caller>): void {
		tell(last).hear(this.#name);
	}
	hear(name: string): void {
		this.#heard.push(name);
	}
	heard(): string[] {
		return this.#heard;
	}
	async cross(other: ActorRef<Caller>): Promise<string> {
		await meeting.join();
		return other.call([]);
	}
}

const inCluster = async (test: (a: Callers[0], b: Callers[0], c: Callers[0]) => Promise<void>): Promise<void> => {
	await using cluster = createTestCluster({ nodes: 2, seed: 3 });
	const spawn = (name: string) => cluster.program.place().spawnActor(Caller, name);
	await cluster.program.run(() => test(spawn("a"), spawn("b"), spawn("c")));
};
const deadlock = (calls: number) => ({
	code: "SKEIN_ACTOR_DEADLOCK",
	message: expect.stringContaining(
		`${Array(calls + 1)
			.fill("skein-e2e/Caller")
			.join(" calls ")}, which is waiting`,
	),
});

it("a call that comes back to an actor which waits for its reply fails at once", () =>
	inCluster(async (a, b, c) => {
		await expect(a.call([a])).rejects.toMatchObject(deadlock(1));
		await expect(a.call([b, a])).rejects.toMatchObject(deadlock(2));
		await expect(c.call([a, b, a])).rejects.toMatchObject(deadlock(2));
		await expect(a.read([b, a])).rejects.toMatchObject(deadlock(2));
		expect(await a.call([b, c])).toBe("a > b > c");
	}));

it("a method that may interleave responds meanwhile, and a message that nobody waits for comes later", () =>
	inCluster(async (a, b, c) => {
		expect(await a.nameThrough([a])).toBe("a");
		expect(await a.nameThrough([b, c, a])).toBe("a");
		await a.tellThrough(b, a);
		expect(await a.heard()).toEqual(["b"]);
	}));

it("chains that cross end by the timeout of the calls", () =>
	inCluster(async (a, b) => {
		const crossing = await Promise.allSettled([a.cross(b), b.cross(a)]);
		for (const { status } of crossing) expect(status).toBe("rejected");
		expect(await a.call([b])).toBe("a > b");
	}));
