// Tests to which nodes a node gives work.
import type { NodeView } from "@skein/kernel";
import { createSeededRandom, createVirtualClock } from "@skein/testkit";
import { expect, it } from "vitest";
import { Neighbours } from "../src/neighbours.js";

const REVIEW = 10_000;

/** The first node, and others that respond after as many milliseconds as their number says. */
const nodes = (count: number): NodeView[] =>
	Array.from({ length: count }, (_, at) => ({
		...{ name: String(at), labels: {}, taints: [], capacity: {}, free: {}, running: 0 },
		...{ threads: 1, draining: false },
	}));

it("finds the nearest nodes, and keeps two slots for others", () => {
	const clock = createVirtualClock();
	const all = nodes(40);
	const neighbours = new Neighbours(createSeededRandom(1), clock, () => all);
	const seen = new Set<string>();
	for (let review = 0; review < 100; review += 1) {
		const chosen = [...neighbours.names];
		expect(new Set(chosen).size).toBe(5);
		expect(neighbours.names).toEqual(chosen);
		for (const name of chosen) {
			seen.add(name);
			neighbours.note(name, Number(name) + 5);
			neighbours.note(name, Number(name));
		}
		clock.advance(REVIEW);
	}
	expect(neighbours.names.slice(0, 3)).toEqual(["1", "2", "3"]);
	expect(seen.size).toBeGreaterThan(30);
});

it("soon finds nodes that join after it has chosen", () => {
	const clock = createVirtualClock();
	const all = nodes(30);
	let known = all.slice(0, 6);
	const neighbours = Array.from(
		{ length: 30 },
		(_, seed) => new Neighbours(createSeededRandom(seed), clock, () => known),
	);
	const found = (): Set<string> => new Set(neighbours.flatMap(({ names }) => names));
	expect(found().size).toBe(5);
	known = all;
	clock.advance(1_000);
	expect(found().size).toBeGreaterThan(20);
});

it("replaces one that does not respond at once, and others when they have left the cluster", () => {
	const clock = createVirtualClock();
	let all = nodes(10);
	const neighbours = new Neighbours(createSeededRandom(2), clock, () => all);
	const [first, ...others] = neighbours.names;
	neighbours.lose(first!);
	expect(neighbours.names).toHaveLength(5);
	expect(neighbours.names).toEqual(expect.arrayContaining(others));
	expect(neighbours.names).not.toContain(first);
	all = all.slice(0, 3);
	clock.advance(500);
	expect(neighbours.names).toHaveLength(2);
});

it("knows 30 others, and scans the whole cluster only at a choice, or when one of them is missing", () => {
	const clock = createVirtualClock();
	let checks = 0;
	const all = nodes(500);
	const neighbours = new Neighbours(createSeededRandom(3), clock, () => {
		checks += 1;
		return all;
	});
	for (let time = 0; time < 1_000; time += 10) {
		expect(neighbours.names).toHaveLength(5);
		clock.advance(10);
	}
	expect(checks).toBe(1);
	const [first] = neighbours.names;
	expect(checks).toBe(2);
	neighbours.lose(first!);
	expect(neighbours.names).toHaveLength(5);
	expect(checks).toBe(2);
	clock.advance(500);
	expect(neighbours.names).toHaveLength(5);
	expect(checks).toBe(3);
});

it("when half of 500 nodes die at once, those that are left still reach each other", () => {
	const clock = createVirtualClock();
	const random = createSeededRandom(4);
	// Nobody has notified them yet who has died.
	const all = nodes(500);
	const isDead = (name: string): boolean => Number(name) % 2 === 1;
	const left = new Map(
		all
			.filter(({ name }) => !isDead(name))
			.map((here) => [here.name, new Neighbours(random, clock, () => [here, ...all.filter((one) => one !== here)])]),
	);
	for (const { names } of left.values()) expect(names).toHaveLength(5);
	for (let round = 0; round < 20; round += 1) {
		for (const neighbours of left.values())
			for (const name of neighbours.names) if (isDead(name)) neighbours.lose(name);
	}
	const reached = new Set(["0"]);
	for (const name of reached) for (const next of left.get(name)?.names ?? []) reached.add(next);
	expect(reached).toEqual(new Set(left.keys()));
});
