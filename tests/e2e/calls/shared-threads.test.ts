/** Tests that calls and threads do not disturb each other through what they share: async context, output, files and the environment. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { text } from "node:stream/consumers";
import { expect, it, vi } from "vitest";
import { userProject } from "../../support/user-project.js";

vi.setConfig({ testTimeout: 60_000 });

it("what a task enters into an AsyncLocalStorage is not seen by later calls", async () => {
	using project = userProject({
		"app.js": `import { AsyncLocalStorage } from "node:async_hooks";
import { distributed, spawnFn } from "skein";
const user = new AsyncLocalStorage();
export const handle = distributed(async (name) => {
	if (name !== undefined) user.enterWith(name);
	await new Promise(setImmediate);
	return user.getStore() ?? "nobody";
});
export const signIn = distributed((name) => user.enterWith(name));
const calls = () => [spawnFn(signIn, "ann"), spawnFn(handle), spawnFn(handle, "bob"), spawnFn(handle)];
console.log([await Promise.all(calls()), await Promise.all(calls())].join(" "));`,
	});
	expect(await project.node("app.js")).toMatchObject({ stdout: ",nobody,bob,nobody ,nobody,bob,nobody\n", stderr: "" });
});

it("long lines of two threads stay whole in a pipe", async () => {
	using project = userProject({
		"app.js": `import { createRuntime, distributed } from "skein";
export const print = distributed((letter, arrived) => {
	Atomics.add(arrived, 0, 1);
	Atomics.notify(arrived, 0);
	Atomics.wait(arrived, 0, 1);
	for (let line = 0; line < 5; line++) console.log(letter.repeat(1e6));
});
const runtime = await createRuntime({ pool: { threads: 2 } });
const arrived = new Int32Array(new SharedArrayBuffer(4));
await Promise.all(["a", "b"].map((letter) => runtime.spawnFn(print, letter, arrived)));`,
	});
	const child = spawn(process.execPath, ["app.js"], { cwd: project.folder, timeout: 50_000 });
	const [output] = await Promise.all([text(child.stdout), once(child, "exit")]);
	const lines = output.trimEnd().split("\n");
	expect(lines.map((line) => [...new Set(line)].join("")).sort()).toEqual([..."aaaaabbbbb"]);
});

it("a thread warns if a module empties a file that the program has written", async () => {
	using project = userProject({
		"old.txt": "of an earlier run",
		"jobs.js": `import { createWriteStream, openSync, writeFileSync } from "node:fs";
import { threadId } from "node:worker_threads";
import { distributed } from "skein";
writeFileSync("rows.csv", "id\\n");
createWriteStream("out.txt");
createWriteStream("log.txt", { flags: "a" });
if (threadId > 0) openSync("old.txt", "w");
export const save = distributed((id) => writeFileSync("last.txt", id));`,
		"app.js": `import { writeFileSync } from "node:fs";
import { spawnFn } from "skein";
import { save } from "./jobs.js";
for (const name of ["out.txt", "log.txt", "last.txt"]) writeFileSync(name, "first");
await spawnFn(save, "1");`,
	});
	const { code, stderr } = await project.node("app.js");
	expect([code, stderr.match(/(?<=thread overwrites )\S+(?=,)/g)]).toEqual([0, ["rows.csv", "out.txt"]]);
});

it("a thread has the variables of an object that the program has assigned to process.env", async () => {
	using project = userProject({
		"app.js": `import { distributed, spawnFn } from "skein";
process.env.GONE = "set";
process.env = { ...process.env, DRY_RUN: "1", GONE: undefined };
export const look = distributed(() => [process.env.DRY_RUN, process.env.GONE]);
console.log(JSON.stringify(await spawnFn(look)));`,
	});
	expect(await project.node("app.js")).toMatchObject({ stdout: '["1",null]\n', stderr: "" });
});
