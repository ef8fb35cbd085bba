// Tests one file that `skein build --executable` has written. tests/release has a cluster of such files.
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { buildExecutable } from "../../support/build-executable.js";
import { runCommand } from "../../support/run-command.js";

const FILES = {
	"skein.config.ts":
		'export default { pool: { threads: 1 }, node: { name: "packed" }, actors: { store: "file:./states" } };',
	"src/word.txt": "hello",
	"src/child.cjs": 'console.log("child", process.argv[2], require.main === module);',
	"src/app.ts": `import { fork } from "node:child_process";
import { readFileSync } from "node:fs";
import { actor, actorOf, actorState, currentTask, distributed, spawnFn } from "skein";
import { durable, step } from "skein/durable";

const word = new URL("./word.txt", import.meta.url);
const read = distributed(() => readFileSync(word, "utf8") + " from " + currentTask().node);
const flow = distributed({ idempotent: true }, async (n: number) => step("add", () => n + 1));
@actor()
class Visits {
	count = actorState(0);
	async add() {
		await this.count.update((count) => count + 1);
		return this.count.value;
	}
}
if (process.argv[2] === "where") console.log(word.pathname);
else if (process.argv[2] === "fork") fork(new URL("./child.cjs", import.meta.url), ["a"]);
else console.log(await spawnFn(read), await actorOf(Visits, "a").add(), await (await durable().spawnFn(flow, 1)).result());
`,
};

const cwd = mkdtempSync(join(tmpdir(), "skein-executable-"));
const tool = (args: string[], SKEIN_UNPACK_DIR = cwd) =>
	runCommand(join(cwd, "tool"), args, { cwd, env: { PATH: "", SKEIN_UNPACK_DIR } });

beforeAll(async () => {
	expect(await buildExecutable(FILES, join(cwd, "tool"))).toContain("data files: src/word.txt\n");
}, 600_000);
afterAll(() => rmSync(cwd, { recursive: true }));

it("an executable runs a function, an actor and a workflow, and stores data in its working directory", async () => {
	expect(await tool([])).toMatchObject({ code: 0, stdout: "hello from packed 1 2\n", stderr: "" });
	expect(existsSync(join(cwd, "states"))).toBe(true);
});

it("an executable restores a damaged file when it starts (X1)", async () => {
	const file = (await tool(["where"])).stdout.trim();
	chmodSync(file, 0o600);
	writeFileSync(file, "\0\0\0\0\0");
	expect((await tool(["skein", "--version"])).stdout).toMatch(/^\d+\.\d+/);
	expect(readFileSync(file, "utf8")).toBe("hello");
});

it("an executable refuses a directory that others can write to (X2)", async () => {
	const open = join(cwd, `open/skein-executables-${process.geteuid!()}`);
	mkdirSync(open, { recursive: true });
	chmodSync(open, 0o777);
	expect(await tool([], join(cwd, "open"))).toMatchObject({ code: 2, stderr: expect.stringContaining("other users") });
});

it("fork() in an executable runs the script, and not the program again (X3)", async () => {
	expect(await tool(["fork"])).toMatchObject({ code: 0, stdout: "child a true\n" });
});
