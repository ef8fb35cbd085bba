import { expect, it } from "vitest";
import type { ChaosEvent, Kind } from "./chaos-log.js";
import { checkPromises } from "./check-promises.js";

const made = (kind: Kind, timeout = 0): ChaosEvent => ({ event: "made", id: "x-1", kind, timeout, at: 0 });
const began = (attempt = 0): ChaosEvent => ({ event: "began", id: "x-1", node: "a", attempt });
const settled = (status: string, detail = "", more = {}): ChaosEvent => ({
	event: "settled",
	id: "x-1",
	status,
	detail,
	after: 10,
	...more,
});
const value = (value: number): ChaosEvent => ({ event: "value", id: "x-1", value });

it.each<[string, ChaosEvent[]]>([
	["at most once", [made("quick"), began(), began(), settled("ok", "x-1")]],
	["retries", [made("careful"), began(1), began(1), settled("ok", "x-1")]],
	["`ok`", [made("quick"), began(), settled("ok", "x-2")]],
	["`ok`", [made("numbers"), began(), value(0), settled("ok")]],
	["`threw`", [made("quick"), began(), settled("threw", "TypeError: x")]],
	["`cancelled`", [made("quick"), settled("cancelled")]],
	["a deadline is never early", [made("quick", 20), settled("cancelled")]],
	["`mayHaveRun`", [made("quick"), began(), settled("lost", "", { mayHaveRun: false })]],
	["values of a stream", [made("numbers"), began(), value(0), value(2), settled("lost", "", { mayHaveRun: true })]],
	["a handle settles exactly once", [made("quick"), began()]],
	["x has heard of all", [{ event: "finished", caller: "x", pending: 1 }]],
])("a breach of %s is found", (promise, events) => {
	const breaches = checkPromises(events, ["x-"]);
	expect(breaches).toHaveLength(1);
	expect(breaches[0]!.startsWith(promise)).toBe(true);
});

it("a call that was lost with its node, or with its caller, breaks nothing", () => {
	expect(checkPromises([made("quick"), began(), settled("lost", "", { mayHaveRun: true })], ["x-"])).toEqual([]);
	expect(checkPromises([made("quick"), began()], ["y-"])).toEqual([]);
});
