// Tests the explorer with Skein's loader, which vitest does not use.
import { fileURLToPath } from "node:url";
import { expect, it } from "vitest";
import { runCommand } from "../support/run-command.js";
import { CLI } from "../support/start-node.js";

it("one seed gives the same runs twice in a program that has Skein's loader", async () => {
	const script = fileURLToPath(new URL("explore-twice.ts", import.meta.url));
	const { code, stdout, stderr } = await runCommand(process.execPath, [CLI, "run", script]);
	expect(code, stderr).toBe(0);
	const [first, second] = stdout.split("\n");
	expect(first!.split(" ")).toHaveLength(3);
	expect(second).toBe(first);
});
