import { describe, expect, it } from "vitest";
import { noNode } from "../src/call/placement-errors.js";

describe("the error of a call for a node that is not there", () => {
	it("names the other nodes in order, however they came", () => {
		const names = ["node-10", "node-2", "node-1"];
		expect(noNode("app/add", "node-3", names).message).toMatch(/; available nodes: node-1, node-2, node-10$/);
	});

	it("says so when there is no other node", () => {
		expect(noNode("app/add", "node-3", []).message).toMatch(/; available nodes: none$/);
	});
});
