import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { type CommandResult, runCommand } from "../support/run-command.ts";
import { CLI } from "../support/start-node.ts";
import { userProject } from "../support/user-project.ts";

vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 });

const project = userProject({
	"jobs.ts": `
		import { distributed } from "skein";
		export const echo = distributed((value: unknown): unknown => value);
		export const next = distributed((id: bigint, tags: Set<string>, note: string): string => \`\${id + 1n} \${tags.size} \${typeof note}\`);
		export const stock = distributed({ idempotent: true }, () => ({
			counts: new Map([["lamp", 2n ** 60n]]), tags: new Set(["\\x9b2J"]), bytes: Buffer.of(1),
		}));
		export const after = distributed((day: Temporal.PlainDate) => ({ due: day.add({ days: 1 }) }));
		export const fail = distributed((): never => { throw new Error("\\x1b[2Jgone\\rfine"); });`,
	"ask.ts": `
		import { durable } from "skein/durable";
		import { stock } from "./jobs.ts";
		await (await durable({ key: "stock" }).spawnFn(stock)).result();`,
});
const STOCK = { counts: [["lamp", "1152921504606846976"]], tags: ["\x9b2J"], bytes: { type: "Buffer", data: [1] } };
const seed = `unix://${join(project.folder, "node.sock")}`;
const call = (name: string, ...args: string[]) => project.skein("call", `my-app/${name}`, ...args, "--seed", seed);

let node: Promise<CommandResult>;
let stop: () => void;
beforeAll(async () => {
	await new Promise<void>((listens) => {
		node = runCommand(process.execPath, [CLI, "node", "--entry", "jobs.ts", "--threads", "1", "--transport", seed], {
			cwd: project.folder,
			onStart: (child) => {
				stop = () => child.kill();
			},
			onOutput: (all) => all.includes("listens") && listens(),
		});
	});
});
afterAll(async () => {
	stop();
	await node;
	project[Symbol.dispose]();
});

describe("values in commands", () => {
	it("refuses an integer that would be rounded, also inside an object", async () => {
		const { stderr, code } = await call("echo", '{"id":9007199254740993}');
		expect(stderr).toContain("9007199254740993 would be rounded");
		expect(code).toBe(2);
	});

	it("reads arguments by the parameter types of --entry", async () => {
		const result = await call("next", "9007199254740993", '["a","b"]', "42", "--entry", "jobs.ts", "--json");
		expect(result).toMatchObject({ stdout: '"9007199254740994 2 string"\n', code: 0 });
		const { stderr } = await call("next", "1", '["a",2]', "x", "--entry", "jobs.ts");
		expect(stderr).toContain("argument 2 (tags), [1]: expected string");
	});

	it("prints a Map, a Set and a bigint as JSON, without raw control characters", async () => {
		const { stdout } = await call("stock", "--json");
		expect(JSON.parse(stdout)).toEqual(STOCK);
		expect(stdout).toContain("\\u009b2J");
	});

	it("reads a value of Temporal, and prints it with its contents", async () => {
		const { stdout, stderr } = await call("after", "2024-02-28", "--entry", "jobs.ts");
		expect(stdout, stderr).toBe("{ due: Temporal.PlainDate 2024-02-29 }\n");
	});

	it("escapes control characters in the error of a task", async () => {
		const { stderr, code } = await call("fail");
		expect(stderr).toContain("Error: \\u001b[2Jgone\\u000dfine\n    at ");
		expect(code).toBe(1);
	});

	it("shows the result of a durable run whole, and refuses a signal that would be rounded", async () => {
		expect(await project.skein("run", "ask.ts")).toMatchObject({ code: 0 });
		const { stdout } = await project.skein("durable", "show", "stock", "--json");
		expect(JSON.parse(stdout)).toMatchObject({ result: STOCK });
		const { stderr } = await project.skein("durable", "signal", "stock", "paid", "9007199254740993");
		expect(stderr).toContain("would be rounded");
	});
});
