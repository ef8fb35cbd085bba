// Tests worker threads under Bun, which must be on the PATH.
import { spawnSync } from "node:child_process";
import { expect, it } from "vitest";
import { runCommand } from "../support/run-command.js";
import { userProject } from "../support/user-project.js";

const FILES = {
	"jobs.ts": `import { distributed } from "skein";
export const twice = distributed(async (n: number) => new Promise((resolve) => setImmediate(resolve, 2 * n)));`,
	"app.ts": `import { isMainThread } from "node:worker_threads";
import { actor, createRuntime, distributed, spawnActor, spawnFn, spawnMap } from "skein";
import { twice } from "./jobs.js";

const where = distributed((): string => (isMainThread ? "main" : "thread"));
const exit = distributed(() => process.exit(1));
class Counter {
	count = 0;
	add(): number {
		return ++this.count;
	}
}
actor(Counter, { id: "my-app/Counter", module: import.meta.url });
console.log("once");
const runtime = await createRuntime();
let sum = 0;
for await (const n of spawnMap(twice, Array(100).fill(1))) sum += n;
console.log([await spawnFn(where), await spawnActor(Counter).add(), sum, await spawnFn(exit).catch(() => "fails")].join());
await runtime.shutdown();
`,
};

it("Bun runs functions, actors and maps in threads", async (context) => {
	if (spawnSync("bun", ["--version"]).status !== 0) context.skip("missing bun: not on PATH");
	using project = userProject(FILES);
	const options = { cwd: project.folder, env: { DO_NOT_TRACK: "1", SKEIN_POOL_THREADS: "1" } };
	const result = await runCommand("bun", ["--no-install", "--preload", "skein/register", "app.ts"], options);
	expect(result).toMatchObject({ code: 0, stdout: "once\nthread,1,200,fails\n", stderr: "" });
});
