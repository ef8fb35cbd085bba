// Tests which times a thread reports as idle.
import { realClock } from "@skein/kernel";
import { type IdleCondition, type RunningTask, whenLoopIsIdle } from "@skein/runtime/seam";
import { expect, it, onTestFinished, vi } from "vitest";
import { ActorCell, ActorTurn } from "../../src/actor-cell.js";
import { ThreadSession } from "../../src/thread-session.js";

// These register functions whose ids the installed package has taken.
vi.mock("../../src/identity/sent-tells.js", () => ({}));
vi.mock("../../src/identity/move-out.js", () => ({}));
vi.mock("../../src/pending-tells.js", () => ({}));
vi.mock("../../src/describe-cells.js", () => ({ cellsOn: () => new Map() }));
vi.mock("@skein/runtime/seam", async (original) => ({
	...(await original<object>()),
	findLoopActivity: async () => "idle",
	whenLoopIsIdle: vi.fn(),
}));

vi.mock("../../src/message-limits.js", () => ({
	classLimits: () => ({ timeout: 0, mailbox: 10 }),
	toPromise: (value: unknown) => value,
}));

/** A session of node "a" that records. `at` runs a step at a time in milliseconds. */
function record(home = "a") {
	const time = vi.spyOn(process.hrtime, "bigint").mockReturnValue(0n);
	onTestFinished(() => time.mockRestore());
	let waiting: [IdleCondition, () => void] | undefined;
	vi.mocked(whenLoopIsIdle).mockImplementation((...request) => {
		waiting = request;
		return () => undefined;
	});
	const task = { clock: realClock, node: "a" } as RunningTask;
	const stay = new ThreadSession(home, 0, task);
	const create = (id: string): ActorCell => {
		const cell = new ActorCell({ id, name: "Cart", node: "a", generation: 1, of: class {}, stay });
		stay.add(cell);
		return cell;
	};
	const [spawned, keyed] = [create("a/1"), create("Cart\nann")];
	stay.recordIdleSpans(60_000);
	const at = <T>(milliseconds: number, step: () => T): T => {
		time.mockReturnValue(BigInt(milliseconds * 1e6));
		return step();
	};
	const emptyLoop = (): void => {
		if (waiting === undefined || waiting[0].hasWork()) return;
		waiting[1]();
		waiting = undefined;
	};
	const receive = (cell: ActorCell): ActorTurn => new ActorTurn(cell, { ...task } as RunningTask);
	const take = () => stay.takeIdleSpans();
	return { spawned, keyed, at, emptyLoop, receive, take, withTells: waiting![0].withTells };
}

it("a span lasts from an empty loop to the next message, or the next send of a keyed actor", async () => {
	const { spawned, keyed, at, emptyLoop, receive, take } = record();
	const start = receive(keyed);
	at(1, emptyLoop);
	at(2, () => start.onCall());
	at(3, emptyLoop);
	const relay = at(4, () => receive(spawned));
	at(5, () => relay.onCall());
	at(6, emptyLoop);
	expect((await at(7, take)).join(" ")).toBe("1,2 3,4 6,7");
});

it("a span does not count if a spawned actor sends without a message", async () => {
	const { spawned, at, emptyLoop, receive, take } = record();
	const start = receive(spawned);
	at(1, emptyLoop);
	at(2, () => start.onCall());
	at(3, emptyLoop);
	expect(await at(4, take)).toEqual([[3, 4]]);
});

it("a span does not count if another actor gets a message before that send", async () => {
	const { spawned, keyed, at, emptyLoop, receive, take } = record();
	at(1, emptyLoop);
	const start = at(2, () => receive(spawned));
	at(3, emptyLoop);
	at(4, () => receive(keyed));
	at(5, () => start.onCall());
	expect(await at(6, take)).toEqual([[1, 2]]);
});

it("a span does not count if that send comes while the thread checks whether it is busy", async () => {
	const { spawned, at, emptyLoop, receive, take } = record();
	const start = receive(spawned);
	at(1, emptyLoop);
	const spans = at(2, take);
	at(3, () => start.onCall());
	expect(await spans).toEqual([]);
});

it("a timer of a spawned actor and a running message of a keyed one are work, but not a keyed actor's timer", async () => {
	const { spawned, keyed, at, emptyLoop, receive, take } = record();
	keyed.timers = 1;
	spawned.timers = 1;
	at(1, emptyLoop);
	spawned.timers = 0;
	const { promise, resolve } = Promise.withResolvers<void>();
	const handled = keyed.send(receive(keyed), () => promise, []);
	at(2, emptyLoop);
	resolve();
	await handled;
	at(3, emptyLoop);
	expect(await at(4, take)).toEqual([[3, 4]]);
});

it("a thread that is busy at the end reports no spans", async () => {
	const { spawned, at, emptyLoop, take } = record();
	at(1, emptyLoop);
	spawned.timers = 1;
	expect(await at(2, take)).toEqual([]);
});

it("a thread waits for its tells itself only if the home is another node", async () => {
	const [local, remote] = [record("a"), record("b")];
	await Promise.all([local.take(), remote.take()]);
	expect([local.withTells, remote.withTells]).toEqual([false, true]);
});
