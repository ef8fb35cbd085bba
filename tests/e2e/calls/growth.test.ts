// Ten times the work costs ten times as much: one of many things must not cost more because the others are there.
import { expect, it } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { fixture } from "../../support/start-node.js";

interface Cost {
	readonly steps: number;
	readonly elements: number;
}

it("one of 10,000 things costs as much as one of 500", { timeout: 120_000 }, async () => {
	const { code, stdout, stderr } = await runCommand(process.execPath, [fixture("growth.mjs")]);
	expect(code, stderr).toBe(0);
	const costs = Object.entries(JSON.parse(stdout) as Record<string, { few: Cost; many: Cost }>);
	expect(costs.length).toBeGreaterThan(10);
	for (const [name, { few, many }] of costs) {
		expect(many.steps, `steps of ${name}`).toBeLessThan(few.steps * 2);
		// An operation that moves or searches an array of all others visits thousands of elements.
		expect(many.elements, `array elements of ${name}`).toBeLessThan(50);
	}
});
