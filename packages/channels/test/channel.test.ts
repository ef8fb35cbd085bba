// Tests channels within one thread: messages, their order, the end, and what is refused.
import { bytes, channel, type MessageType, matrix, type Slot, struct, tensor, vector } from "@skein/channels";
import { expect, it } from "vitest";
import { openRing } from "../src/ring/create-ring.js";
import { threadDoorbell } from "../src/ring/gate.js";
import { allocateRing, openMemory, WORD } from "../src/ring/ring-memory.js";
import { RingChannel } from "../src/ring-channel.js";

let opened = 0;
const open = <T>(of: MessageType<T>, slots = 4) => channel(`memory://test-${++opened}`, { of, slots });

it("numbers arrive as they were written, in slots and as copies", async () => {
	const pixels = open(matrix("f32", 2, 3));
	const slot = await pixels.claim();
	slot.data.set([1, 2, 3, 4, 5, 6.5]);
	expect(pixels.tryReceive()).toBeUndefined();
	slot.commit();
	const copy = await pixels.receive();
	expect(copy).toEqual(new Float32Array([1, 2, 3, 4, 5, 6.5]));
	expect(copy?.buffer).toBeInstanceOf(ArrayBuffer);

	const counts = open(tensor("i64", [2, 1, 2]));
	await counts.send([1n, -2n, 3n, 2n ** 62n]);
	for await (const frame of counts) {
		expect([...frame.data]).toEqual([1n, -2n, 3n, 2n ** 62n]);
		frame.release();
		counts.close();
	}
});

it("many messages are claimed, sent and received at once, as far as slots are free", async () => {
	const numbers = open(vector("i32", 1), 4);
	const slots = await numbers.claimMany(3);
	for (const [i, { data }] of slots.entries()) data.fill(i);
	expect(numbers.tryReceive()).toBeUndefined();
	const received = numbers.receiveMany(8);
	numbers.commitMany(slots);
	expect((await received).map(([n]) => n)).toEqual([0, 1, 2]);
	expect(await numbers.claimMany(9)).toHaveLength(4);
	await expect(numbers.receiveMany(0)).rejects.toThrow("receiveMany must be a whole number from 1");

	const texts = open(bytes(8));
	texts.commitMany(await texts.claimMany(2), [1, 3]);
	texts.close();
	expect((await texts.receiveMany(1)).concat(await texts.receiveMany(5)).map(({ length }) => length)).toEqual([1, 3]);
	expect(await texts.receiveMany(5)).toEqual([]);
});

it("many messages at once cost one signal, however soon the other side sleeps again", async () => {
	const shape = { slots: 8, messageBytes: 8 };
	const signals: number[] = [];
	const sleep = (): void => void [ring.items.announce(), ring.space.announce()];
	const signal = (_: Int32Array, at: number): void => {
		signals.push(at);
		sleep();
	};
	const ring = openRing(openMemory(allocateRing(shape), shape, { ...threadDoorbell, ring: signal }), 1);
	const numbers = new RingChannel({ address: "", of: vector("f64", 1), to: ring, from: ring, whenFull: "wait" });
	sleep();
	numbers.commitMany(await numbers.claimMany(8));
	expect(await numbers.receiveMany(8)).toHaveLength(8);
	expect(signals).toEqual([WORD.items, WORD.room]);
});

it("bytes have a length of their own", async () => {
	const texts = open(bytes(8));
	await texts.send(Buffer.from("abc"));
	await texts.send(new Uint8Array());
	const slot = await texts.claim();
	slot.data.fill(7);
	slot.commit(2);
	expect([texts.tryReceive(), texts.tryReceive(), texts.tryReceive()]).toEqual([
		new Uint8Array([97, 98, 99]),
		new Uint8Array(),
		new Uint8Array([7, 7]),
	]);
});

it("a struct has a property for each field", async () => {
	const trades = open(struct({ id: "u32", price: "f64", side: "i8", volume: "u64" }));
	const slot = await trades.claim();
	slot.data.id = 2 ** 32 - 1;
	slot.data.price = 0.1;
	slot.data.side = -1;
	slot.data.volume = 2n ** 63n;
	slot.commit();
	await trades.send({ id: 1, price: 2, side: 3, volume: 4n });
	expect(await trades.receive()).toEqual({ id: 2 ** 32 - 1, price: 0.1, side: -1, volume: 2n ** 63n });
	expect(await trades.receive()).toEqual({ id: 1, price: 2, side: 3, volume: 4n });
});

it.each([1, 3, 4])("a ring of %i slots holds exactly that many messages, lap after lap", (slots) => {
	const numbers = open(vector("i32", 1), slots);
	let [written, read] = [0, 0];
	for (let lap = 0; lap < 20; lap++) {
		for (let slot = numbers.tryClaim(); slot !== undefined; slot = numbers.tryClaim()) {
			slot.data[0] = written++;
			slot.commit();
		}
		expect(written - read).toBe(slots);
		for (let i = 0; i <= lap % slots; i++) expect(numbers.tryReceive()).toEqual(new Int32Array([read++]));
	}
});

it("a channel that grows takes more slots while messages pile up, and gives them back when all were read", async () => {
	const numbers = channel("memory://growing", { of: vector("i32", 1), slots: { min: 2, max: 20 } });
	let [written, read] = [0, 0];
	for (const rest of [0, 7, 1, 19, 12, 0]) {
		for (let slot = numbers.tryClaim(); slot !== undefined; slot = numbers.tryClaim()) {
			slot.data[0] = written++;
			slot.commit();
		}
		expect(numbers.slots).toBe(20);
		expect(written - read).toBeGreaterThan(10);
		while (written - read > rest) expect(await numbers.receive()).toEqual(new Int32Array([read++]));
	}
	expect(numbers.tryReceive()).toBeUndefined();
	expect(numbers.slots).toBe(2);
	const invalid = expect.objectContaining({ code: "SKEIN_CHANNEL_INVALID" });
	const of = vector("i32", 1);
	for (const slots of [{ min: 3, max: 5 }, { min: 0, max: 5 }, { min: 1, max: 2 ** 21 }, null as never]) {
		expect(() => channel("memory://other", { of, slots })).toThrow(invalid);
	}
	expect(() => channel("memory://other", { of, slots: { min: 1, max: 4 }, whenFull: "drop-oldest" })).toThrow(invalid);
});

it("waiters are served in FIFO order", async () => {
	const numbers = open(vector("i32", 1), 2);
	const received = Promise.all([numbers.receive(), numbers.receive(), numbers.receive()]);
	const sent = [1, 2, 3, 4, 5].map((n) => numbers.send([n]));
	expect(numbers.tryReceive()).toBeUndefined();
	expect(await received).toEqual([1, 2, 3].map((n) => new Int32Array([n])));
	await Promise.all(sent);
	expect([numbers.tryReceive(), numbers.tryReceive()]).toEqual([4, 5].map((n) => new Int32Array([n])));
});

it("what was claimed before the end still arrives, and nothing else", async () => {
	const numbers = open(vector("i32", 1));
	const slot = await numbers.claim();
	await numbers.send([2]);
	numbers.close();
	numbers.close();
	expect(() => numbers.tryClaim()).toThrow(expect.objectContaining({ code: "SKEIN_CHANNEL_CLOSED" }));
	await expect(numbers.send([3])).rejects.toMatchObject({ code: "SKEIN_CHANNEL_CLOSED" });
	const received = Promise.all([numbers.receive(), numbers.receive(), numbers.receive()]);
	slot.data[0] = 1;
	slot.commit();
	expect(await received).toEqual([new Int32Array([1]), new Int32Array([2]), undefined]);
	for await (const _ of numbers) throw new Error("a message after the end of the stream");
});

it("a writer that waits for a free slot is woken when the channel closes", async () => {
	const numbers = open(vector("i32", 1), 1);
	await numbers.send([1]);
	const late = numbers.claim();
	numbers.close();
	await expect(late).rejects.toMatchObject({ code: "SKEIN_CHANNEL_CLOSED" });
});

it("a slot that is left without a commit blocks nothing", async () => {
	const numbers = open(vector("i32", 1), 2);
	const received = numbers.receive();
	{
		using slot = await numbers.claim();
		slot.data[0] = 1;
	}
	await numbers.send([2]);
	expect(await received).toEqual(new Int32Array([2]));
});

it("`using` leaves a slot alone that another writer has claimed since the commit", async () => {
	const numbers = open(vector("i32", 1), 1);
	let second: Slot<Int32Array>;
	{
		using first = await numbers.claim();
		first.commit();
		await numbers.receive();
		second = await numbers.claim();
	}
	second.data[0] = 2;
	second.commit();
	expect(numbers.tryReceive()).toEqual(Int32Array.of(2));
});

it("a loop over copies does not release a message that another loop holds", async () => {
	const numbers = open(vector("i32", 1), 1);
	const copies = numbers.values();
	await numbers.send([1]);
	await copies.next();
	await numbers.send([2]);
	const { value: frame } = await numbers[Symbol.asyncIterator]().next();
	await copies.return(undefined);
	using next = numbers.tryClaim();
	next?.data.fill(3);
	expect(frame?.data[0]).toBe(2);
});

it("says what is wrong with what it is given", async () => {
	const numbers = open(vector("f32", 2));
	await expect(numbers.send([1])).rejects.toThrow(
		"a message of this channel must have 2 numbers (f32), but 1 were given",
	);
	await expect(open(bytes(2)).send(new Uint8Array(3))).rejects.toMatchObject({ code: "SKEIN_CHANNEL_MESSAGE" });
	const trades = open(struct({ id: "u32", volume: "u64" }));
	await expect(trades.send({ id: 1, volume: 2 as never })).rejects.toThrow('"volume" of a message must be a bigint');

	const slot = await numbers.claim();
	slot.commit();
	expect(() => slot.commit()).toThrow(expect.objectContaining({ code: "SKEIN_CHANNEL_RELEASED" }));
	expect(numbers.tryReceive()).toBeDefined();
	expect(() => numbers.blockingReceive()).toThrow(expect.objectContaining({ code: "SKEIN_CHANNEL_BLOCKING" }));

	const { address } = numbers;
	expect(channel(address, { of: vector("f32", 2) })).toBe(numbers);
	const other = expect.objectContaining({ code: "SKEIN_CHANNEL_TYPE" });
	expect(() => channel(address, { of: vector("f64", 2) })).toThrow(other);
	const invalid = expect.objectContaining({ code: "SKEIN_CHANNEL_INVALID" });
	expect(() => channel("frames", { of: vector("f64", 2) })).toThrow(invalid);
	expect(() => channel("memory://x", { of: vector("f64", 2), slots: 0 })).toThrow(invalid);
	expect(() => vector("f31" as never, 2)).toThrow(invalid);
	expect(() => vector("f32", 1.5)).toThrow(invalid);
	expect(() => struct({})).toThrow(invalid);
});
