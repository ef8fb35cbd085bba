// Tests that at most one side continues while a network partition changes its shape, with the real membership protocol.
import type { SplitRules } from "@skein/cluster";
import { createSeededRandom } from "@skein/testkit";
import { expect, it } from "vitest";
import { SimulatedNodes } from "../simulated-nodes.js";

const STEP_MS = 50;

/** Partitions 3 to 7 nodes up to four times in a row. Returns the sides that continue at the end, and the nodes that do not rejoin. */
async function shift(rules: SplitRules, seed: number): Promise<{ sides: number; cutOff: string[] }> {
	const random = createSeededRandom(seed);
	const pick = (max: number): number => Math.floor(random.next() * max);
	const names = [..."abcdefg".slice(0, 3 + pick(5))];
	const nodes = new SimulatedNodes({ seed, pings: true, rules });
	const isWhole = (name: string): boolean => nodes.of(name).split.standing === "whole";
	for (const [at, name] of names.entries()) nodes.start(name, names.toSpliced(at, 1));
	await nodes.pass(30_000, STEP_MS);
	let sideOf = new Map<string, number>();
	for (let left = 2 + pick(3); left > 0; left -= 1) {
		const count = 2 + pick(2);
		sideOf = new Map(names.map((name) => [name, pick(count)]));
		nodes.part((from, to) => sideOf.get(from) === sideOf.get(to));
		await nodes.pass(1_000 * (1 + pick(40)), STEP_MS);
	}
	await nodes.pass(80_000, STEP_MS);
	const sides = new Set(names.filter(isWhole).map((name) => sideOf.get(name))).size;
	nodes.part(() => true);
	await nodes.pass(60_000, STEP_MS);
	return { sides, cutOff: names.filter((name) => !isWhole(name)) };
}

it.each(["keep-majority", "keep-oldest"] as const)(
	"with %s, at most one side continues, and all nodes rejoin",
	async (strategy) => {
		for (let seed = 1; seed <= 40; seed += 1) {
			const { sides, cutOff } = await shift({ strategy }, seed);
			expect(sides, `seed ${seed}`).toBeLessThanOrEqual(1);
			expect(cutOff, `seed ${seed}`).toEqual([]);
		}
	},
);
