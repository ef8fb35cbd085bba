import { setImmediate as turn } from "node:timers/promises";
import { expect, it } from "vitest";
import { StoreMonitor } from "../src/state/store-monitor.js";

function stage() {
	const time = { at: 0, now: () => time.at };
	const loads: { resolve(value: undefined): void; reject(error: Error): void }[] = [];
	const load = () => new Promise<undefined>((resolve, reject) => loads.push({ resolve, reject }));
	return { time, loads, monitor: new StoreMonitor(async () => ({ load }), time) };
}

it("a store that the node does not use is not checked", async () => {
	const { monitor, loads } = stage();
	expect(monitor.findProblem()).toBeUndefined();
	await turn();
	expect(loads).toEqual([]);
});

it("a silent store is unreachable until it responds, and gets one check at a time", async () => {
	const { monitor, loads, time } = stage();
	monitor.noteOpening(Promise.resolve());
	expect(monitor.findProblem()).toBeUndefined();
	time.at = 2_999;
	expect(monitor.findProblem()).toBeUndefined();
	time.at = 3_000;
	expect(monitor.findProblem()).toBe("no response within 3 s");
	await turn();
	expect(loads).toHaveLength(1);
	loads[0]!.resolve(undefined);
	await turn();
	expect(monitor.findProblem()).toBeUndefined();
});

it("a store that cannot be opened is unreachable at the first probe", async () => {
	const { monitor } = stage();
	monitor.noteOpening(Promise.reject(new Error("connection refused")));
	await turn();
	expect(monitor.findProblem()).toBe("connection refused");
});
