// Tests actors that start while their node lacks a thread, as under a container's limit of processes.
import { expect, it } from "vitest";
import { userProject } from "../../support/user-project.js";

const ACTORS = `import { threadId } from "node:worker_threads";
import { actor, distributed } from "skein";
export class Guest {
	thread() {
		return threadId;
	}
	exit() {
		process.exit(1);
	}
}
actor(Guest, { id: "my-app/Guest", module: import.meta.url });
export const thread = distributed({ id: "my-app/thread", module: import.meta.url }, () => {
	Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
	return threadId;
});`;

const LIMIT = new URL("../../../packages/testkit/dist/limit-threads.js", import.meta.url);

/** Leaves the program with one of its two threads. */
const SHORTAGES = {
	"has not started": "const limit = limitThreads(1);",
	"has ended": `const limit = limitThreads(2);
const [, lost] = [spawnActor(Guest), spawnActor(Guest)];
await lost.exit().outcome();
await lost.thread().outcome();`,
	"another node lacks": `const node = await createRuntime({ transport: "memory://node" });
const program = await createRuntime({ pool: { threads: 0 }, discovery: { static: [node.address] } });
const limit = limitThreads(1);
shutDown = () => program.shutdown().then(() => node.shutdown());
where = program.place();`,
};

it.for([
	["spawned", "has not started", "spawnActor(Guest)"],
	["spawned", "has ended", "spawnActor(Guest)"],
	["spawned", "another node lacks", "where.spawnActor(Guest)"],
	["keyed", "has not started", "actorOf(Guest, crypto.randomUUID())"],
] as const)("new %s actors use the replacement of a thread that %s", async ([, shortage, create]) => {
	const app = `import { actorOf, createRuntime, place, spawnActor } from "skein";
import { limitThreads } from "${LIMIT}";
import { Guest, thread } from "./actors.js";
let [where, shutDown] = [];
${SHORTAGES[shortage]}
const six = (make) => Array.from({ length: 6 }, make);
const count = async (calls) => new Set(await Promise.all(calls)).size;
const countThreads = (guests) => count(guests.map((guest) => guest.thread()));
const early = six(() => ${create});
const before = await countThreads(early);
limit.allowed = Infinity;
while ((await count(six(() => (where ?? place()).spawnFn(thread)))) < 2);
console.log(before, await countThreads(six(() => ${create})), await countThreads(early));
await shutDown?.();`;
	using project = userProject({ "actors.js": ACTORS, "app.js": app }, 2);
	const { stdout, stderr } = await project.node("app.js");
	expect(stdout, stderr).toBe("1 2 1\n");
});
