/**
 * Tests how long a job takes in meshes of different sizes, and while half of the nodes die. `SKEIN_TEST_MESH_SEEDS=1000 npx
 * vitest run packages/mesh/test/job-duration.test.ts` tries so many seeds and prints the times. `SKEIN_TEST_MESH_FIRST` is the first
 * of them, and `SKEIN_TEST_MESH_NODES` the number of nodes.
 */
import { createSeededRandom } from "@skein/testkit";
import { expect, it } from "vitest";
import { createSimulatedMesh } from "./simulated-mesh.js";

const SEEDS = Number(process.env.SKEIN_TEST_MESH_SEEDS ?? 2);
const FIRST = Number(process.env.SKEIN_TEST_MESH_FIRST ?? 0);
const NODES = Number(process.env.SKEIN_TEST_MESH_NODES ?? 20);
/** A piece takes half a second, and each node does two at the same time. So a node does 120 pieces in 30 s. */
const [PIECE, PIECES_PER_NODE, IDEAL] = [500, 120, 30];

/** Returns the seconds. The given number of nodes die, at moments spread over the whole job, which is as large as for `shares` nodes. */
async function run(nodes: number, seed: number, dying: number, shares = nodes): Promise<number> {
	const pieces = Array.from({ length: shares * PIECES_PER_NODE }, (_, piece) => piece);
	const mesh = createSimulatedMesh(nodes + 1, seed, PIECE, 1);
	const random = createSeededRandom(seed);
	for (const node of mesh.nodes.slice(1, 1 + dying)) mesh.killAt(random.integer(pieces.length), node);
	expect(await mesh.sum(pieces, 8)).toBe(pieces.reduce((sum, piece) => sum + piece, 0));
	return mesh.now() / 1_000;
}

it.each([5, 100])("%i nodes with the same configuration seldom wait for work", async (nodes) => {
	expect(await run(nodes, 0, 0)).toBeLessThan(IDEAL / 0.8);
});

it("when half of the nodes die, the job takes at most 10 % longer than the others need alone", {
	timeout: 3_600_000,
}, async ({ annotate }) => {
	const undisturbed = await run(NODES, 0, 0);
	expect(undisturbed).toBeLessThan(IDEAL / 0.8);
	const alone = await run(NODES / 2, 0, 0, NODES);
	const times: number[] = [];
	for (let seed = FIRST; seed < FIRST + SEEDS; seed += 1) times.push(await run(NODES, seed, NODES / 2));
	times.sort((a, b) => a - b);
	const [half, most] = [times[times.length >> 1]!, times.at(-1)!];
	const [a, b, c, d] = [undisturbed, alone, half, most].map((time) => time.toFixed(1));
	const summary = `${NODES} nodes: ${a} s; half of them alone: ${b} s; half dying: ${c} s, at most ${d} s`;
	await annotate(summary);
	if (process.env.SKEIN_TEST_MESH_SEEDS !== undefined) console.log(summary);
	expect(most / undisturbed).toBeLessThan(2.2);
	expect(most).toBeLessThan(1.1 * alone);
});
