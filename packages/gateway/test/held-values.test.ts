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
