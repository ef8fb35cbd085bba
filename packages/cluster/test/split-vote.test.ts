// Tests the decision of one node in moments that a simulated network rarely produces.
import { SplitWatch } from "@skein/cluster";
import { CUT_OFF, type Labels, type NodeView, SIDE } from "@skein/kernel";
import { createVirtualClock } from "@skein/testkit";
import { expect, it } from "vitest";

const IDLE = { taints: [], capacity: {}, threads: 1, free: {}, running: 0, draining: false };
const WINS = { [CUT_OFF]: "decided", [SIDE]: "wins" };

const nodeOf = (name: string, labels: Labels = {}): NodeView => ({
	...IDLE,
	name,
	instance: name,
	address: `memory://${name}`,
	labels,
});

/** Starts node c, which has been with the `others` for a minute. */
function start(others: string) {
	const clock = createVirtualClock();
	const changes: string[] = [];
	const watch = new SplitWatch({
		rules: { strategy: "keep-majority" },
		self: nodeOf("c"),
		detectionMs: 10_000,
		clock,
		onChange: (standing, labels) => void changes.push(`${standing} ${labels[SIDE] ?? "without a vote"}`),
	});
	/** Reports an event for each of the nodes, and then lets the seconds pass. Returns the last change. */
	const see = (
		kind: "joined" | "lost" | "left",
		names: string,
		seconds: number,
		labels?: Labels,
	): string | undefined => {
		for (const name of names) watch.onEvent(kind, nodeOf(name, labels));
		clock.advance(seconds * 1_000);
		return changes.at(-1);
	};
	see("joined", others, 60);
	return { see, changes, watch, clock };
}

it("a node publishes no vote while no node is cut off", () => {
	const { see, changes } = start("abde");
	see("lost", "de", 60);
	expect(changes).toEqual(["unsure without a vote", "whole without a vote"]);
});

it("nodes that are still cut off do not make a majority, even if the loss is noticed late", () => {
	const { see } = start("ab");
	see("joined", "de", 12, WINS);
	expect(see("lost", "ab", 60)).toBe("cut-off vetoes");
});

it("outvoted nodes that come back do not make a majority against the side that has outvoted them", () => {
	const { see } = start("abde");
	see("lost", "de", 13);
	expect(see("joined", "de", 9, WINS)).toBe("whole without a vote");
	expect(see("lost", "ab", 60)).toBe("cut-off vetoes");
});

it("they do once they have stayed for two waiting periods", () => {
	const { see } = start("abde");
	see("lost", "de", 13);
	see("joined", "de", 28);
	expect(see("lost", "ab", 21)).toBe("whole without a vote");
});

it("a node that has voted for a side does not vote for another without it", () => {
	const { see } = start("abde");
	expect(see("lost", "abde", 60)).toBe("cut-off loses");
	expect(see("joined", "ab", 15, WINS)).toBe("cut-off wins");
	see("joined", "de", 9, WINS);
	expect(see("lost", "ab", 60)).toBe("cut-off vetoes");
});

it.each([
	["wins", "whole without a vote"],
	["loses", "cut-off wins"],
])("a side that depends on a node that says %j ends as %j (P5)", (vote, end) => {
	const { see } = start("abde");
	see("lost", "abe", 5);
	expect(see("joined", "e", 21, { [SIDE]: vote })).toBe(end);
});

it("a node does not return with one that notices its own losses a little late (P2)", () => {
	const { see } = start("abde");
	see("lost", "abde", 60);
	// It hears from e that the others are alive.
	see("joined", "abde", 12);
	expect(see("lost", "abd", 1)).toBe("cut-off loses");
});

it("a node that follows does not make a majority", () => {
	const { see } = start("abde");
	see("lost", "abde", 60);
	see("joined", "a", 1, WINS);
	expect(see("joined", "b", 60, { [CUT_OFF]: "follows" })).toBe("cut-off loses");
});

it("a node that misses nobody returns although another has not seen who left", () => {
	const { see } = start("abde");
	see("lost", "bde", 60);
	see("left", "a", 1);
	expect(see("joined", "bde", 16, { [CUT_OFF]: "decided", [SIDE]: "loses" })).toBe("whole without a vote");
});

it("a node that has started again is not missed, however long it stays suspected", () => {
	const { see, watch, clock } = start("abd");
	watch.onEvent("joined", { ...nodeOf("a"), instance: "a2" });
	clock.advance(9_000);
	watch.onEvent("suspected", { ...nodeOf("a"), silent: true });
	clock.advance(12_000);
	expect(see("lost", "a", 9)).toBe("whole without a vote");
});

it("nodes that are cut off wait for one that does not vote, as a node of 0.3", () => {
	const { see } = start("abde");
	see("lost", "abde", 60);
	see("joined", "ab", 1, WINS);
	expect(see("joined", "d", 60, { [CUT_OFF]: "decided" })).toBe("cut-off wins");
	expect(see("joined", "e", 16, { [CUT_OFF]: "decided" })).toBe("whole without a vote");
});
