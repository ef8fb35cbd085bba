// Tests how much work a node gives to which neighbour.
import { createVirtualClock } from "@skein/testkit";
import { expect, it } from "vitest";
import { MeshNode, type WaitingBatch, WorkFlow } from "../src/mesh-node.js";

/** A node with two batches, and neighbours with so many pieces. */
function createFlow(pieces: readonly number[], levels: Readonly<Record<string, number>>) {
	const clock = createVirtualClock();
	const asked: string[] = [];
	const given: Record<string, number> = {};
	const flow = new WorkFlow(clock, {
		neighbours: () => Object.keys(levels),
		requestLevel(name, tell) {
			asked.push(name);
			tell(levels[name]);
		},
	});
	const node = new MeshNode(2, () => flow.start(node));
	const batches = pieces.map((count) => {
		let left = count;
		const batch: WaitingBatch = {
			fitFor: () => left,
			wake: () => undefined,
			give(name, number) {
				left -= number;
				node.add(-number, 1);
				given[name] = (given[name] ?? 0) + number;
				node.setWaiting(batch, left > 0);
			},
		};
		node.add(count, 1);
		node.setWaiting(batch, true);
		return batch;
	});
	return { clock, node, batches, asked, given };
}

it("gives work to neighbours with less, and nothing to those with as much", () => {
	const { clock, node, given } = createFlow([20, 20], { empty: 0, half: 15, full: 40, fuller: 90 });
	clock.advance(50);
	expect(given).toEqual({ empty: 8, half: 3 });
	expect(node.level).toBe(29);
});

it("asks each neighbour once for all batches, and less often while no work moves", () => {
	const { clock, asked, given } = createFlow([5, 5, 5], { one: 50, other: 60 });
	clock.advance(50);
	expect(asked).toEqual(["one", "other"]);
	clock.advance(10_000);
	expect(asked.length).toBeLessThan(60);
	expect(given).toEqual({});
});

it("asks often again when a new job begins", () => {
	const { clock, node, batches, asked } = createFlow([5], { one: 50 });
	const [batch] = batches as [WaitingBatch];
	clock.advance(10_000);
	node.setWaiting(batch, false);
	clock.advance(1_000);
	asked.length = 0;
	node.setWaiting(batch, true);
	clock.advance(100);
	expect(asked).toEqual(["one", "one"]);
});
