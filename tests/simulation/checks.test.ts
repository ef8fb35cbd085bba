// Tests what `explore` finds in programs that assert nothing, and that it finds nothing in the same programs without the mistake.
import { setTimeout as pause } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { actor, actorLog, actorOf, actorState, distributed, spawnFn } from "skein";
import { Mutex } from "skein/sync";
import { type Checks, explore, type World } from "skein/testing";
import { describe, expect, it } from "vitest";
import { errorOf } from "./shop.js";

type Program = (world: World, isWrong: boolean) => unknown;

/** Returns the message for the wrong program. The right one must pass. */
async function found(check: keyof Checks, program: Program, { runs = 1, nodes = 1 } = {}): Promise<string> {
	const { message } = await errorOf(explore((world) => program(world, true), { runs, nodes }));
	expect(message).toContain(`{ checks: { ${check}: false } }`);
	await explore((world) => program(world, false), { runs, nodes });
	return message;
}

let mail: { send(): Promise<unknown> };
const confirm = distributed(async (isWrong: boolean): Promise<void> => {
	const sent = mail.send();
	if (!isWrong) await sent;
});
const refuse = distributed((): void => {
	throw new RangeError("no stock");
});
const forget = distributed(async (isWrong: boolean): Promise<void> => {
	const checked = pause(1).then(() => Promise.reject(new Error("no card")));
	if (!isWrong) checked.catch(() => undefined);
	await pause(5);
});

describe("promises that nobody awaits", () => {
	const unanswered: Program = (world, isWrong) => {
		mail = world.service("mail", { send: async () => undefined });
		return spawnFn(confirm, isWrong);
	};

	it("a request to a service", async () => {
		expect(await found("unawaited", unanswered)).toMatch(/^confirm calls mail\.send and does not await it/);
	});

	it("a call that fails", async () => {
		const program: Program = async (_, isWrong) => {
			const handle = spawnFn(refuse);
			if (!isWrong) handle.detach();
		};
		expect(await found("unawaited", program)).toMatch(/^the program calls refuse .*\(RangeError: no stock\)/);
	});

	it("another promise that fails", async () => {
		const message = await found("unawaited", (_, isWrong) => spawnFn(forget, isWrong));
		expect(message).toMatch(/^an unhandled promise rejection: Error: no card/);
	});

	it("a check can be turned off, and one with a wrong name is refused", async () => {
		await explore((world) => unanswered(world, true), { runs: 1, checks: { unawaited: false } });
		const { message } = await errorOf(explore(() => undefined, { checks: { speed: false } as Checks }));
		expect(message).toContain('unknown check "speed"; the checks are unawaited');
	});
});

const never = distributed((): Promise<void> => new Promise(() => undefined));

it("a handle that never settles", async () => {
	const program: Program = async (_, isWrong) => {
		const handle = spawnFn(never);
		await Promise.race([handle, pause(1_000)]);
		if (!isWrong) handle.abort();
	};
	expect(await found("unsettled", program)).toMatch(
		/^the program calls never, which has not settled ten minutes after/,
	);
});

const move = distributed(async (first: string, second: string): Promise<void> => {
	using _first = await new Mutex(undefined, { name: first }).lock();
	await pause(1_000);
	using _second = await new Mutex(undefined, { name: second }).lock();
});

@actor()
class Account {
	async pay(to: string): Promise<void> {
		await pause(1_000);
		await actorOf(Account, to).receive();
	}
	async receive(): Promise<void> {}
}

describe("deadlocks", () => {
	it("two locks that are taken in two orders", async () => {
		const program: Program = (_, isWrong) =>
			Promise.all([spawnFn(move, "a", "b"), isWrong ? spawnFn(move, "b", "a") : spawnFn(move, "a", "b")]);
		expect(await found("deadlocks", program)).toMatch(
			/^a deadlock: move waits for the lock "[ab]", which is held by move; move waits for the lock "[ab]", which/,
		);
	});

	it("two actors that call each other, although a timeout ends it and nobody handles the error", async () => {
		const program: Program = (_, isWrong) =>
			Promise.allSettled([actorOf(Account, "ann").pay("bob"), actorOf(Account, "bob").pay(isWrong ? "ann" : "eve")]);
		expect(await found("deadlocks", program)).toContain(
			"Account.receive waits for Account.pay of the same actor to finish; Account.pay waits for its call of Account.receive; Account.receive waits for",
		);
	});
});

@actor()
class Tickets {
	readonly sold = actorState(0);
	readonly names = actorLog((count: number, _: string) => count + 1, 0);
	async sell(saves: boolean): Promise<number> {
		if (saves) await this.sold.update((sold) => sold + 1);
		else this.sold.value += 1;
		return this.sold.value;
	}
	async note(name: string): Promise<number> {
		await this.names.add(name);
		return this.names.value;
	}
	async stamp(): Promise<number> {
		return Date.now();
	}
}

@actor({ reentrant: ["add"] })
class Counter {
	#count = 0;
	async add(isWrong: boolean): Promise<number> {
		const before = this.#count;
		await pause(100);
		this.#count = (isWrong ? before : this.#count) + 1;
		return this.#count;
	}
}

describe("replies of an actor that no order explains", () => {
	/** The actor loses its node between two messages. */
	const sellTwice = async ({ cluster }: World, saves: boolean, first?: () => unknown): Promise<void> => {
		const tickets = actorOf(Tickets, "opera");
		await first?.();
		await Promise.all([tickets.note("ann"), tickets.note("bob")]);
		await tickets.sell(saves);
		cluster.restart("node-1");
		await pause(15_000);
		await Promise.all([tickets.note("eve"), tickets.sell(saves)]);
	};

	it("a change that was acknowledged and not saved", async () => {
		expect(await found("order", (world, isWrong) => sellTwice(world, !isWrong))).toMatch(
			/^no single order .* of Tickets "opera"\. After note\('ann'\) returns 1, .*: sell\(false\) returns 1, but an actor that loses nothing returns 2/,
		);
	});

	it("reentrant methods that overwrite each other", async () => {
		const program: Program = (_, isWrong) => Promise.all([1, 2, 3].map(() => actorOf(Counter, "c").add(isWrong)));
		expect(await found("order", program)).toContain("add(true) returns 1, but an actor that loses nothing returns 2");
	});

	it("does not report an actor whose replies depend on the time", () =>
		explore((world) => sellTwice(world, true, () => actorOf(Tickets, "opera").stamp()), { runs: 1, nodes: 1 }));

	it("nothing is found when calls are lost at any moment", () =>
		explore(
			async () => {
				const buyer = async (): Promise<void> => {
					for (let sale = 0; sale < 3; sale += 1) await actorOf(Tickets, "opera").sell(true).outcome();
				};
				await Promise.all([buyer(), buyer(), buyer()]);
			},
			{ runs: Number(process.env.SKEIN_TEST_EXPLORE_RUNS ?? 15) },
		));
});

const cache: Uint8Array[] = [];
const render = distributed((isWrong: boolean): void => {
	cache.push(new Uint8Array(500_000));
	if (!isWrong) cache.splice(0, cache.length - 25);
});

it("a run keeps nothing of its cluster, although its actors and nodes are never closed", async () => {
	const programs: WeakRef<object>[] = [];
	const program = async (world: World): Promise<void> => {
		programs.push(new WeakRef(world.cluster));
		await actorOf(Tickets, "opera").sell(true).outcome();
		world.cluster.restart("node-1");
	};
	await explore(program, { runs: 10 });
	setFlagsFromString("--expose-gc");
	const kept = (): number => {
		runInNewContext("gc")();
		return programs.filter((one) => one.deref() !== undefined).length;
	};
	// The last ones may be in a cache.
	await expect.poll(kept).toBeLessThan(4);
});

it("memory that is retained", async () => {
	const message = await found("memory", (_, isWrong) => spawnFn(render, isWrong), { runs: 80 });
	expect(message).toMatch(/^each run leaks about [4-6]\d\d kB of memory/);
});
