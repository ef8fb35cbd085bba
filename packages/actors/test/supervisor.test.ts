// Tests the strategies of supervisors.
import { createVirtualClock } from "@skein/testkit";
import { describe, expect, it } from "vitest";
import type { ActorEnd } from "../src/actor-call.js";
import { type ChildRestart, type SupervisedChild, Supervisor, type SupervisorOptions } from "../src/supervisor.js";

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const crashed: ActorEnd = { reason: "crashed", error: new Error("it fails") };

class Child implements SupervisedChild {
	readonly restart: ChildRestart;
	isOver = false;
	readonly #name: string;
	readonly #log: string[];
	/** How many starts fail. */
	failures = 0;
	end: (end: ActorEnd) => void = () => undefined;

	constructor(log: string[], name: string, restart: ChildRestart = "permanent") {
		this.#log = log;
		this.#name = name;
		this.restart = restart;
	}

	async start(onEnd: (end: ActorEnd) => void): Promise<void> {
		await turn();
		if (this.failures > 0) {
			this.failures -= 1;
			this.#log.push(`!${this.#name}`);
			throw new Error(`${this.#name} does not start`);
		}
		this.#log.push(`+${this.#name}`);
		this.end = (end) => {
			this.#log.push(`x${this.#name}`);
			onEnd(end);
		};
	}

	async stop(): Promise<void> {
		await turn();
		this.#log.push(`-${this.#name}`);
	}

	close({ reason }: ActorEnd): void {
		this.#log.push(`${reason} ${this.#name}`);
	}
}

/** Makes a supervisor of `a`, `b` and `c`, and keeps what happens to them. */
function createTeam(options: Partial<SupervisorOptions> = {}, restarts: readonly ChildRestart[] = []) {
	const log: string[] = [];
	const clock = createVirtualClock();
	const [a, b, c] = ["a", "b", "c"].map((name, at) => new Child(log, name, restarts[at])) as [Child, Child, Child];
	const rule = { limit: 10, within: "5s" } as const;
	const team = new Supervisor({
		strategy: "oneForOne",
		rule,
		restart: "permanent",
		children: [a, b, c],
		clock,
		...options,
	});
	const ends: ActorEnd[] = [];
	const settle = async (): Promise<string> => {
		for (let turns = 0; turns < 40; turns += 1) await turn();
		return log.splice(0).join(" ");
	};
	return { a, b, c, clock, ends, log, settle, team, start: () => team.start((end) => ends.push(end)) };
}

describe("children", () => {
	it("start in order and stop in reverse", async () => {
		const { settle, start, team } = createTeam();
		await start();
		await team.stop();
		expect(await settle()).toBe("+a +b +c -c -b -a");
	});

	it("that were started stop when one after them does not start, and the supervisor fails", async () => {
		const { c, settle, start } = createTeam();
		c.failures = 1;
		await expect(start()).rejects.toThrow("c does not start");
		expect(await settle()).toBe("+a +b !c -b -a");
	});
});

describe("when one fails", () => {
	it.each([
		["oneForOne", "xb +b"],
		["oneForAll", "xb -c -a +a +b +c"],
		["restForOne", "xb -c +b +c"],
	] as const)("%s restarts whom it names", async (strategy, expected) => {
		const { b, settle, start } = createTeam({ strategy });
		await start();
		await settle();
		b.end(crashed);
		expect(await settle()).toBe(expected);
	});

	it("all restart when another one does not start again; restForOne leaves those before it alone", async () => {
		const outcomes = ["oneForAll", "restForOne"].map(async (strategy) => {
			const { a, b, settle, start } = createTeam({ strategy: strategy as "oneForAll" });
			await start();
			await settle();
			b.failures = 1;
			a.end(crashed);
			return settle();
		});
		expect(await Promise.all(outcomes)).toEqual(["xa -c -b +a !b -a +a +b +c", "xa -c -b +a !b +b +c"]);
	});

	it("a temporary sibling ends and is not restarted, and the supervisor continues", async () => {
		const { a, settle, start } = createTeam({ strategy: "oneForAll" }, ["permanent", "temporary"]);
		await start();
		await settle();
		a.end(crashed);
		expect(await settle()).toBe("xa -c -b stopped b +a +c");
		a.end(crashed);
		expect(await settle()).toBe("xa -c +a +c");
	});

	it("those that fail together are restarted once each", async () => {
		const { a, b, settle, start } = createTeam({ strategy: "oneForAll" });
		await start();
		await settle();
		a.end(crashed);
		b.end(crashed);
		expect(await settle()).toBe("xa xb -c +a +b +c");
	});
});

it("a permanent child always comes back, a transient one after a failure, a temporary one never", async () => {
	const { a, b, c, settle, start } = createTeam({}, ["permanent", "transient", "temporary"]);
	await start();
	await settle();
	for (const child of [a, b, c]) child.end(crashed);
	expect(await settle()).toBe("xa xb xc crashed c +a +b");
	for (const child of [a, b]) child.end({ reason: "stopped" });
	expect(await settle()).toBe("xa xb stopped b +a");
});

describe("the limit", () => {
	it("is exact, and each supervisor has its own", async () => {
		const [one, other] = [
			createTeam({ rule: { limit: 3, within: "5s" } }),
			createTeam({ rule: { limit: 3, within: "5s" } }),
		];
		await Promise.all([one.start(), other.start()]);
		for (let failures = 0; failures < 4; failures += 1) {
			await one.settle();
			expect(one.ends).toEqual([]);
			one.a.end(crashed);
		}
		expect(await one.settle()).toBe("xa -c -b");
		expect(one.ends).toEqual([crashed]);
		await other.settle();
		other.a.end(crashed);
		expect(await other.settle()).toBe("xa +a");
	});

	it("counts those of a window that slides", async () => {
		const { a, clock, ends, settle, start } = createTeam({ rule: { limit: 1, within: "1s" } });
		await start();
		for (let failures = 0; failures < 5; failures += 1) {
			await settle();
			clock.advance(2_100);
			a.end(crashed);
		}
		expect([await settle(), ends]).toEqual(["xa +a", []]);
	});

	it("counts starts that fail, and a supervisor can be stopped between them", async () => {
		const { a, ends, log, settle, start, team } = createTeam({ rule: { limit: 5, within: "5s" } });
		await start();
		await settle();
		a.failures = Number.POSITIVE_INFINITY;
		a.end(crashed);
		expect(await settle()).toBe("xa !a !a !a !a !a -c -b");
		expect(ends).toMatchObject([{ reason: "crashed", error: new Error("a does not start") }]);

		const loop = createTeam({ rule: { limit: 1_000_000, within: "5s" } });
		await loop.start();
		await loop.settle();
		loop.a.failures = Number.POSITIVE_INFINITY;
		loop.a.end(crashed);
		await loop.settle();
		await loop.team.stop();
		expect((await loop.settle()).endsWith("!a -c -b")).toBe(true);
		expect([log, await team.stop()]).toEqual([[], undefined]);
	});
});

it("a supervisor that fails is restarted by its own with all its children, and limits multiply", async () => {
	const inner = createTeam({ rule: { limit: 2, within: "5s" } });
	const { clock } = inner;
	const outer = createTeam({ rule: { limit: 2, within: "5s" }, children: [inner.team], clock });
	await outer.start();
	let restarts = 0;
	while (outer.ends.length === 0) {
		await inner.settle();
		inner.a.end(crashed);
		restarts += (await inner.settle()).includes("+a") ? 1 : 0;
	}
	// The first start, and twice another one, have two restarts each.
	expect(restarts).toBe(8);
	expect(outer.ends).toEqual([crashed]);
	outer.team.close({ reason: "stopped" });
	expect(await inner.settle()).toBe("stopped c stopped b stopped a");
});

it("a supervisor describes itself and those below it, with the children that run and the restarts", async () => {
	const inner = createTeam({ strategy: "oneForAll" }, ["permanent", "permanent", "temporary"]);
	const outer = createTeam({ children: [inner.team], clock: inner.clock });
	await outer.start();
	inner.a.end(crashed);
	await inner.settle();
	const [own, below] = outer.team.describe();
	expect(own).toEqual({ strategy: "oneForOne", children: 1, running: 1, restarts: 0 });
	// The temporary child has not come back.
	expect(below).toEqual({ strategy: "oneForAll", children: 2, running: 2, restarts: 1 });
	await outer.team.stop();
	expect(outer.team.describe()[1]).toMatchObject({ children: 2, running: 0 });
});

it("supervisors may be nested deeply", async () => {
	const { clock, settle, team } = createTeam();
	let outer = team;
	const rule = { limit: 1, within: "5s" } as const;
	for (let depth = 1; depth < 2_048; depth += 1)
		outer = new Supervisor({ strategy: "oneForOne", rule, restart: "permanent", children: [outer], clock });
	await outer.start(() => undefined);
	await outer.stop();
	outer.close({ reason: "stopped" });
	expect(await settle()).toBe("+a +b +c -c -b -a stopped c stopped b stopped a");
});
