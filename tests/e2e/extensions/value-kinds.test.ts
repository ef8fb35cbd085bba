// Tests values of kinds that capabilities add, in arguments, results and streams.
import { createRuntime, type Runtime } from "skein";
import { afterAll, beforeAll, expect, it } from "vitest";
import {
	describe as describeAll,
	failWhileReading,
	HeldReference,
	Loan,
	lend,
	lendAll,
	loanReads,
	refer,
	sumAll,
	throwLoan,
} from "../fixtures/value-kinds.js";

let runtime: Runtime;
beforeAll(async () => {
	runtime = await createRuntime({ pool: { threads: 1 } });
});
afterAll(() => runtime.shutdown());

it("a value of a kind arrives as what it was, at any depth", async () => {
	const [a, b] = [new HeldReference("a", 1), new HeldReference("b", 2)];
	expect(await runtime.spawnFn(describeAll, { to: [a, b], at: new Map([["third", b]]) })).toEqual([
		"a 1",
		"b 2",
		"third 2",
	]);
	const { found } = await runtime.spawnFn(refer, "c", 3);
	expect(found).toBeInstanceOf(HeldReference);
	expect([found.node, found.key]).toEqual(["c", 3]);
});

it("what a kind reads is there before the function starts, and in results before the handle settles", async () => {
	const numbers = new Loan([1, 2, 3]) as unknown as number[];
	const more = { by: new Loan(2) } as unknown as { by: number };
	expect(await runtime.spawnFn(sumAll, numbers, more)).toEqual({ sum: 12, reading: 0 });
	expect(await runtime.spawnFn(lend, [4, 5])).toEqual([[4], [5]]);
	const streamed: unknown[] = [];
	for await (const value of runtime.spawnStream(lendAll, 3)) streamed.push(value);
	expect(streamed).toEqual([0, 1, 2]);
});

it("what cannot be read is the error of the call, and the function does not start", async () => {
	const lost = new Loan("lost") as unknown as number[];
	await expect(runtime.spawnFn(sumAll, lost, { by: 1 })).rejects.toThrow("what was lent is lost");
	expect(await runtime.spawnFn(sumAll, [1], { by: 1 })).toEqual({ sum: 1, reading: 0 });
});

it.for(["result", "error"])("a call that is aborted while its %s is read stays cancelled", async (what) => {
	const handle = what === "result" ? runtime.spawnFn(lend, [1]) : runtime.spawnFn(throwLoan, "money");
	loanReads.onStart = () => queueMicrotask(() => handle.abort());
	await expect(handle).rejects.toMatchObject({ code: "SKEIN_TASK_CANCELLED" });
	delete loanReads.onStart;
	// Loans are read in order, so the first one is complete after this one.
	await runtime.spawnFn(lend, [2]);
	expect(await handle.outcome()).toMatchObject({ status: "cancelled" });
});

it("a value of a kind in a thrown error is read, or becomes a note, and fails no later call", async () => {
	await expect(runtime.spawnFn(throwLoan, "money")).rejects.toMatchObject({ message: "overdrawn", loan: "money" });
	await expect(runtime.spawnFn(throwLoan, "lost")).rejects.toMatchObject({ message: "overdrawn", loan: "[test.loan]" });
	expect(await runtime.spawnFn(sumAll, [1], { by: 1 })).toEqual({ sum: 1, reading: 0 });
});

it("one that takes time to read becomes a note in the error of a stream argument", async () => {
	async function* source(): AsyncGenerator<number> {
		yield 1;
		throw Object.assign(new Error("overdrawn"), { loan: new Loan("lost") });
	}
	expect(await runtime.spawnFn(failWhileReading, source())).toBe("[test.loan]");
	// Nothing waits for the dropped read. Loans are read in order, so it has failed before this one is complete.
	const more = { by: new Loan(1) } as unknown as { by: number };
	expect(await runtime.spawnFn(sumAll, [1], more)).toEqual({ sum: 1, reading: 0 });
});
