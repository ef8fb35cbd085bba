// Tests that commands and uncaught errors say where the installed package explains an error.
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { expect, it } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { CLI } from "../../support/start-node.js";

const runProgram = (code: string) =>
	runCommand(process.execPath, ["--input-type=module", "-e", `import * as skein from "skein"; ${code}`], {
		cwd: fileURLToPath(new URL("..", import.meta.url)),
	});

/** The heading to which the output leads, in the file that it names. */
function headingIn(output: string): string | undefined {
	const [, file = "", anchor] = /see:? '?(\S+\.md)#(\w+)/.exec(output) ?? [];
	expect(file, output).toMatch(/node_modules\/skein\/docs\/ERRORS\.md$/);
	return readFileSync(file, "utf8")
		.split("\n")
		.find((line) => line.toLowerCase() === `### ${anchor}`);
}

it("a command names the entry of its error below the message", async () => {
	const env = { ...process.env, SKEIN_POOL_THREADS: "many" };
	const { stderr, code } = await runCommand(process.execPath, [CLI, "config"], { env });
	expect([stderr, code]).toEqual([expect.stringMatching(/^skein: .*many.*\n {2}see \S+\n$/), 2]);
	expect(headingIn(stderr)).toBe("### SKEIN_CONFIG_INVALID");
});

it("an error that ends a program names its entry, even if it may be retried", async () => {
	const { stderr, code } = await runProgram(`await Promise.reject(new skein.SkeinError("SKEIN_OVERLOADED", "full"));`);
	expect([stderr, code]).toEqual([expect.stringContaining("SkeinError: full\n"), 1]);
	expect(headingIn(stderr)).toBe("### SKEIN_OVERLOADED");
});

it("an error of the program's own is left as it is", async () => {
	const { stderr, code } = await runProgram(`throw Object.assign(new Error("mine"), { code: "SKEIN_OVERLOADED" });`);
	expect([stderr, code]).toEqual([expect.not.stringContaining("ERRORS.md"), 1]);
});
