// Tests that nothing refers to the last large value that was sent, so that an idle node gives its memory back.
import { expect, it } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { fixture, REGISTER } from "../../support/start-node.js";

it("neither a program nor a thread keeps a value that was sent, returned or freed", async () => {
	const args = ["--expose-gc", "--import", REGISTER, fixture("gives-back.ts")];
	const { stdout, stderr } = await runCommand(process.execPath, args);
	expect(stderr).toBe("");
	const [program, thread] = JSON.parse(stdout) as [number, number];
	// Each of the values has eight megabytes.
	expect(program).toBeLessThan(4);
	expect(thread).toBeLessThan(4);
});
