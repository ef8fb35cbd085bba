// Tests what happens to a message if no slot is free, and that every message is counted correctly.
import { channel, vector, type WhenFull } from "@skein/channels";
import { expect, it } from "vitest";
import { trafficOf } from "../src/channel-service.js";
import type { RingChannel } from "../src/ring-channel.js";

let opened = 0;
const open = (whenFull: WhenFull, slots = 2) =>
	channel(`memory://overflow-${++opened}`, { of: vector("i32", 1), slots, whenFull });

it("counts how often a producer had to wait", async () => {
	const numbers = open("wait") as RingChannel<Int32Array>;
	const waits = (): number => trafficOf(numbers.rings.to, numbers.rings.from).waits;
	await numbers.send([1]);
	await numbers.send([2]);
	expect(waits()).toBe(0);
	const third = numbers.send([3]);
	await expect.poll(waits).toBe(1);
	expect(await numbers.receive()).toEqual(new Int32Array([1]));
	await third;
	expect(trafficOf(numbers.rings.to, numbers.rings.from)).toEqual({
		sent: 3,
		received: 1,
		waiting: 2,
		waits: 1,
		dropped: 0,
	});
});

it("fails when it was opened to fail, and takes messages again when a slot is free", async () => {
	const numbers = open("fail");
	await numbers.send([1]);
	await numbers.send([2]);
	await expect(numbers.send([3])).rejects.toMatchObject({ code: "SKEIN_CHANNEL_FULL", retryable: true });
	expect(numbers.tryClaim()).toBeUndefined();
	expect(await numbers.receive()).toEqual(new Int32Array([1]));
	await numbers.send([4]);
	expect([numbers.tryReceive(), numbers.tryReceive()]).toEqual([new Int32Array([2]), new Int32Array([4])]);
	expect(numbers.dropped).toBe(0);
});

it.each([
	["drop-newest", [1, 2]],
	["drop-oldest", [4, 5]],
] as const)("%s keeps what it says, and counts the others", async (whenFull, kept) => {
	const numbers = open(whenFull);
	for (const n of [1, 2, 3, 4, 5]) await numbers.send([n]);
	expect(numbers.dropped).toBe(3);
	expect([numbers.tryReceive(), numbers.tryReceive()]).toEqual(kept.map((n) => new Int32Array([n])));
	expect(numbers.tryReceive()).toBeUndefined();
});

it("a slow reader of a channel that drops the oldest gets the newest next", async () => {
	const numbers = open("drop-oldest", 3);
	const frames = numbers[Symbol.asyncIterator]();
	await numbers.send([1]);
	const { value: slow } = await frames.next();
	for (const n of [2, 3, 4, 5, 6, 7]) await numbers.send([n]);
	expect([...slow!.data, numbers.dropped]).toEqual([1, 3]);
	slow!.release();
	expect([5, 6, 7].map(() => numbers.tryReceive()?.[0])).toEqual([5, 6, 7]);
});

it("drops the new message when the slot of the oldest is being written", async () => {
	const numbers = open("drop-oldest", 2);
	const slot = await numbers.claim();
	for (const n of [2, 3, 4]) await numbers.send([n]);
	expect(numbers.dropped).toBe(2);
	slot.data[0] = 1;
	slot.commit();
	expect([numbers.tryReceive()?.[0], numbers.tryReceive()?.[0], numbers.tryReceive()]).toEqual([1, 2, undefined]);
});

it("refuses an unknown policy", () => {
	const invalid = expect.objectContaining({ code: "SKEIN_CHANNEL_INVALID" });
	expect(() => open("drop" as never)).toThrow(invalid);
});
