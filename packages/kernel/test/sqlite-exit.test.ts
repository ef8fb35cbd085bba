// Tests what happens to a thread that uses SQLite when its process exits.
import { spawnSync } from "node:child_process";
import { expect, it } from "vitest";

const kernel = new URL("../dist/index.js", import.meta.url).href;

/** Runs a program that has `thread`, which has `database`. */
function run(thread: string, program: string) {
	const module = `import { writeSync } from "node:fs";
import { parentPort } from "node:worker_threads";
import { inOneCommit, openSqlite, receiveRequests } from "${kernel}";
const database = openSqlite(":memory:", { sync: "normal", missing: (reason) => new Error(reason) });
${thread}`;
	const main = `import { once } from "node:events";
import { startSqliteThread } from "${kernel}";
const thread = startSqliteThread(new URL("data:text/javascript;base64,${btoa(module)}"), "test", "test.sqlite");
await once(thread, "message");
${program}`;
	const args = ["--no-warnings", "--input-type=module", "-e", main];
	const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: "utf8", timeout: 50_000 });
	return { status, stdout, stderr };
}

it("a process exits quietly although its thread never stops calling SQLite", () => {
	// Preparing it takes long, and then creates a JavaScript object, which fails in a thread that is being terminated.
	// The condition is optimized away, so the statements take little memory.
	const thread = `const sql = "SELECT 1 WHERE 0 AND 1 IN (" + "1,".repeat(20000) + "1)";
parentPort.postMessage("open");
// Node.js notices the termination at once only when it enters a JavaScript function.
const prepare = () => database.prepare(sql);
for (;;) prepare();`;
	expect(run(thread, "process.exit(7);")).toMatchObject({ status: 7, stderr: "" });
});

const ECHO = `receiveRequests((text) => setImmediate(() => {
	writeSync(1, inOneCommit(database, () => database.prepare("SELECT ? AS text").all(text)[0].text));
	parentPort.postMessage("done");
}));
parentPort.postMessage("open");`;

it("the requests that were sent before the exit are handled", () => {
	const program = `for (const text of "abc") thread.postMessage(text);
process.exit(7);`;
	expect(run(ECHO, program)).toEqual({ status: 7, stdout: "abc", stderr: "" });
});

it("the thread continues if the process does not exit after all", () => {
	const program = `process.emit("exit", 0);
thread.postMessage("a");
await once(thread, "message");
process.exit(7);`;
	expect(run(ECHO, program)).toEqual({ status: 7, stdout: "a", stderr: "" });
});
