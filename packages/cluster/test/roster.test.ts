import type { MemberUpdate } from "@skein/kernel";
import { describe, expect, it } from "vitest";
import { Roster } from "../src/roster.js";

const update = (instance: string, over: Partial<MemberUpdate> = {}): MemberUpdate => ({
	...{ instance, name: instance, address: `memory://${instance}`, status: "alive", incarnation: 1 },
	...over,
});

function start(): { readonly roster: Roster; readonly heard: string[] } {
	const heard: string[] = [];
	const roster = new Roster("a", ({ instance, status, incarnation }) =>
		heard.push(`${instance} ${status} ${incarnation}`),
	);
	roster.announce({ name: "a", address: "memory://a" });
	return { roster, heard };
}

describe("a node", () => {
	it("that others suspect or declare dead refutes that with a higher incarnation (R1)", () => {
		const { roster, heard } = start();
		roster.learn(update("a", { status: "suspect", incarnation: 1, from: "b" }), 0);
		roster.learn(update("a", { status: "dead", incarnation: 7 }), 0);
		roster.learn(update("a", { status: "dead", incarnation: 3 }), 0);
		expect(heard).toEqual(["a alive 1", "a alive 2", "a alive 8"]);
		roster.learn(update("a", { status: "dead", incarnation: 2 ** 32 - 1 }), 0);
		expect(roster.self?.incarnation).toBe(2 ** 32 - 1);
	});

	it("that says that it lives, and is suspected here, is notified of that", () => {
		const { roster } = start();
		roster.learn(update("b"), 0);
		roster.suspect("b", 0);
		expect(roster.learn(update("b"), 1)).toMatchObject({ instance: "b", status: "suspect", from: "a" });
		roster.advance(roster.nextAt);
		expect([roster.size, roster.find("b")]).toEqual([0, undefined]);
		expect(roster.learn(update("b"), 60_001)).toMatchObject({ instance: "b", status: "suspect", from: "a" });
		expect(roster.learn(update("b", { incarnation: 2 }), 60_002)).toBeUndefined();
		expect(roster.size).toBe(1);
	});

	it("is declared dead sooner if more nodes suspect it (R2)", () => {
		const end = (confirmations: number): number => {
			const { roster } = start();
			for (const one of ["b", "c", "d", "e", "f"]) roster.learn(update(one), 0);
			for (const from of ["c", "d", "e"].slice(0, confirmations)) {
				roster.learn(update("b", { status: "suspect", from }), 0);
			}
			return roster.nextAt;
		};
		expect(end(1)).toBeGreaterThan(end(2));
		expect(end(2)).toBeGreaterThan(end(3));
		expect(end(3)).toBe(2_000);
	});

	it("that was stalled first waits for a refutation, but only once for each suspicion (R4)", () => {
		const { roster } = start();
		roster.learn(update("b"), 0);
		roster.suspect("b", 0);
		const woken = roster.nextAt + 30_000;
		roster.advance(woken);
		expect([roster.size, roster.nextAt]).toEqual([1, woken + 2_000]);
		roster.advance(woken + 30_000);
		expect(roster.size).toBe(0);
	});

	it("that others suspect gives the others more time, until this is a while ago (R4)", () => {
		const { roster } = start();
		const timeAt = (now: number, instance: string): number => {
			roster.learn(update(instance), now);
			roster.suspect(instance, now);
			const time = roster.nextAt - now;
			roster.learn(update(instance, { incarnation: 2 }), now);
			return time;
		};
		expect(timeAt(0, "b")).toBe(2_000);
		roster.learn(update("a", { status: "suspect", from: "c" }), 0);
		expect(timeAt(1, "c")).toBe(4_000);
		for (const incarnation of [2, 3, 4, 5]) roster.learn(update("a", { status: "suspect", incarnation }), 1);
		expect(timeAt(2, "d")).toBeGreaterThan(4_000);
		expect(timeAt(30_001, "e")).toBe(timeAt(100_000, "f"));
	});

	it("that left does not come back, and is forgotten in the end", () => {
		const { roster } = start();
		roster.learn(update("b", { status: "left" }), 0);
		expect(roster.learn(update("b", { incarnation: 5 }), 1)).toMatchObject({ status: "left" });
		expect(roster.size).toBe(0);
		roster.advance(600_000);
		roster.learn(update("b", { incarnation: 5 }), 600_001);
		expect(roster.size).toBe(1);
	});
});

it("two nodes that receive the same updates in another order know the same (R3)", () => {
	const updates = [
		update("b"),
		update("b", { status: "suspect", from: "c" }),
		update("b", { incarnation: 2 }),
		update("b", { status: "dead", incarnation: 2 }),
		update("b", { incarnation: 3 }),
	];
	const known = (order: readonly MemberUpdate[]): unknown => {
		const { roster } = start();
		for (const one of order) roster.learn(one, 0);
		return roster.find("b");
	};
	expect(known(updates)).toMatchObject({ status: "alive", incarnation: 3 });
	expect(known(updates.toReversed())).toEqual(known(updates));
});
