import { SkeinError } from "@skein/kernel";
import { createVirtualClock } from "@skein/testkit";
import { expect, it } from "vitest";
import type { HttpResponse } from "../src/http/problems.js";
import { ResponseCache, respondOnce } from "../src/http/response-cache.js";

const KIBI = 1_024;

function open(answerMemory: number) {
	const clock = createVirtualClock();
	const cache = new ResponseCache({ keepAnswers: 1_000, answerMemory }, clock);
	let runs = 0;
	/** Sends a request with a key. The response body says which run produced it. */
	const ask = (key: string, { input = "", length = 1, hasStarted = true } = {}): Promise<string> => {
		const run = async () => {
			runs += 1;
			const response: HttpResponse = { status: 200, headers: {}, body: String(runs).padEnd(length) };
			return { response, hasStarted };
		};
		return cache.getOrRun({ key, input, run }).then(({ body }) => String(body).trim());
	};
	return { clock, ask };
}

it("a key has one response, while its call runs and until its time is over", async () => {
	const { clock, ask } = open(100 * KIBI);
	expect(await Promise.all([ask("a"), ask("a"), ask("b")])).toEqual(["1", "1", "2"]);
	clock.advance(999);
	expect(await ask("a")).toBe("1");
	clock.advance(1);
	expect(await ask("a")).toBe("3");
});

it("a key that comes with other input is refused, even while its call runs", async () => {
	const { ask } = open(100 * KIBI);
	const first = ask("a", { input: "x" });
	const refusal = { code: "SKEIN_GATEWAY_KEY", retryable: false };
	expect(() => ask("a", { input: "y" })).toThrow(expect.objectContaining(refusal));
	await first;
	expect(() => ask("a", { input: "y" })).toThrow(expect.objectContaining(refusal));
	expect(await ask("a", { input: "x" })).toBe("1");
});

it("a key is free again if its function did not begin", async () => {
	const { ask } = open(100 * KIBI);
	expect(await ask("a", { hasStarted: false })).toBe("1");
	expect(await ask("a", { input: "other" })).toBe("2");
});

it("new keys are refused while the memory is used up, and those that are known are served", async () => {
	const { clock, ask } = open(4 * KIBI);
	await ask("a", { length: 2 * KIBI });
	const running = ask("b");
	const refusal = { code: "SKEIN_OVERLOADED", retryable: true };
	expect(() => ask("c")).toThrow(expect.objectContaining(refusal));
	expect(await Promise.all([ask("a"), running])).toEqual(["1", "2"]);
	clock.advance(1_000);
	// Each takes 1 KiB in addition to its body.
	expect(await Promise.all(["c", "d", "e"].map((key) => ask(key)))).toEqual(["3", "4", "5"]);
	expect(() => ask("f")).toThrow(expect.objectContaining(refusal));
});

it.each([
	["node-1", false, undefined],
	[undefined, true, "1"],
])("an error is retryable only if its key is released (node: %s)", async (node, retryable, after) => {
	const client = { name: "", responses: new ResponseCache({ keepAnswers: 1_000, answerMemory: 100 * KIBI }) };
	const error = new SkeinError("SKEIN_TRANSPORT_UNREACHABLE", "the store is down");
	const call = () =>
		Object.assign(Promise.reject(error), { node, outcome: async () => ({ status: "threw" }) }) as never;
	const request = { id: "f", client, key: "k", type: "", body: "", call };
	const { status, headers, body } = await respondOnce(request, () => expect.unreachable());
	expect([status, headers["retry-after"], JSON.parse(body as string).retryable]).toEqual([503, after, retryable]);
});
