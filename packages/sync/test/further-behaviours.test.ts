// Further behaviours of tokio's documentation: what a branch that loses has got is not lost, and smaller functions.
import { setImmediate as turn } from "node:timers/promises";
import {
	advance,
	broadcast,
	CancellationToken,
	interval,
	JoinMap,
	JoinSet,
	Mutex,
	mpsc,
	Notify,
	OnceCell,
	oneshot,
	pause,
	RwLock,
	resume,
	Semaphore,
	select,
	sleep,
	TaskTracker,
	timeout,
	tryJoin,
	watch,
} from "@skein/sync";
import { afterEach, beforeEach, describe, expect, it } from "vitest";

const code = (name: string) => ({ code: `SKEIN_SYNC_${name}` });
/** A branch that wins although the other one is ready, too. */
const wins = { biased: true };
const first = async (): Promise<string> => "first";

describe("a branch that loses in the turn in which it is ready", () => {
	it("releases permits and locks, even when it has awaited them itself", async () => {
		const semaphore = new Semaphore(2);
		await select({ first, other: (signal) => semaphore.acquireMany(2, { signal }) }, wins);
		await select({ first, other: async (signal) => await semaphore.acquire({ signal }) }, wins);
		await turn();
		expect(semaphore.availablePermits()).toBe(2);
		const mutex = new Mutex(1);
		await select({ first, other: (signal) => mutex.lock({ signal }) }, wins);
		const lock = new RwLock(1);
		await select({ first, other: (signal) => lock.write({ signal }) }, wins);
		await turn();
		mutex.tryLock().release();
		lock.tryWrite().release();
	});

	it("releases a slot of a channel", async () => {
		const [sender] = mpsc<number>(1);
		await select({ first, other: (signal) => sender.reserve({ signal }) }, wins);
		await turn();
		expect(sender.capacity()).toBe(1);
	});

	it("gives back all messages that it took at once, in order", async () => {
		const [sender, receiver] = mpsc<number>(4);
		for (const value of [1, 2, 3]) sender.trySend(value);
		await select({ first, other: (signal) => receiver.receiveMany(2, { signal }) }, wins);
		await turn();
		expect(await receiver.receiveMany(9)).toEqual([1, 2, 3]);
	});

	it("leaves a change of a watch unseen", async () => {
		const [sender, receiver] = watch(0);
		sender.send(1);
		await select({ first, other: (signal) => receiver.changed({ signal }) }, wins);
		await turn();
		expect(receiver.hasChanged()).toBe(true);
	});

	it("passes a notification on to the next task, but not one that was for all", async () => {
		const notify = new Notify();
		notify.notifyOne();
		await select({ first, other: (signal) => notify.notified({ signal }) }, wins);
		await turn();
		await notify.notified();
		const loser = select({ first: () => notify.notified(), other: (signal) => notify.notified({ signal }) }, wins);
		await turn();
		notify.notifyWaiters();
		await loser;
		await turn();
		const next = notify.notified().then(() => "stored");
		expect(await Promise.race([next, turn("nothing")])).toBe("nothing");
	});

	it("leaves results in a set and in a map of tasks", async () => {
		const set = new JoinSet<string>();
		set.spawn(() => "value");
		const map = new JoinMap<string, string>();
		map.spawn("key", () => "value");
		await turn();
		await select({ first, other: (signal) => set.joinNext({ signal }) }, wins);
		await select({ first, other: (signal) => map.joinNext({ signal }) }, wins);
		await turn();
		expect([set.len(), await set.joinNext()]).toEqual([1, "value"]);
		expect(await map.joinNext()).toEqual(["key", { status: "fulfilled", value: "value" }]);
	});
});

describe("channels", () => {
	it("a slot can be reserved without waiting, and is refused when there is none", () => {
		const [sender, receiver] = mpsc<number>(1);
		const permit = sender.tryReserve();
		expect(() => sender.tryReserve()).toThrow(/is full \(1 values\)/);
		permit.send(1);
		expect(receiver.tryReceive()).toBe(1);
		receiver.close();
		expect(() => sender.tryReserve()).toThrow(/closed/);
	});

	it("a receiver knows that no more values are accepted, while some are left", () => {
		const [sender, receiver] = mpsc<number>(2);
		const other = sender.clone();
		sender.trySend(1);
		sender.close();
		expect(receiver.isClosed()).toBe(false);
		other.close();
		expect([receiver.isClosed(), receiver.tryReceive()]).toEqual([true, 1]);
		expect(() => receiver.tryReceive()).toThrow(expect.objectContaining(code("CLOSED")));
	});

	it("a send that waits is refused with its value when the receiver goes", async () => {
		const [sender, receiver] = mpsc<number>(1);
		sender.trySend(1);
		const waits = sender.send(2);
		receiver[Symbol.dispose]();
		await expect(waits).rejects.toMatchObject({ ...code("CLOSED"), details: { value: 2 } });
	});

	it("an aborted send leaves no value behind", async () => {
		const [sender, receiver] = mpsc<number>(1);
		sender.trySend(1);
		const controller = new AbortController();
		const waits = sender.send(2, { signal: controller.signal });
		controller.abort(new Error("enough"));
		await expect(waits).rejects.toThrow("enough");
		sender.close();
		expect(await receiver.receiveMany(9)).toEqual([1]);
		expect(await receiver.receive()).toBeUndefined();
	});

	it("a further receiver of a broadcast begins with the next value", async () => {
		const [sender, receiver] = broadcast<number>(2);
		sender.send(1);
		const later = receiver.resubscribe();
		expect([receiver.isEmpty(), later.isEmpty()]).toEqual([false, true]);
		sender.send(2);
		expect([await receiver.receive(), await later.receive()]).toEqual([1, 2]);
		sender.close();
		expect(await later.receive()).toBeUndefined();
	});

	it("a watch reports only changes that count, and a receiver can mark them", async () => {
		const [sender, receiver] = watch({ count: 0 });
		expect(sender.sendIfModified((value) => ++value.count > 1)).toBe(false);
		expect([receiver.hasChanged(), receiver.borrow().count]).toEqual([false, 1]);
		expect(sender.sendIfModified((value) => ++value.count > 1)).toBe(true);
		expect(receiver.hasChanged()).toBe(true);
		receiver.markUnchanged();
		expect(receiver.hasChanged()).toBe(false);
		receiver.markChanged();
		await receiver.changed();
		expect(receiver.hasChanged()).toBe(false);
	});

	it("a copy of a watch's receiver has seen what is there, and a closed one ends its loop", async () => {
		const [sender, receiver] = watch(1);
		sender.send(2);
		const copy = receiver.clone();
		expect([receiver.hasChanged(), copy.hasChanged()]).toEqual([true, false]);
		const seen = (async () => {
			const values: number[] = [];
			for await (const value of copy.changes()) values.push(value);
			return values;
		})();
		await turn();
		sender.send(3);
		await turn();
		copy.close();
		expect(await seen).toEqual([3]);
	});

	it("a oneshot sender that is disposed unused notifies the receiver, which may have begun to wait", async () => {
		const [sender, receiver] = oneshot<number>();
		const waits = receiver.receive();
		sender[Symbol.dispose]();
		await expect(waits).rejects.toMatchObject(code("CLOSED"));
	});
});

describe("locks", () => {
	it("the last task that waits can be woken first", async () => {
		const notify = new Notify();
		const woken: string[] = [];
		const all = ["one", "two", "three"].map((name) => notify.notified().then(() => woken.push(name)));
		notify.notifyLast();
		await turn();
		notify.notifyOne();
		await turn();
		notify.notifyWaiters();
		await Promise.all(all);
		expect(woken).toEqual(["three", "one", "two"]);
	});

	it("a large request at the head holds back small ones, until it gives up", async () => {
		const semaphore = new Semaphore(2);
		const held = semaphore.tryAcquire();
		const controller = new AbortController();
		const large = semaphore.acquireMany(2, { signal: controller.signal });
		const small = semaphore.acquire();
		expect(() => semaphore.tryAcquire()).toThrow(expect.objectContaining(code("FULL")));
		controller.abort(new Error("enough"));
		await expect(large).rejects.toThrow("enough");
		(await small).release();
		held.release();
		expect(semaphore.availablePermits()).toBe(2);
	});

	it("a closed semaphore rejects current and later waiters, and still accepts released permits", async () => {
		const semaphore = new Semaphore(1);
		const held = await semaphore.acquire();
		const waits = semaphore.acquire();
		semaphore.close();
		await expect(waits).rejects.toMatchObject(code("CLOSED"));
		await expect(semaphore.acquire()).rejects.toMatchObject(code("CLOSED"));
		held.release();
		expect(semaphore.availablePermits()).toBe(1);
	});

	it("readers share, a writer waits for them, and later readers wait behind it", async () => {
		const lock = new RwLock(0);
		const readers = [await lock.read(), await lock.read()];
		const order: string[] = [];
		const writes = lock.write().then((guard) => {
			order.push("write");
			guard.value = 1;
			const reader = guard.downgrade();
			reader.release();
		});
		const reads = lock.read().then((guard) => {
			order.push(`read ${guard.value}`);
			guard.release();
		});
		for (const reader of readers) reader.release();
		await Promise.all([writes, reads]);
		expect(order).toEqual(["write", "read 1"]);
	});

	it("a cell whose initializer fails is initialized by the next one", async () => {
		const cell = new OnceCell<number>();
		const fails = cell.getOrInit(() => Promise.reject(new Error("no")));
		const next = cell.getOrInit(() => 2);
		await expect(fails).rejects.toThrow("no");
		expect([await next, await cell.getOrInit(() => 3)]).toEqual([2, 2]);
	});
});

describe("tasks and time", () => {
	it("a guard that was disarmed cancels nothing", () => {
		const token = new CancellationToken();
		const guard = token.dropGuard();
		expect(guard.disarm()).toBe(token);
		guard[Symbol.dispose]();
		expect(token.isCancelled()).toBe(false);
		token.dropGuard()[Symbol.dispose]();
		expect(token.isCancelled()).toBe(true);
	});

	it("a wait for a token or for the value of a cell can be given up", async () => {
		const signal = AbortSignal.abort(new Error("enough"));
		const token = new CancellationToken();
		await expect(token.cancelled({ signal })).rejects.toThrow("enough");
		const controller = new AbortController();
		const waits = token.cancelled({ signal: controller.signal });
		controller.abort(new Error("too long"));
		await expect(waits).rejects.toThrow("too long");
		const cell = new OnceCell<number>();
		const made = cell.getOrInit(() => turn(1));
		await expect(cell.getOrInit(() => 2, { signal })).rejects.toThrow("enough");
		expect(await made).toBe(1);
	});

	it("a child that is cancelled leaves its parent and its siblings alone", () => {
		const parent = new CancellationToken();
		const [one, other] = [parent.childToken(), parent.childToken()];
		one.cancel();
		expect([parent, one, other].map((token) => token.isCancelled())).toEqual([false, true, false]);
	});

	it("a tracker that was closed while empty has ended, and continues when it is opened again", async () => {
		const tracker = new TaskTracker();
		tracker.close();
		await tracker.wait();
		tracker.reopen();
		const token = tracker.token();
		const waits = tracker.wait();
		tracker.close();
		expect(await Promise.race([waits.then(() => "over"), turn("runs")])).toBe("runs");
		token[Symbol.dispose]();
		await waits;
	});

	it("the first error of tryJoin aborts the others and is the one that is thrown", async () => {
		const stopped: unknown[] = [];
		await expect(
			tryJoin(
				() => Promise.reject(new Error("first")),
				(signal) => sleep("1h", { signal }).catch((error) => stopped.push(error)),
			),
		).rejects.toThrow("first");
		expect(stopped).toHaveLength(1);
	});

	it("a limit of 0 lets work through that is ready, and a lock that is got too late is free", async () => {
		expect(await timeout(0, () => 1)).toBe(1);
		const semaphore = new Semaphore(1);
		const [free, late] = oneshot<void>();
		// The work ignores its signal.
		await expect(timeout(1, () => late.receive().then(() => semaphore.acquire()))).rejects.toMatchObject(
			code("TIMEOUT"),
		);
		free.send();
		await turn();
		expect(semaphore.availablePermits()).toBe(1);
	});
});

describe("while time is paused", () => {
	beforeEach(() => pause());
	afterEach(() => resume());

	it("a branch that loses leaves its tick", async () => {
		const ticks = interval(100);
		const planned = await ticks.tick();
		const raced = select({ first: () => sleep(100), other: (signal) => ticks.tick({ signal }) }, { biased: true });
		await Promise.resolve();
		await advance(100);
		expect((await raced).branch).toBe("first");
		await turn();
		expect(await ticks.tick()).toBe(planned + 100);
	});

	it("skipped ticks are left out after a stall, and the others come at their planned times", async () => {
		const ticks = interval(300, { missed: "skip" });
		const start = await ticks.tick();
		await advance(950);
		const late = await ticks.tick();
		const next = ticks.tick();
		await advance(250);
		expect([late - start, (await next) - start].map(Math.round)).toEqual([300, 1200]);
	});
});
