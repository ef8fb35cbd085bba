// Tests `context` of the configuration: what AsyncLocalStorage instances hold at the caller is there in the task.
import { readdirSync, readFileSync } from "node:fs";
import { afterAll, describe, expect, it } from "vitest";
import { fixture } from "../../support/start-node.js";
import { userProject } from "../../support/user-project.js";

const folder = fixture("context");
const project = userProject(
	Object.fromEntries(readdirSync(folder).map((name) => [name, readFileSync(`${folder}/${name}`, "utf8")])),
);
afterAll(() => project[Symbol.dispose]());

describe.each([
	["threads", []],
	["nodes", ["--nodes", "2"]],
])("on %s, a task finds the values of its own request", (_, flags) => {
	it("also through other tasks, in streams and in the messages of an actor", async () => {
		const { stdout, stderr } = await project.skein("run", "program.ts", ...flags);
		expect([stderr, stdout.trimEnd().split("\n")]).toEqual([
			"",
			[
				"1 ann, 1 ann, 1 ann, 1 ann",
				"2 undefined, 2 undefined, 2 undefined, 2 undefined",
				"undefined undefined, undefined undefined, undefined undefined, undefined undefined",
				"3 undefined, undefined undefined, 4 undefined",
				"context, [0]: a function cannot cross threads",
			],
		]);
	});
});

it("instances that threads cannot have are refused", async () => {
	const program = `import { AsyncLocalStorage } from "node:async_hooks"; import { createRuntime } from "skein";
		await createRuntime({ context: [new AsyncLocalStorage()] }).catch((error) => console.log(error.message));
		await createRuntime({ context: ["id"] }).catch((error) => console.log(error.message));`;
	const { stdout } = await project.node("--input-type=module", "--eval", program);
	expect(stdout).toContain("set `context` in skein.config.ts");
	expect(stdout).toContain("context must be a list of AsyncLocalStorage instances");
});
