// Tests that a fault of a node, which keeps a function from starting, does not fail its runs.
import { expect, it } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { CLI } from "../../support/start-node.js";
import { userProject } from "../../support/user-project.js";

const FILES = {
	"database.ts": `import { existsSync } from "node:fs";
if (existsSync("down")) throw new Error("the database is down");
export const query = (): string => "row";`,
	"report.ts": `import { distributed } from "skein";
import { query } from "./database.ts";
export const report = distributed({ idempotent: true }, () => query());`,
	"flows.ts": `import { distributed, SkeinError } from "skein";
import { step, waitFor } from "skein/durable";
export const sell = distributed({ idempotent: true }, async () => [await step("charge", () => 1), await waitFor("go")]);
export const relay = distributed({ idempotent: true }, () => {
	throw new SkeinError("SKEIN_FUNCTION_LOAD", "a nested call has failed");
});
export const crash = distributed(() => process.exit(1));`,
};

/** Repairs the fault when the node has warned of it. */
const program = (body: string, repair: string): string => `import * as fs from "node:fs";
import { spawnFn } from "skein";
import { durable } from "skein/durable";
import { crash, relay, sell } from "./flows.ts";
import { report } from "./report.ts";
process.on("warning", ({ message }) => {
	if (message.includes("cannot start them")) ${repair};
});
${body}
console.log(await run.result().catch(({ code }) => code));`;

it("a run waits while its module cannot be imported", async () => {
	const body = `fs.writeFileSync("down", "");
const run = await durable().spawnFn(report);`;
	using project = userProject({ ...FILES, "main.ts": program(body, 'fs.rmSync("down")') });
	const { stdout, stderr } = await project.skein("run", "main.ts");
	expect([stdout, stderr]).toEqual(["row\n", expect.stringContaining("the database is down")]);
});

it("a run waits while no thread can start", async () => {
	const body = `const run = await durable().spawnFn(sell);
while ((await run.status()) !== "sleeping");
const files: number[] = [];
const takeAll = () => {
	try {
		for (;;) files.push(fs.openSync("main.ts", "r"));
	} catch {}
};
const taking = setInterval(takeAll, 1);
takeAll();
await spawnFn(crash).outcome();
while ((await spawnFn(report).outcome()).status === "ok") await spawnFn(crash).outcome();
await run.signal("go", 2);
void run.result().catch(() => process.exit(1));`;
	const repair = "void (clearInterval(taking), files.splice(0).forEach(fs.closeSync))";
	using project = userProject({ ...FILES, "main.ts": program(body, repair) });
	const words = ["-c", 'ulimit -n 300 && exec "$@"', "sh", process.execPath, CLI, "run", "main.ts"];
	const { stdout, stderr } = await runCommand("sh", words, { cwd: project.folder, env: { SKEIN_POOL_THREADS: "1" } });
	expect([stdout, stderr]).toEqual(["[ 1, 2 ]\n", expect.stringContaining("EMFILE")]);
});

it("a run fails if its own code throws the error of such a fault", async () => {
	const body = "const run = await durable().spawnFn(relay);";
	using project = userProject({ ...FILES, "main.ts": program(body, "process.exit(1)") });
	expect((await project.skein("run", "main.ts")).stdout).toBe("SKEIN_FUNCTION_LOAD\n");
});
