// Tests that what `npx` or a script of npm has started ends with npm, which starts it through a shell and signals only that one.
import { spawn } from "node:child_process";
import { afterAll, expect, it } from "vitest";
import { userProject } from "../../support/user-project.js";

const project = userProject({
	"package.json":
		'{ "name": "my-app", "type": "module", "scripts": { "skein": "node node_modules/skein/bin/skein.js" } }',
	"program.ts": 'console.log("the program runs"); setInterval(() => undefined, 1_000);',
});
afterAll(() => project[Symbol.dispose]());

it.each([
	["a node", "SIGTERM", ["node", "--threads", "0", "--grace", "0s"]],
	["a node", "SIGKILL", ["node", "--threads", "0", "--grace", "0s"]],
	["a program", "SIGTERM", ["run", "program.ts"]],
] as const)("%s ends when npm gets %s", async (_, signal, args) => {
	const npm = spawn("npm", ["run", "skein", "--", ...args], {
		cwd: project.folder,
		stdio: ["ignore", "pipe", "inherit"],
	});
	let output = "";
	for await (const piece of npm.stdout) {
		output += String(piece);
		if (/ runs/.test(output)) npm.kill(signal);
	}
	// The output has ended, so nobody has it any longer.
	expect(output).toMatch(/ runs/);
});
