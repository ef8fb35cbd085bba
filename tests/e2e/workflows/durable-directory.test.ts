// Tests durable calls without a setting: the runs are in a directory, which the programs and nodes started there share.

import { existsSync } from "node:fs";
import { DatabaseSync } from "node:sqlite";
import { createRuntime } from "skein";
import { durable } from "skein/durable";
import { expect, it } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { CLI } from "../../support/start-node.js";
import { userProject } from "../../support/user-project.js";
import { refuse } from "../fixtures/invoices.js";

const FILES = {
	"orders.ts": `import { appendFileSync } from "node:fs";
import { currentTask, distributed } from "skein";
import { step } from "skein/durable";

export const sell = distributed({ idempotent: true }, async (order: number): Promise<string> => {
	await step("charge", () => appendFileSync("log", \`charge \${order}\\n\`));
	return \`sold \${order} on \${currentTask().node}\`;
});
`,
	"main.ts": `import { durable } from "skein/durable";
import { sell } from "./orders.ts";

const run = await durable({ key: "17" }).spawnFn(sell, 17);
console.log(await run.result());
`,
	"store.ts": `import { durable } from "skein/durable";
import { sell } from "./orders.ts";

console.log((await durable({ key: "18" }).spawnFn(sell, 18)).id);
process.exit(0);
`,
	"hello.ts": `import { distributed, spawnFn } from "skein";
export const hello = distributed(() => "hello");
console.log(await spawnFn(hello));
`,
};

it("a program makes durable calls without a server or a setting, and gets the same results when it starts again", async () => {
	using project = userProject(FILES);
	const first = await project.skein("run", "main.ts");
	expect(first).toMatchObject({ code: 0, stderr: "", stdout: expect.stringMatching(/^sold 17 on /) });
	expect((await project.skein("run", "main.ts")).stdout).toBe(first.stdout);
	expect(project.lines("log")).toEqual(["charge 17"]);
	expect((await project.skein("durable", "show", "17")).stdout).toContain("sold 17");
});

it.each([
	["a signal", 'waitFor("approval")'],
	["a child", '(await durable({ delay: "1d" }).spawnFn(later)).result()'],
])("a program ends when its run is suspended to wait for %s", async (_, wait) => {
	using project = userProject({
		"app.js": `import { distributed } from "skein"; import { durable, waitFor } from "skein/durable";
export const later = distributed({ idempotent: true }, () => 1);
export const approve = distributed({ idempotent: true }, async () => ${wait});
const run = await durable().spawnFn(approve);
while ((await run.status()) !== "sleeping");`,
	});
	expect(await project.node("app.js")).toMatchObject({ code: 0, stderr: "" });
});

it("a program that has copied its own store loses no later run", async () => {
	using project = userProject({
		"app.js": `import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { cpSync, writeSync } from "node:fs";
import { distributed } from "skein"; import { durable } from "skein/durable";
export const echo = distributed({ idempotent: true }, (text) => text);
const warning = once(process, "warning");
await (await durable({ key: "before" }).spawnFn(echo, "")).result();
cpSync(".skein", "backup", { recursive: true });
execFileSync(process.execPath, [${JSON.stringify(CLI)}, "durable", "list"]);
await (await durable({ key: "after" }).spawnFn(echo, "kept")).result();
writeSync(1, (await warning)[0].message);
process.kill(process.pid, "SIGKILL");`,
	});
	expect(await project.node("app.js")).toMatchObject({ signal: "SIGKILL", stdout: expect.stringContaining("copied") });
	expect((await project.skein("durable", "show", "after")).stdout).toContain("kept");
});

it("the list of runs shows the fields of a thrown value that is not an Error", async () => {
	using project = userProject({
		"app.js": `import { distributed } from "skein"; import { durable } from "skein/durable";
export const load = distributed({ idempotent: true }, () => { throw { status: 404 }; });
await (await durable({ retries: 0 }).spawnFn(load)).result().catch(() => undefined);`,
	});
	await project.node("app.js");
	expect((await project.skein("durable", "list")).stdout).toContain("{ status: 404 }");
});

it("a run is not listed as running if the program exits as soon as it has the result", async () => {
	using project = userProject({
		"app.js": `import { distributed } from "skein"; import { durable } from "skein/durable";
export const load = distributed({ idempotent: true }, () => 1);
await (await durable().spawnFn(load)).result();
process.exit(0);`,
	});
	await project.node("app.js");
	expect((await project.skein("durable", "list", "--all")).stdout).toMatch(/my-app\/load +completed/);
});

it("a program without durable calls creates no directory, and inspecting the runs creates none either", async () => {
	using project = userProject(FILES);
	expect((await project.skein("run", "hello.ts")).stdout).toBe("hello\n");
	const { code, stderr } = await project.skein("durable", "list");
	expect([code, stderr]).toEqual([2, expect.stringContaining("there are no durable runs in file:./.skein/durable")]);
	expect(existsSync(`${project.folder}/.skein`)).toBe(false);
});

it("a node that was started before the first durable call of its directory takes the run of a program that has ended", async () => {
	using project = userProject(FILES);
	const args = [CLI, "node", "--name", "early", "--entry", "orders.ts"];
	const options = { cwd: project.folder, env: { SKEIN_POOL_THREADS: "1" } };
	let hasStored = false;
	const node = runCommand(process.execPath, args, {
		...options,
		async onOutput(all, child) {
			if (hasStored || !all.includes("runs")) return;
			hasStored = true;
			const stored = await runCommand(process.execPath, [CLI, "run", "store.ts"], {
				...options,
				env: { SKEIN_POOL_THREADS: "0" },
			});
			expect(stored.stderr).toBe("");
			const shown = async () => (await project.skein("durable", "show", "18")).stdout;
			await expect.poll(shown).toContain("sold 18 on early");
			child.kill("SIGTERM");
		},
	});
	expect((await node).code).toBe(0);
});

it("a node that may have links to other machines refuses, unless a store is configured", async () => {
	const listening = { transport: "tcp://0.0.0.0:0", insecure: true, pool: { threads: 0 } } as const;
	using project = userProject({});
	const refused = await createRuntime(listening);
	await expect(refused.run(() => durable().spawnFn(refuse, 1))).rejects.toMatchObject({
		code: "SKEIN_DURABLE_UNCONFIGURED",
		message: expect.stringContaining("SKEIN_DURABLE_SERVER"),
	});
	await refused.shutdown();
	const chosen = await createRuntime({ ...listening, durable: { store: `file:${project.folder}/runs` } });
	const run = await chosen.run(() => durable().spawnFn(refuse, 1));
	expect(await chosen.run(() => run.status())).toBe("waiting");
	await chosen.shutdown();
});

it("a directory of a later release is refused with the versions", async () => {
	using project = userProject({ ...FILES, ".skein/durable/runs.sqlite": "" });
	const database = new DatabaseSync(`${project.folder}/.skein/durable/runs.sqlite`);
	database.exec("PRAGMA user_version = 99");
	database.close();
	const { code, stderr } = await project.skein("run", "main.ts");
	expect([code, stderr]).toEqual([
		1,
		expect.stringContaining("workflow runs of version 99; this release reads versions up to 2"),
	]);
});
