// Tests how the data of pieces is named, sent and kept.
import { createVirtualClock } from "@skein/testkit";
import { expect, it, vi } from "vitest";
import { KnownData, PieceData, packBatch, unpackBatch } from "../src/sent-batch.js";

const points = (first: number): Int32Array => Int32Array.from({ length: 5_000 }, (_, at) => first + at);
const text = "a long text ".repeat(1_000);

it.each([
	[1],
	["short"],
	[text],
	[undefined],
	[points(1)],
	[{ points: points(1), centres: [[1, 2]], table: new Map([["a", text]]), none: undefined }],
	[[text, "short", [text]]],
	[Object.assign([], { 2: text })],
	[/(long) text/.exec(text)],
	[Array.from({ length: 1_000 }, (_, at) => `file ${at}`)],
])("a piece is the same after it was sent", async (value) => {
	const batch = { pieces: [{ number: 7, data: new PieceData(value) }], energy: 3, replicas: 1 };
	const sent = await packBatch(batch, async () => []);
	const arrived = unpackBatch(sent, new KnownData(createVirtualClock()));
	expect(arrived).toMatchObject({ energy: 3, replicas: 1, pieces: [{ number: 7 }] });
	const [piece] = arrived.pieces;
	expect((piece!.data as PieceData).value).toEqual(value);
	expect(Object.keys((piece!.data as PieceData).value ?? {})).toEqual(Object.keys(value ?? {}));
});

it("a large piece with a cycle stays whole", async () => {
	const value = { points: points(1), child: {} as { parent?: unknown } };
	value.child.parent = value;
	const batch = { pieces: [{ number: 1, data: new PieceData(value) }], energy: 1, replicas: 1 };
	const [piece] = unpackBatch(await packBatch(batch, async () => []), new KnownData(createVirtualClock())).pieces;
	const arrived = (piece!.data as PieceData).value as typeof value;
	expect(arrived.child.parent).toBe(arrived);
});

it("large values that a neighbour has are not sent again, and others once", async () => {
	const known = new KnownData(createVirtualClock());
	const round = (centres: number[]) => ({
		pieces: [1, 2, 3].map((number) => ({
			number,
			data: new PieceData({ points: points(number), table: text, centres }),
		})),
		...{ energy: 1, replicas: 1 },
	});
	const ask = vi.fn(async (names: readonly string[]) => names.filter((name) => known.find(name) !== undefined));
	const first = await packBatch(round([1]), ask);
	expect(first.values?.size).toBe(4);
	unpackBatch(first, known);
	const second = await packBatch(round([2]), ask);
	expect(second.values?.size).toBe(0);
	expect(unpackBatch(second, known).pieces.map(({ data }) => (data as PieceData).value)).toEqual(
		[1, 2, 3].map((number) => ({ points: points(number), table: text, centres: [2] })),
	);
	known.clear();
	expect(() => unpackBatch(second, known)).toThrow("a value of the job was evicted in the meantime");
	const [[name]] = [...first.values!] as [[string, Uint8Array]];
	expect(() => unpackBatch({ ...first, values: new Map([[name, new Uint8Array(5_000)]]) }, known)).toThrow(
		"not match its hash",
	);
});

it("a neighbour of a release without names gets the values", async () => {
	const pieces = [{ number: 0, data: new PieceData({ text }) }];
	expect(await packBatch({ pieces, energy: 1, replicas: 1 }, async () => undefined)).toEqual({
		...{ energy: 1, replicas: 1 },
		pieces: [{ number: 0, data: { text } }],
	});
});

it("a node keeps data within a bound, and drops it by age and energy", () => {
	const clock = createVirtualClock();
	const known = new KnownData(clock, 100);
	const has = (): string => [..."abcdef"].filter((name) => known.has(name)).join("");
	known.keep("a", new Uint8Array(40), 8);
	known.keep("b", new Uint8Array(40), 0);
	known.keep("too large", new Uint8Array(101), 8);
	expect([has(), known.size]).toEqual(["ab", 80]);
	known.keep("c", new Uint8Array(30), 1);
	expect([has(), known.size]).toEqual(["ac", 70]);
	clock.advance(59_000);
	known.find("c");
	clock.advance(59_000);
	expect(has()).toBe("ac");
	clock.advance(31_000);
	expect(has()).toBe("a");
	clock.advance(300_000);
	expect([has(), known.size, clock.pending]).toEqual(["", 0, 0]);
});
