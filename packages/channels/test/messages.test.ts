// Tests the types of messages: what lies in memory, what `send` takes, what `receive` returns, and what is refused.
import {
	bytes,
	channel,
	complex,
	type MessageType,
	quantised,
	shaped,
	sparse,
	struct,
	tensor,
	value,
	vector,
} from "@skein/channels";
import { expect, it } from "vitest";

let opened = 0;
const open = <T, V>(of: MessageType<T, V>) => channel(`memory://message-${++opened}`, { of, slots: 2 });
const wrong = expect.objectContaining({ code: "SKEIN_CHANNEL_MESSAGE" });

it("16-bit numbers are rounded, and stored as their bits", async () => {
	const halves = open(vector("f16", 6));
	await halves.send([1, -2, 0.1, 65_504, 1e9, 2 ** -24]);
	for await (const { data, release } of halves) {
		expect([...data.slice(0, 2)]).toEqual([0x3c00, 0xc000]);
		expect(release).toBeTypeOf("function");
		break;
	}
	await halves.send([1, -2, 0.1, 65_504, 1e9, 2 ** -24]);
	expect(await halves.receive()).toEqual(
		new Float32Array([1, -2, 0.0999755859375, 65_504, Number.POSITIVE_INFINITY, 2 ** -24]),
	);
	const rows = open(struct({ heat: "f16" }));
	await rows.send({ heat: 0.1 });
	expect(await rows.receive()).toEqual({ heat: 0.0999755859375 });
});

it("complex numbers have two parts, and are not taken for other numbers", async () => {
	const waves = open(complex("f64", [2]));
	await waves.send([1, 2, 3, -4]);
	expect(await waves.receive()).toEqual(new Float64Array([1, 2, 3, -4]));
	await expect(waves.send([1, 2])).rejects.toEqual(wrong);
	expect(() => channel(waves.address, { of: vector("f64", 4) })).toThrow(
		expect.objectContaining({ code: "SKEIN_CHANNEL_TYPE" }),
	);
});

it("quantised numbers are the nearest ones, within the range of a byte", async () => {
	const weights = open(quantised("u8", [5], { scale: 0.5, zero: 10 }));
	await weights.send([0, 1.1, -5, -100, 1e9]);
	expect(await weights.receive()).toEqual(new Float32Array([0, 1, -5, -5, 122.5]));
	expect(() => quantised("i8", [1], { scale: 0 })).toThrow("scale (0) must be a number above 0");
});

it("a sparse vector has only the elements that are not 0", async () => {
	const gradients = open(sparse("f32", 1_000_000, 3));
	const one = { indices: new Uint32Array([7, 999_999]), values: new Float32Array([0.5, -1]) };
	await gradients.send(one);
	expect(await gradients.receive()).toEqual(one);
	const slot = await gradients.claim();
	slot.data.indices[0] = 5;
	slot.data.values[0] = 2;
	slot.data.count = 1;
	slot.commit();
	expect(await gradients.receive()).toEqual({ indices: new Uint32Array([5]), values: new Float32Array([2]) });
	await expect(gradients.send({ ...one, indices: new Uint32Array([1, 1_000_000]) })).rejects.toEqual(wrong);
});

it("a message can carry its shape", async () => {
	const pictures = open(shaped("u8", 12));
	await pictures.send({ shape: [2, 3], values: new Uint8Array([1, 2, 3, 4, 5, 6]) });
	await pictures.send({ shape: [0], values: new Uint8Array() });
	expect(await pictures.receive()).toEqual({ shape: [2, 3], values: new Uint8Array([1, 2, 3, 4, 5, 6]) });
	expect(await pictures.receive()).toEqual({ shape: [0], values: new Uint8Array() });
	const slot = await pictures.claim();
	slot.data.shape = [2, 1, 2];
	expect(slot.data.values).toHaveLength(4);
	expect(() => Object.assign(slot.data, { shape: [13] })).toThrow("at most 7 dimensions and 12 elements");
	slot[Symbol.dispose]();
	await expect(pictures.send({ shape: [2, 2], values: new Uint8Array(3) })).rejects.toEqual(wrong);
});

it("any value can be a message", async () => {
	interface Order {
		readonly id: string;
		readonly at: Date;
		readonly lines: Map<string, number>;
	}
	const orders = open(value<Order>(200));
	const order = (id: string): Order => ({ id, at: new Date(0), lines: new Map([["ä", 1]]) });
	const sending = Promise.all(["a", "b", "c"].map((id) => orders.send(order(id)))).then(() => orders.close());
	const received: Order[] = [];
	for await (const one of orders.values()) received.push(one);
	await sending;
	expect(received).toEqual([order("a"), order("b"), order("c")]);

	const small = open(value<unknown>(8));
	await expect(small.send("a long text")).rejects.toEqual(wrong);
	await expect(small.send(() => 1)).rejects.toThrow("a function cannot cross threads");
	await small.send(7);
	expect(await small.receive()).toBe(7);
});

it("the trace of a message takes nothing from its bytes", async () => {
	const texts = channel("memory://traced", { of: bytes(3), trace: true });
	await texts.send([1, 2]);
	const slot = await texts.claim();
	slot.data.set([3, 4, 5]);
	expect(() => slot.commit(4)).toThrow("0 to 3 bytes");
	slot.commit();
	expect(await texts.receiveMany(2)).toEqual([Uint8Array.of(1, 2), Uint8Array.of(3, 4, 5)]);
	expect(() => channel("memory://traced", { of: bytes(3) })).toThrow('"trace":true');
});

it("invalid types are refused", () => {
	const invalid = expect.objectContaining({ code: "SKEIN_CHANNEL_INVALID" });
	expect(() => tensor("f8" as "f16", [1])).toThrow(invalid);
	expect(() => complex("i8" as "f32", [1])).toThrow(invalid);
	expect(() => sparse("f32", 10, 11)).toThrow(invalid);
	expect(() => value(0)).toThrow(invalid);
});
