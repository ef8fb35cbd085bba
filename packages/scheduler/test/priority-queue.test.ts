import { expect, it } from "vitest";
import { PriorityQueue } from "../src/tenant/priority-queue.js";

it("calls leave in the order of their positions, however they have arrived", () => {
	const queue = new PriorityQueue<{ request: string; at: number }>();
	for (const at of [3, 1, 6, 5, 2, 4]) queue.add({ request: at === 5 ? "other" : "same", at }, 0, at);
	const order: number[] = [];
	for (let [first] = queue.firsts(); first !== undefined; [first] = queue.firsts()) {
		order.push(first.at);
		queue.delete(first, 0);
	}
	expect(order).toEqual([1, 2, 3, 4, 5, 6]);
});
