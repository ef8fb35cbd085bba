import type { NodeView } from "@skein/kernel";
import { expect, it } from "vitest";
import { DetachedNodes } from "../src/detached-nodes.js";

const node = (name: string, more: Partial<NodeView> = {}) =>
	({
		name,
		instance: name,
		address: `memory://${name}`,
		labels: {},
		taints: [] as NodeView["taints"],
		threads: 1,
		...more,
	}) as NodeView;
const restarted = node("b", { instance: "b2" });

it.each([
	["has ended", "left", node("b"), 0],
	["responds again", "changed", node("b"), 0],
	["has restarted", "joined", restarted, 0],
	["is followed by another", "joined", node("c"), 1],
] as const)("counts a silent node that then %s", (_, kind, next, count) => {
	const detached = new DetachedNodes(() => [node("a")]);
	expect(detached.onEvent("suspected", node("b", { silent: true }))).toBe(1);
	expect(detached.onEvent(kind, next)).toBe(count);
});

it("does not count a lost node if a strategy decides, or if it has restarted already", () => {
	for (const nodes of [[node("a", { standing: "unsure" })], [node("a"), restarted]])
		expect(new DetachedNodes(() => nodes).onEvent("lost", node("b"))).toBe(0);
});
