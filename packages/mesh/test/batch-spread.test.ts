import { ByteWriter, decodeError, defaultCodecLimits, encodeError } from "@skein/codec";
import { SkeinError } from "@skein/kernel";
import { createSeededRandom } from "@skein/testkit";
import { describe, expect, it, vi } from "vitest";
import { createSimulatedMesh } from "./simulated-mesh.js";

const PIECES = Array.from({ length: 200 }, (_, i) => i);
const SUM = PIECES.reduce((sum, piece) => sum + piece, 0);

describe("a job in a mesh", () => {
	it("reaches nodes that its program does not know as neighbours", async () => {
		const mesh = createSimulatedMesh(20, 1);
		expect(await mesh.sum(PIECES, 8)).toBe(SUM);
		expect(mesh.nodes.filter(({ done }) => done > 0).length).toBeGreaterThan(10);
		expect(mesh.nodes.reduce((sum, { done }) => sum + done, 0)).toBe(PIECES.length);
	});

	it("is counted on each node that does a part of it, for people who inspect it", async () => {
		const mesh = createSimulatedMesh(5, 6);
		await mesh.vote(PIECES, 3);
		const views = mesh.nodes.map((node) => node.mesh.view);
		const sum = (key: "done" | "voted" | "level" | "energy"): number => views.reduce((all, one) => all + one[key], 0);
		expect([sum("done"), sum("voted"), sum("level"), sum("energy")]).toEqual([PIECES.length, PIECES.length, 0, 0]);
		const [root] = views;
		expect(root!.given.reduce((all, [, pieces]) => all + pieces, 0)).toBeGreaterThanOrEqual(PIECES.length);
	});

	it("goes to few neighbours of each node, and to no other", async () => {
		const mesh = createSimulatedMesh(20, 2);
		await mesh.sum(PIECES, 8);
		const given = new Map<string, number>();
		for (const { givers } of mesh.nodes) for (const name of givers) given.set(name, (given.get(name) ?? 0) + 1);
		expect(Math.max(...given.values())).toBeLessThanOrEqual(5);
	});

	it("stays with the neighbours of its program when it has energy for one step", async () => {
		const mesh = createSimulatedMesh(20, 3);
		expect(await mesh.sum(PIECES, 1)).toBe(SUM);
		expect(mesh.nodes.filter(({ done }) => done > 0).length).toBeLessThanOrEqual(5);
	});

	it("has its results merged on their way back", async () => {
		const mesh = createSimulatedMesh(20, 3);
		await mesh.sum(PIECES, 8);
		const merged = mesh.nodes.map((node) => node.merged);
		expect(merged.reduce((sum, one) => sum + one, 0)).toBe(PIECES.length - 1);
		expect(merged[0]).toBeLessThan(PIECES.length / 2);
	});

	it("without energy ends with the reason, because its program has no threads", async () => {
		await expect(createSimulatedMesh(5, 5).sum(PIECES, 0)).rejects.toThrow("the job's energy is 0");
	});

	it.each(Array.from({ length: 12 }, (_, seed) => seed))(
		"ends right although half of the nodes die meanwhile (seed %i)",
		async (seed) => {
			const mesh = createSimulatedMesh(12, seed);
			const random = createSeededRandom(seed);
			for (const node of mesh.nodes.slice(1, 7)) mesh.killAt(random.integer(150), node);
			expect(await mesh.sum(PIECES, 8)).toBe(SUM);
			expect(mesh.nodes.filter(({ isDead }) => isDead).length).toBe(6);
		},
	);

	it.each([
		["work", "SKEIN_NODE_DRAINING"],
		["merge", "SKEIN_NODE_DRAINING"],
		["work", "SKEIN_NODE_OVERLOADED"],
	] as const)("ends right although a node refuses its own %s with %s", async (step, code) => {
		const mesh = createSimulatedMesh(5, 4);
		const refuse = () => Object.assign(Promise.reject(new SkeinError(code, "refused")), { abort() {} });
		const calls = vi.spyOn(mesh.nodes[1]!.place, step).mockImplementation(refuse);
		expect(await mesh.sum(PIECES, 8)).toBe(SUM);
		expect(calls).toHaveBeenCalled();
	});

	it("ends right although a draining node of 0.3 reports its refusal as a failure of the job", async () => {
		const mesh = createSimulatedMesh(5, 4);
		const cause = new SkeinError("SKEIN_NODE_DRAINING", "refused");
		const failure = new SkeinError("SKEIN_MESH_FAILED", "piece 1 of the job failed: refused", { cause });
		const writer = new ByteWriter(512);
		encodeError(writer, failure, defaultCodecLimits);
		const gives = vi.spyOn(mesh.nodes[0]!.place, "give").mockImplementationOnce(() => {
			throw decodeError(writer.bytes, 0, writer.position);
		});
		expect(await mesh.sum(PIECES, 8)).toBe(SUM);
		expect(gives).toHaveBeenCalled();
	});

	it("is not held up by a death for more than a moment", async () => {
		const undisturbed = createSimulatedMesh(5, 4);
		await undisturbed.sum(PIECES, 8);
		const disturbed = createSimulatedMesh(5, 4);
		disturbed.killAt(20, disturbed.nodes[1]!);
		await disturbed.sum(PIECES, 8);
		// Three nodes do the work of four.
		expect(disturbed.now()).toBeLessThan((undisturbed.now() * 4) / 3 + 1_000);
	});
});

describe("votes on the pieces of a job", () => {
	it("outvote a node with wrong results, and name it", async () => {
		const mesh = createSimulatedMesh(8, 5);
		mesh.nodes[3]!.isWrong = true;
		const { result, votes } = await mesh.vote(PIECES, 3);
		expect(result).toBe(SUM);
		expect(votes).toEqual({ fewest: 3, outvoted: new Map([["node-3", mesh.nodes[3]!.done]]) });
		expect(mesh.nodes.reduce((sum, { done }) => sum + done, 0)).toBe(3 * PIECES.length);
	});

	it("come from all nodes if there are fewer than replicas", async () => {
		const { result, votes } = await createSimulatedMesh(3, 6).vote(PIECES, 3);
		expect({ result, votes }).toEqual({ result: SUM, votes: { fewest: 2, outvoted: new Map() } });
	});

	it("cost energy, as each step does", async () => {
		const { result, votes } = await createSimulatedMesh(8, 6).vote(PIECES, 3, 2);
		expect({ result, votes }).toEqual({ result: SUM, votes: { fewest: 2, outvoted: new Map() } });
	});

	it("end the job if no result has a majority", async () => {
		const mesh = createSimulatedMesh(3, 7);
		mesh.nodes[1]!.isWrong = true;
		await expect(mesh.vote(PIECES, 3)).rejects.toThrow(
			/piece \d+ of the job failed: no result has a majority among node-/,
		);
	});

	it("come from other nodes when some die meanwhile", async () => {
		const mesh = createSimulatedMesh(8, 8);
		mesh.nodes[3]!.isWrong = true;
		for (const node of mesh.nodes.slice(5)) mesh.killAt(100, node);
		const { result, votes } = await mesh.vote(PIECES, 3);
		expect({ result, fewest: votes?.fewest }).toEqual({ result: SUM, fewest: 3 });
		expect([...votes!.outvoted.keys()]).toEqual(["node-3"]);
	});
});
