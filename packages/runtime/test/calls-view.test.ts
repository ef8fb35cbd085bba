// What schedulers see of many nodes, and what inspecting them costs.
import type { ClusterView } from "@skein/kernel";
import { createScheduler } from "@skein/scheduler";
import { describe, expect, it } from "vitest";
import { CallsView, type ChangingNode } from "../src/engine/calls-view.js";

/** A node that counts how often it is read. */
class CountedNode implements ChangingNode {
	readonly labels = {};
	readonly taints = [];
	readonly capacity = { cpu: 4 };
	readonly free = { cpu: 4 };
	readonly threads = 4;
	readonly draining = false;
	readonly avoids = false;
	version = 0;
	load = 0;
	reads = 0;
	constructor(readonly name: string) {}
	get running(): number {
		this.reads += 1;
		return this.load;
	}
	groups(): undefined {}
}

const self: ChangingNode = {
	...{ name: "here", labels: {}, taints: [], capacity: {}, free: {}, threads: 0, running: 0, draining: false },
	...{ avoids: false, groups: () => undefined },
};

function many(count: number) {
	const nodes = Array.from({ length: count }, (_, number) => new CountedNode(`node-${number}`));
	const changed = new Set<ChangingNode>();
	let plain: ClusterView = { nodes: [] };
	const view = new CallsView({
		...{ self, plain: () => plain, others: () => nodes, changed: () => changed, includesCalls: false },
	});
	return {
		nodes,
		view,
		change(node: CountedNode, load: number) {
			node.load = load;
			node.version += 1;
			changed.add(node);
		},
		renew() {
			plain = { nodes: [] };
		},
	};
}

describe("with a thousand nodes, a view", () => {
	it("reads only the node that changed, and the scheduler goes by it", () => {
		const { nodes, view, change } = many(1_000);
		const scheduler = createScheduler({ seed: 1 });
		const request = Object.freeze({});
		for (const node of nodes) change(node, 3);
		change(nodes[7]!, 0);
		const place = (): string => {
			const placement = scheduler.place(request, view.view);
			return placement.ok ? placement.node : placement.code;
		};
		expect([place(), place()]).toEqual(["node-7", "node-7"]);
		for (const node of nodes) node.reads = 0;
		change(nodes[7]!, 4);
		change(nodes[9]!, 1);
		expect(place()).toBe("node-9");
		expect(nodes.filter(({ reads }) => reads > 0)).toEqual([nodes[7], nodes[9]]);
	});

	it("has the nodes that joined, and not those that left", () => {
		const { nodes, view, renew } = many(30);
		expect(view.view.nodes).toHaveLength(31);
		nodes.splice(3, 1);
		nodes.push(new CountedNode("late"), new CountedNode("later"));
		renew();
		const names = view.view.nodes.map(({ name }) => name);
		expect(names).toHaveLength(32);
		expect(names).toContain("later");
		expect(names).not.toContain("node-3");
	});
});
