// These tests check facts about tokio's channels. README.md explains their numbers.
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { broadcast, mpsc, oneshot, watch, yieldNow } from "./words.js";

const codeOf = (act: () => unknown): string => {
	try {
		return String(act());
	} catch (error) {
		return (error as { code: string }).code;
	}
};

describe("mpsc", () => {
	it("makes senders wait when it is full, and serves them in order", async () => {
		const [sender, receiver] = mpsc<number>(2);
		const sent: number[] = [];
		for (let i = 0; i < 5; i += 1) void sender.send(i).then(() => sent.push(i));
		await yieldNow();
		expect([sent, sender.capacity(), sender.maxCapacity(), codeOf(() => sender.trySend(9))]).toEqual([
			[0, 1],
			0,
			2,
			"SKEIN_SYNC_FULL",
		]);
		expect(await receiver.receive()).toBe(0);
		await yieldNow();
		expect(sent).toEqual([0, 1, 2]);
		sender.close();
		const rest: number[] = [];
		for await (const value of receiver) rest.push(value);
		expect(rest).toEqual([1, 2, 3, 4]);
	});

	it("lets no value pass one whose sender has waited for a slot", async () => {
		const [sender, receiver] = mpsc<number>(2);
		for (const value of [1, 2, 3]) void sender.send(value);
		expect(await receiver.receiveMany(9)).toEqual([1, 2]);
		await sender.send(4);
		expect([await receiver.receive(), await receiver.receive()]).toEqual([3, 4]);
	});

	it("wakes all waiters when one of them has taken the last value", async () => {
		const [sender, receiver] = mpsc<number>(2);
		const received = Promise.all([receiver.receive(), receiver.receive(), receiver.receiveMany(2)]);
		sender.trySend(1);
		sender.close();
		expect(await Promise.race([received, yieldNow()])).toEqual([1, undefined, []]);
	});

	it("refuses a capacity of 0", () => {
		expect(() => mpsc(0)).toThrow("0 is not a valid capacity");
	});

	it("gives the value back when nobody receives it, also to a sender that waited for a slot", async () => {
		const [sender, receiver] = mpsc<string>(1);
		await sender.send("kept");
		const waiting = sender.send("late");
		receiver.close();
		await expect(waiting).rejects.toMatchObject({ code: "SKEIN_SYNC_CLOSED", details: { value: "late" } });
		await expect(sender.send("later")).rejects.toMatchObject({ details: { value: "later" } });
		expect([await receiver.receive(), await receiver.receive()]).toEqual(["kept", undefined]);
		await sender.closed();
	});

	it("delivers what permits bring after a close, then ends", async () => {
		const [sender, receiver] = mpsc<number>(2);
		const [used, unused] = [await sender.reserve(), await sender.reserve()];
		expect(sender.capacity()).toBe(0);
		receiver.close();
		const values = [receiver.receive(), receiver.receive()];
		let isOver = false;
		void values[1]!.then(() => (isOver = true));
		used.send(1);
		expect(await values[0]).toBe(1);
		await yieldNow();
		expect(isOver).toBe(false);
		unused.release();
		expect(await values[1]).toBe(undefined);
		expect(() => used.send(2)).toThrow("already used or released");
	});

	it("loses no slot when a wait for one is given up", async () => {
		const [sender, receiver] = mpsc<number>(1);
		await sender.send(1);
		const controller = new AbortController();
		const waiting = sender.send(2, { signal: controller.signal });
		controller.abort(new Error("no"));
		await expect(waiting).rejects.toThrow("no");
		await receiver.receive();
		await sender.send(3);
		expect(await receiver.receive()).toBe(3);
	});

	it("takes what is there, up to a limit, and waits a stated time", async () => {
		const [sender, receiver] = mpsc<number>(3);
		for (const value of [1, 2, 3]) sender.trySend(value);
		await expect(sender.sendTimeout(4, 1)).rejects.toMatchObject({ code: "SKEIN_SYNC_TIMEOUT" });
		expect([await receiver.receiveMany(2), await receiver.receiveMany(0), await receiver.receiveMany(9)]).toEqual([
			[1, 2],
			[],
			[3],
		]);
		expect([codeOf(() => receiver.tryReceive()), receiver.isEmpty()]).toEqual(["SKEIN_SYNC_EMPTY", true]);
		sender.close();
		expect([await receiver.receiveMany(2), codeOf(() => receiver.tryReceive())]).toEqual([[], "SKEIN_SYNC_CLOSED"]);
	});

	it("keeps the order of each sender and loses nothing, whatever the capacity", async () => {
		await fc.assert(
			fc.asyncProperty(
				fc.integer({ min: 1, max: 5 }),
				fc.array(fc.integer({ min: 0, max: 40 }), { maxLength: 5 }),
				async (capacity, counts) => {
					const [first, receiver] = mpsc<[number, number]>(capacity);
					for (const [of, count] of counts.entries()) {
						const sender = first.clone();
						void (async () => {
							for (let i = 0; i < count; i += 1) await sender.send([of, i]);
							sender.close();
						})();
					}
					first.close();
					const seen = counts.map(() => 0);
					for await (const [of, i] of receiver) expect(i).toBe(seen[of]!++);
					expect(seen).toEqual(counts);
				},
			),
			{ numRuns: 50 },
		);
	});
});

it("an mpsc channel counts exactly through filling, reading and its end, and a disposed receiver keeps nothing", () => {
	const [sender, receiver] = mpsc<number>(Number.POSITIVE_INFINITY);
	for (let i = 0; i < 5_000; i += 1) sender.trySend(i);
	for (let i = 0; i < 4_000; i += 1) expect(receiver.tryReceive()).toBe(i);
	expect([receiver.len(), receiver.isEmpty()]).toEqual([1_000, false]);
	receiver[Symbol.dispose]();
	expect([receiver.len(), sender.isClosed()]).toEqual([0, true]);
});

describe("oneshot", () => {
	it("brings one value, before or after the wait for it, and no second", async () => {
		const [sender, receiver] = oneshot<number>();
		expect([receiver.isTerminated(), receiver.isEmpty()]).toEqual([false, true]);
		const waiting = receiver.receive();
		sender.send(1);
		expect([await waiting, receiver.isTerminated(), receiver.isEmpty()]).toEqual([1, true, true]);
		await expect(receiver.receive()).rejects.toThrow("already received");
	});

	it("says when the other side has gone", async () => {
		const [sender, receiver] = oneshot<number>();
		const closed = sender.closed();
		receiver.close();
		await closed;
		expect([sender.isClosed(), codeOf(() => sender.send(1))]).toEqual([true, "SKEIN_SYNC_CLOSED"]);
		const [quiet, waiting] = oneshot<number>();
		const received = waiting.receive();
		quiet.close();
		await expect(received).rejects.toThrow("closed without a value");
		const [sent, late] = oneshot<number>();
		sent.send(4);
		late.close();
		expect(await late.receive()).toBe(4);
	});
});

describe("broadcast", () => {
	it("gives every receiver what was sent since it came, and counts what a slow one missed", async () => {
		const [sender, slow] = broadcast<number>(2);
		sender.send(10);
		const quick = sender.subscribe();
		expect(sender.send(20)).toBe(2);
		expect(await quick.receive()).toBe(20);
		sender.send(30);
		await expect(slow.receive()).rejects.toMatchObject({ code: "SKEIN_SYNC_LAGGED", details: { missed: 1 } });
		for (const value of [40, 50, 60]) sender.send(value);
		await expect(slow.receive()).rejects.toMatchObject({ details: { missed: 3 } });
		expect([await slow.receive(), await slow.receive(), codeOf(() => slow.tryReceive())]).toEqual([
			50,
			60,
			"SKEIN_SYNC_EMPTY",
		]);
		expect(sender.len()).toBe(2); // the quick receiver has not read these yet
	});

	it("loses nothing for a receiver that is slow within its capacity, and works with one slot, awaited or not", async () => {
		const [two, slow] = broadcast<number>(2);
		two.send(1);
		two.send(2);
		expect([await slow.receive(), slow.tryReceive()]).toEqual([1, 2]);
		const [one, reader] = broadcast<number>(1);
		one.send(1);
		expect(reader.tryReceive()).toBe(1);
		one.send(2);
		one.send(3);
		expect([codeOf(() => reader.tryReceive()), await reader.receive()]).toEqual(["SKEIN_SYNC_LAGGED", 3]);
	});

	it("ends after the last value when all senders are closed; nobody to send to is an error", async () => {
		const [sender, receiver] = broadcast<number>(4);
		const other = sender.clone();
		sender.send(1);
		sender.close();
		other.send(2);
		other.close();
		const seen: number[] = [];
		for await (const value of receiver) seen.push(value);
		expect(seen).toEqual([1, 2]);
		const [alone, gone] = broadcast<number>(1);
		const closed = alone.closed();
		gone.close();
		await closed;
		expect(codeOf(() => alone.send(1))).toBe("SKEIN_SYNC_CLOSED");
		alone.subscribe();
		expect(alone.send(1)).toBe(1);
	});
});

describe("watch", () => {
	it("keeps the latest value only, and knows what was seen", async () => {
		const [sender, receiver] = watch("one");
		expect(receiver.hasChanged()).toBe(false);
		sender.send("two");
		sender.send("three");
		expect([receiver.borrow(), receiver.hasChanged(), receiver.borrowAndUpdate(), receiver.hasChanged()]).toEqual([
			"three",
			true,
			"three",
			false,
		]);
		const ready = receiver.waitFor((value) => value === "five");
		sender.send("four");
		await yieldNow();
		sender.send("five");
		expect(await ready).toBe("five");
	});

	it("shows the last value after the sender has gone, then an error", async () => {
		const [sender, receiver] = watch(1);
		sender.send(2);
		sender.close();
		await receiver.changed();
		await expect(receiver.changed()).rejects.toMatchObject({ code: "SKEIN_SYNC_CLOSED" });
		expect([receiver.borrow(), codeOf(() => receiver.hasChanged())]).toEqual([2, "SKEIN_SYNC_CLOSED"]);
	});

	it("publishes nothing when a change throws; sending to nobody is an error until somebody comes", () => {
		const [sender, receiver] = watch(1);
		expect(() =>
			sender.sendModify(() => {
				throw new Error("no");
			}),
		).toThrow("no");
		expect([receiver.hasChanged(), receiver.borrow()]).toEqual([false, 1]);
		receiver.close();
		expect(codeOf(() => sender.send(2))).toBe("SKEIN_SYNC_CLOSED");
		const later = sender.subscribe();
		sender.send(3);
		expect(later.borrowAndUpdate()).toBe(3);
	});
});
