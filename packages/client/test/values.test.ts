import { runInNewContext } from "node:vm";
import { expect, it } from "vitest";
import { fromWire, toWire } from "../src/values.js";

const send = (value: unknown): unknown => fromWire(JSON.parse(JSON.stringify(toWire(value))));
const twice = { a: 1 };
const cycle: unknown[] = [];
cycle.push(cycle);

it.each<[string, unknown]>([
	["numbers", [-0, Number.NaN, Number.NEGATIVE_INFINITY, 2 ** 60, -(2n ** 70n)]],
	["undefined and null", { a: undefined, b: [undefined, null] }],
	["dates and URLs", [new Date(-5), new Date(Number.NaN), new URL("https://app.example/a")]],
	["maps and sets", new Map([[new Date(1), new Set([1n, "\ud800"])]])],
	["views with an offset", [new Float64Array([1, 2, 3]).subarray(1), new BigInt64Array([-1n])]],
	["bytes", [Uint8Array.from({ length: 9_000 }, (_, at) => at), new ArrayBuffer(3), new DataView(new ArrayBuffer(2))]],
	["objects that look like tags", [{ $: "Date", v: "0" }, { $: undefined }]],
	["an object that occurs twice", [twice, twice]],
	["the key __proto__", JSON.parse('{ "__proto__": { "isAdmin": true } }')],
])("sends %s unchanged", (_, value) => {
	expect(send(value)).toStrictEqual(value);
});

it("sends the values of another frame", () => {
	expect(send(runInNewContext("({ at: new Date(1) })"))).toStrictEqual({ at: new Date(1) });
});

it.each<[string, unknown]>([
	["a function at /a/0", { a: [() => 1] }],
	["an instance of Money at /price", { price: new (class Money {})() }],
	["an instance of Blob at /0", [new Blob([])]],
	["an instance of Instant at /0", [new Temporal.Instant(0n)]],
	["an instance of Float16Array at /0", [new Float16Array(1)]],
	["a cycle at /0", cycle],
])("refuses %s", (message, value) => {
	expect(() => toWire(value)).toThrow(message);
});

it.each([
	{ $: "Function", v: "" },
	{ $: "Uint8Array", v: 1e9 },
	{ $: "bigint", v: "9".repeat(100_001) },
])("does not read malformed value %#", (json) => {
	expect(() => fromWire(json)).toThrow("unknown type");
});
