// These tests check facts about tokio's locks. README.md explains their numbers.
import { describe, expect, it } from "vitest";
import { Barrier, Mutex, Notify, OnceCell, RwLock, Semaphore, yieldNow } from "./words.js";

/** Records in `order` that something was acquired, and returns it. */
const noted =
	<T>(order: string[], say: (gained: T) => string) =>
	(gained: T): T => {
		order.push(say(gained));
		return gained;
	};

describe("Semaphore", () => {
	it("counts exactly, and serves in order, a large request before later small ones", async () => {
		const semaphore = new Semaphore(3);
		const first = await semaphore.acquireMany(2);
		const order: string[] = [];
		const large = semaphore.acquireMany(3).then(noted(order, () => "large"));
		const small = semaphore.acquire().then(noted(order, () => "small"));
		await yieldNow();
		expect([order, semaphore.availablePermits()]).toEqual([[], 1]);
		expect(() => semaphore.tryAcquire()).toThrow("1 permits were requested, but 1 are available");
		first.release();
		first.release();
		(await large).release();
		(await small).release();
		expect([order, semaphore.availablePermits()]).toEqual([["large", "small"], 3]);
	});

	it("serves those behind a waiter that gives up", async () => {
		const semaphore = new Semaphore(1);
		const controller = new AbortController();
		const large = semaphore.acquireMany(2, { signal: controller.signal });
		const small = semaphore.acquire();
		controller.abort(new Error("gone"));
		await expect(large).rejects.toThrow("gone");
		expect((await small).numPermits()).toBe(1);
	});

	it("forgets, merges and splits permits, and has a maximum", async () => {
		const semaphore = new Semaphore(5);
		const two = await semaphore.acquireMany(2);
		two.merge(await semaphore.acquire());
		expect([two.numPermits(), two.split(4), two.split(1)?.numPermits(), two.numPermits()]).toEqual([
			3,
			undefined,
			1,
			2,
		]);
		expect(() => two.merge(new Semaphore(1).tryAcquire())).toThrow("two semaphores");
		two.forget();
		expect([semaphore.forgetPermits(7), semaphore.availablePermits()]).toEqual([2, 0]);
		expect(() => new Semaphore(1).addPermits(Semaphore.MAX_PERMITS)).toThrow("holds at most");
		expect(() => new Semaphore(-1)).toThrow("-1 is not a valid number of permits");
	});

	it("rejects all waiters when it is closed", async () => {
		const semaphore = new Semaphore(0);
		const waiting = semaphore.acquire();
		semaphore.close();
		await expect(waiting).rejects.toMatchObject({ code: "SKEIN_SYNC_CLOSED" });
		expect(() => semaphore.tryAcquire()).toThrow("is closed");
	});
});

describe("Mutex and RwLock", () => {
	it("let one change at a time, and are free after a waiter gave up", async () => {
		const mutex = new Mutex(0);
		await Promise.all(
			Array.from({ length: 20 }, async () => {
				const guard = await mutex.lock();
				const before = guard.value;
				await yieldNow();
				guard.value = before + 1;
				guard.release();
				guard.value = -1; // this task does not hold the lock any more
			}),
		);
		const held = await mutex.lock();
		expect(held.value).toBe(20);
		expect(() => mutex.tryLock()).toThrow("the lock is already held");
		const controller = new AbortController();
		const waiting = mutex.lock({ signal: controller.signal });
		controller.abort();
		await expect(waiting).rejects.toThrow();
		held.release();
		mutex.tryLock().release();
	});

	it("let many read or one write, and a writer that waits goes before later readers", async () => {
		const lock = new RwLock("a");
		const [one, two] = [await lock.read(), lock.tryRead()];
		const order: string[] = [];
		const writing = lock.write().then(noted(order, () => "write"));
		const reading = lock.read().then(noted(order, (guard) => `read ${guard.value}`));
		one.release();
		await yieldNow();
		expect(order).toEqual([]);
		two.release();
		const guard = await writing;
		guard.value = "b";
		const reader = guard.downgrade();
		expect([reader.value, (await reading).value, order]).toEqual(["b", "b", ["write", "read b"]]);
		expect(() => lock.tryWrite()).toThrow("a reader or writer holds the lock");
	});
});

it("Notify stores one notification, and wakes one or all", async () => {
	const notify = new Notify();
	notify.notifyOne();
	notify.notifyOne();
	await notify.notified();
	let woken = 0;
	for (let i = 0; i < 3; i += 1) void notify.notified().then(() => (woken += 1));
	await yieldNow();
	expect(woken).toBe(0);
	notify.notifyOne();
	await yieldNow();
	expect(woken).toBe(1);
	notify.notifyWaiters();
	await yieldNow();
	expect(woken).toBe(3);
});

it.each([0, 1, 2, 100])("a Barrier of %i has exactly one leader in each round", async (size) => {
	const barrier = new Barrier(size);
	for (let round = 0; round < 10; round += 1) {
		const results = await Promise.all(Array.from({ length: Math.max(1, size) }, () => barrier.wait()));
		expect(results.filter((result) => result.isLeader()).length).toBe(1);
	}
});

it("a OnceCell is made once, by the next one when the first fails", async () => {
	const cell = new OnceCell<number>();
	let made = 0;
	const make = async (): Promise<number> => {
		made += 1;
		await yieldNow();
		if (made === 1) throw new Error("not yet");
		return 5;
	};
	const [first, second, third] = [cell.getOrInit(make), cell.getOrInit(make), cell.getOrInit(make)];
	expect(() => cell.set(1)).toThrow("is being initialized");
	await expect(first).rejects.toThrow("not yet");
	expect([await second, await third, made, cell.get()]).toEqual([5, 5, 2, 5]);
	expect(() => cell.set(1)).toThrow("is already initialized");
});
