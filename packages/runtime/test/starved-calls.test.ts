import { createVirtualClock } from "@skein/testkit";
import { expect, it } from "vitest";
import type { Holder, RelayCall } from "../src/call/relay-call.js";
import { StarvedCalls } from "../src/engine/starved-calls.js";

const holder = (id: string, amounts: Record<string, number>, above?: Holder): Holder => ({
	function: id,
	amounts,
	above,
});

function setUp() {
	const clock = createVirtualClock();
	const warnings: string[] = [];
	const starved = new StarvedCalls(clock, (message) => warnings.push(message));
	const call = (id: string, amounts: Record<string, number>, maker: Holder): { isUnplaced: boolean } => {
		const made = { entry: { id }, plan: { amounts }, maker, isUnplaced: true };
		starved.watch(made as unknown as RelayCall);
		return made;
	};
	return { clock, warnings, call };
}

it("a call that waits for what the task above it holds is reported after three seconds, once for each pair of functions", () => {
	const { clock, warnings, call } = setUp();
	const parent = holder("app/render", { slots: 1 }, holder("app/film", { gpu: 1 }));
	call("app/frame", { slots: 2 }, parent);
	clock.advance(2_900);
	expect(warnings).toEqual([]);
	call("app/frame", { slots: 2 }, parent);
	call("app/encode", { gpu: 1 }, parent);
	clock.advance(100);
	expect(warnings).toEqual([
		expect.stringMatching(/^app\/frame is waiting for slots, but its ancestor task app\/render holds slots: /),
	]);
	clock.advance(10_000);
	expect(warnings.slice(1)).toEqual([
		expect.stringMatching(/^app\/encode is waiting for gpu, but its ancestor task app\/film /),
	]);
});

it("there is no warning for a call that began in time, nor for one that needs something else", () => {
	const { clock, warnings, call } = setUp();
	const parent = holder("app/render", { slots: 1 });
	call("app/frame", { slots: 1 }, parent).isUnplaced = false;
	call("app/encode", { gpu: 1 }, parent);
	clock.advance(60_000);
	expect(warnings).toEqual([]);
});
