// Tests where the output of tasks is printed. The tests in logs-cases.ts check what callers get.
import { expect, it } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { fixture } from "../../support/start-node.js";

it("a task prints where it runs, unless its caller has asked for its logs, and again when it is over", async () => {
	const { stdout, stderr, code } = await runCommand(process.execPath, [fixture("said.mjs")]);
	expect([stderr, code]).toEqual(["", 0]);
	const lines = stdout.trimEnd().split("\n");
	const received = lines.filter((line) => line.startsWith("heard"));
	expect(received).toEqual(["heard asked 0", "heard asked 1", "heard asked 2", "heard early"]);
	const printed = lines.filter((line) => !line.startsWith("heard")).toSorted();
	expect(printed).toEqual(["late", "log 1", "unasked 0", "unasked 1", "unasked 2"]);
});
