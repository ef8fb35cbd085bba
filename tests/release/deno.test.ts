// Tests the main parts under each Deno that the manual names. Deno's makers publish it on npm.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { run } from "../support/install-skein.js";
import { runCommand } from "../support/run-command.js";
import { userProject } from "../support/user-project.js";

const FILES = {
	"jobs.js": `import fs from "node:fs";
import { isMainThread } from "node:worker_threads";
import { actor, distributed } from "skein";

const named = (name) => ({ id: "my-app/" + name, module: import.meta.url });
export const where = distributed(named("where"), () => {
	fs.writeFileSync("asked.txt", "asked");
	console.log(fs.readFileSync("asked.txt", "utf8"));
	return isMainThread ? "main" : "thread";
});
export const echo = distributed(named("echo"), (value) => value);
export const count = distributed(named("count"), function* () {
	yield* [1, 2];
});
export class Counter {
	count = 0;
	add() {
		return ++this.count;
	}
}
actor(Counter, named("Counter"));
`,
	"app.js": `import { createRuntime } from "skein";
import { Counter, count, echo, where } from "./jobs.js";

const node = await createRuntime({ transport: "unix://" + process.cwd() + "/s", logs: "text" });
const found = [await node.spawnFn(where), await node.place().spawnActor(Counter).add()];
for await (const n of node.spawnStream(count)) found.push(n);
const large = Array.from({ length: 50 }, async (_, i) => (await node.spawnFn(echo, new Uint32Array(20_000).fill(i)))[0] === i);
found.push((await Promise.all(large)).every(Boolean));
const far = await createRuntime({ node: { name: "b" }, pool: { threads: 0 }, discovery: { static: [node.address] } });
found.push(await far.spawnFn(echo, "far"));
await far.shutdown();
await node.shutdown();
console.log(found.join());
`,
};

it.for(["2.8.0", "2.9.6"])(
	"Deno %s runs functions, streams and actors in threads",
	{ timeout: 180_000 },
	async (version) => {
		const tools = mkdtempSync(join(tmpdir(), "skein-deno-"));
		onTestFinished(() => rmSync(tools, { recursive: true }));
		const name = `@deno/linux-${process.arch}-glibc`;
		await run(tools, "npm", "install", "--prefix", tools, "--prefer-offline", "--no-audit", `${name}@${version}`);
		using project = userProject(FILES);
		const env = { DENO_NO_UPDATE_CHECK: "1", DENO_DIR: join(tools, "cache"), SKEIN_POOL_THREADS: "1" };
		const deno = join(tools, "node_modules", name, "deno");
		const result = await runCommand(deno, ["run", "-A", "app.js"], { cwd: project.folder, env });
		expect(result).toMatchObject({ code: 0, stdout: "asked\nthread,1,1,2,true,far\n", stderr: "" });
	},
);
