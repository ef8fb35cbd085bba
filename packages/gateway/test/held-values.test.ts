// Tests how long the values of gRPC clients are held.
import { nextTurn } from "@skein/kernel";
import { expect, it, vi } from "vitest";
import type { Caller } from "../src/grpc/grpc-calls.js";
import { HeldValues } from "../src/grpc/held-values.js";
import { fakeFunction } from "./fake-function.js";

it("a kept call whose progress report cannot be decoded holds its arguments until it ends (V3)", async () => {
	const held = new HeldValues({ run: (work) => work() }, 10);
	const disconnect = new AbortController();
	const caller = { client: { name: "" }, cancelled: disconnect.signal } as Caller;
	const free = vi.fn(async () => undefined);
	const id = await held.hold(caller, async () => ({ free }) as never);
	let end = (): void => undefined;
	const ended = new Promise<void>((resolve) => {
		end = resolve;
	});
	const fn = fakeFunction([], "[]", () => ({
		progress: { [Symbol.asyncIterator]: () => ({ next: () => Promise.reject(new Error("unknown class")) }) },
		outcome: () => ended,
		keep: () => ({ free: async () => undefined }),
	}));
	await held.keep({ fn, args: [] }, [id], caller);
	disconnect.abort();
	await new Promise<void>(nextTurn);
	expect(free).not.toHaveBeenCalled();
	end();
	await new Promise<void>(nextTurn);
	expect(free).toHaveBeenCalledOnce();
});

it.each([
	["{ [key: string]: unknown }", { day: new Date(0), ratio: Number.NaN, id: 1n, counts: new Map([["a", 1]]) }],
	["Array<string | Date>", [new Date(0), "later"]],
	["Array<string | bigint>", [1n]],
	["Array<number | null>", [Number.NaN, null, Number.NEGATIVE_INFINITY]],
	["Array<number>", [Number.NaN]],
])("a value that has the type %s reaches the function unchanged (V2)", async (type, value) => {
	const held = new HeldValues({ run: (work) => work() }, 10);
	const caller = { client: { name: "" }, cancelled: new AbortController().signal } as Caller;
	const shared = { value: async () => value };
	const ids = [await held.hold(caller, async () => shared as never)];
	const [argument] = await held.read(fakeFunction(["x"], `[${type}]`), { list: [null], length: 6, ids }, caller);
	expect(argument).toBe(shared);
});

it("a value that needs a conversion keeps its NaN (V2)", async () => {
	const held = new HeldValues({ run: (work) => work() }, 10);
	const caller = { client: { name: "" }, cancelled: new AbortController().signal } as Caller;
	const ids = [
		await held.hold(caller, async () => ({ value: async () => ({ note: null, ratio: Number.NaN }) }) as never),
	];
	const fn = fakeFunction(["x"], "[{ note?: string; ratio: number | null }]");
	expect(await held.read(fn, { list: [null], length: 6, ids }, caller)).toStrictEqual([{ ratio: Number.NaN }]);
});

it.each([
	["unknown", Number.NaN],
	["unknown", [Number.POSITIVE_INFINITY]],
	["unknown", { id: 1n }],
	["unknown", new Map([["a", 1]])],
	["string | Date", new Date(0)],
])("a conversion of one member leaves another of the type %s as it is (V2)", async (type, data) => {
	const held = new HeldValues({ run: (work) => work() }, 10);
	const caller = { client: { name: "" }, cancelled: new AbortController().signal } as Caller;
	const ids = [await held.hold(caller, async () => ({ value: async () => ({ data, tags: ["a"] }) }) as never)];
	const fn = fakeFunction(["x"], `[{ data: ${type}; tags: Set<string> }]`);
	expect(await held.read(fn, { list: [null], length: 6, ids }, caller)).toStrictEqual([{ data, tags: new Set("a") }]);
});
