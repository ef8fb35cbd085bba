import { SkeinError } from "@skein/kernel";
import { expect, it } from "vitest";
import { vote } from "../src/vote.js";

/** Nodes a, b, c and so on, each with its result. An error is thrown. */
const voteOf = (replicas: number, ...outcomes: unknown[]) => {
	const nodes = [..."abcde"].slice(0, outcomes.length);
	return vote(replicas, nodes, async (node) => {
		const outcome = outcomes[nodes.indexOf(node)];
		if (outcome instanceof Error) throw outcome;
		return outcome;
	});
};
const lost = new SkeinError("SKEIN_TASK_LOST", "the node is gone");

it("an error is outvoted by results, and results by errors", async () => {
	const { result, votes } = await voteOf(3, new Error("broken"), { n: 1 }, { n: 1 });
	expect({ result, votes }).toEqual({ result: { n: 1 }, votes: { fewest: 3, outvoted: new Map([["a", 1]]) } });
	await expect(voteOf(3, 1, new Error("no such file"), new Error("no such file"))).rejects.toThrow("no such file");
});

it("another node votes for one that is lost", async () => {
	const { result, votes } = await voteOf(3, lost, 1, 2, 1, 3);
	expect({ result, votes }).toEqual({ result: 1, votes: { fewest: 3, outvoted: new Map([["c", 1]]) } });
	await expect(voteOf(3, lost, lost)).rejects.toBe(lost);
});

it("half of the votes are not a majority", async () => {
	await expect(voteOf(2, 1, 2)).rejects.toThrow("no result has a majority among a, b");
});
