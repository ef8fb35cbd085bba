/** Tests a node and a program that were started from two copies of one project, like two releases of a deployment. */
import { fork } from "node:child_process";
import { once } from "node:events";
import { expect, it, onTestFinished } from "vitest";
import { CLI } from "../../support/start-node.js";
import { userProject } from "../../support/user-project.js";

const FILES = {
	"till.ts": `import { actor } from "skein";
export class Till { file(): string { return import.meta.url.replace(/\\?.*/, ""); } }
actor(Till);
`,
	// A thread that runs this function gets a reference before it has loaded the class.
	"ask.ts": `import { type ActorRef, distributed } from "skein";
import type { Till } from "./till.ts";
export const ask = distributed(async (till: ActorRef<Till>): Promise<string> => await till.file());
`,
	"jobs.ts": 'export * from "./till.ts";\nexport * from "./ask.ts";\n',
	"app.ts": `import { createRuntime, place } from "skein";
import { ask, Till } from "./jobs.ts";
const [address, way] = process.argv.slice(2);
await using runtime = await createRuntime({ node: { name: "program" }, pool: { threads: 1 }, discovery: { static: [address] } });
await runtime.run(async () => {
	const there = place().onNode("other");
	if (way === "reference") console.log(await there.spawnFn(ask, place().onNode("program").spawnActor(Till)));
	console.log(await there.spawnActor(Till).file());
});
`,
};

it.for(["class", "reference"])(
	"a node runs its own copy of an actor's class, if a %s comes first from another directory",
	{ timeout: 60_000 },
	async (way) => {
		using first = userProject(FILES);
		using second = userProject(FILES);
		const flags = ["--name", "other", "--transport", "tcp://127.0.0.1:0", "--entry", "jobs.ts", "--threads", "1"];
		const node = fork(CLI, ["node", ...flags], { cwd: first.folder, stdio: ["ignore", "ignore", "inherit", "ipc"] });
		onTestFinished(() => void node.kill("SIGKILL"));
		const [{ ready }] = (await once(node, "message")) as [{ ready: string }];
		const folders = way === "reference" ? [second.folder, first.folder] : [first.folder];
		expect(await second.skein("run", "app.ts", "--", ready, way)).toMatchObject({
			stdout: folders.map((folder) => `file://${folder}/till.ts\n`).join(""),
			stderr: "",
		});
	},
);
