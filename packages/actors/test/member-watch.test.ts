// Tests what happens to the keyed actors of a node that is cut off.
import type { Runtime } from "@skein/runtime";
import { createVirtualClock } from "@skein/testkit";
import { expect, it } from "vitest";
import { MemberWatch, type MemberWatchOptions } from "../src/identity/member-watch.js";

it("kills the activations that have not stopped in time, and not their successors", async () => {
	const clock = createVirtualClock();
	const killed: string[] = [];
	const activations = new Map(["slow", "quick"].map((id) => [id, {}]));
	const runtime = { events: () => [{ kind: "left" }] };
	await new Promise((onChange) => {
		const home = { clock, stop: () => undefined, kill: (id: string) => killed.push(id) };
		const options = { home, activations, onChange, nodes: { members: () => [] }, partition: { isCutOff: true } };
		new MemberWatch(runtime as unknown as Runtime, options as unknown as MemberWatchOptions);
	});
	activations.set("quick", {});
	clock.advance(1_000);
	expect(killed).toEqual(["slow"]);
});

it("asks for one check in 5 s when a node has joined in place of one that may still be running", async () => {
	const clock = createVirtualClock();
	const durations: number[] = [];
	const members = ["a"];
	async function* events() {
		members.push("c");
		yield { kind: "joined" };
		await new Promise(() => undefined);
	}
	await new Promise((onChange) => {
		const revalidate = (duration: number) => durations.push(duration);
		const options = {
			home: { clock },
			revalidate,
			onChange,
			nodes: { members: () => members },
			partition: { mayBeSplit: true },
		};
		new MemberWatch({ events } as unknown as Runtime, options as unknown as MemberWatchOptions);
	});
	durations.length = 0;
	clock.advance(15_000);
	expect(durations).toEqual([0, 0, 0]);
});
