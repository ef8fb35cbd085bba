// Tests the example of docs/CAPABILITIES.md: a service, a kind of values and a verb, in one file.
import { readFileSync } from "node:fs";
import { createRuntime } from "skein";
import { expect, it } from "vitest";
import { fixture } from "../../support/start-node.js";
import "../fixtures/counters.js";
import { raise } from "../fixtures/counting.js";

it("the page shows the example as it is", () => {
	const page = readFileSync(new URL("../../../docs/CAPABILITIES.md", import.meta.url), "utf8");
	expect(page).toContain(`\`\`\`ts\n${readFileSync(fixture("counters.ts"), "utf8")}\`\`\``);
});

it("a counter lives on its node, counts for any task, and goes with its program", async () => {
	await using node = await createRuntime({ transport: "memory://counters", node: { name: "b" }, pool: { threads: 0 } });
	const discovery = { static: [node.address] };
	const program = await createRuntime({ node: { name: "a" }, pool: { threads: 1 }, discovery });
	const counter = await program.place().onNode("b").startCounter(10);
	expect(await program.spawnFn(raise, counter, 5)).toBe(15);
	expect(await program.run(() => counter.add(1))).toBe(16);
	const other = await program.place().onNode("b").startCounter();
	other.free();
	await expect(program.run(() => other.add(1))).rejects.toThrow("the counter is gone");
	await program.shutdown();
	await expect(node.run(() => counter.add(1))).rejects.toThrow("the counter is gone");
});
