/** Tests keyed actors while one node has the new release of a program, and one the old. */
import { fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { CLI } from "../../support/start-node.js";
import { userProject } from "../../support/user-project.js";

const rooms = (method: string) => `import { actor, actorState, currentActor, currentTask } from "skein";
export class Room {
	readonly lines = actorState<string[]>([]);
	say(text: string): string { this.lines.value.push(text); return currentTask().node; }
	pin(): void { currentActor().every("1h", () => {}); }
	${method}
}
actor(Room);
export class Door {
	open(): string { return "${method === "" ? "old" : "new"} code"; }
}
actor(Door);
`;

const APP = `import { actorOf, createRuntime, tell } from "skein";
import { Door, Room } from "./rooms.ts";
const [way, ...addresses] = process.argv.slice(2);
await using runtime = await createRuntime({ pool: { threads: 0 }, discovery: { static: addresses } });
await runtime.run(async () => {
	const [ann, bob] = [actorOf(Room, "ann"), actorOf(Room, "bob")];
	const cid = actorOf(Room, "cid");
	if (way === "before") await cid.say("hi");
	if (way === "before") return console.log(await ann.say("hi"), await bob.say("hi"), await bob.pin());
	while (runtime.nodes().filter(({ functions }) => functions !== undefined).length < 2) await new Promise(setImmediate);
	console.log(await ann.count(), await ann.say("bye"));
	tell(cid).clear();
	console.log(await cid.say("bye"), await cid.count());
	const [refused, answered] = await Promise.allSettled([bob.count(), bob.say("bye")]);
	console.log(refused.reason.code, answered.value);
	console.log(...new Set(await Promise.all(["c", "d", "e", "f", "g", "h"].map((key) => actorOf(Room, key).say("hi")))));
	const open = async (round: number) => [...new Set(await Promise.all([..."abcdefgh"].map((key) => actorOf(Door, key + round).open())))];
	// On a busy machine, the first activations may not wait until both nodes have named their release.
	for (let round = 1; (await open(round)).includes("old code"); round += 1);
	console.log(...(await open(0)));
});
`;

it("new activations go to the new release, also with the same methods, and a call or tell of a new method moves the actor there", {
	timeout: 180_000,
}, async () => {
	using before = userProject({ "rooms.ts": rooms("") });
	using after = userProject({
		"rooms.ts": rooms("count(): number { return this.lines.value.length; } clear(): void { this.lines.value = []; }"),
		"app.ts": APP,
	});
	const env = { ...process.env, SKEIN_ACTORS_STORE: `file:${join(before.folder, "states")}` };
	const start = async (name: string, cwd: string, ...more: string[]): Promise<string> => {
		const flags = [
			"--name",
			name,
			"--transport",
			"tcp://127.0.0.1:0",
			"--entry",
			"rooms.ts",
			"--threads",
			"1",
			...more,
		];
		const node = fork(CLI, ["node", ...flags], { cwd, env, stdio: ["ignore", "ignore", "inherit", "ipc"] });
		onTestFinished(() => void node.kill("SIGKILL"));
		return ((await once(node, "message")) as [{ ready: string }])[0].ready;
	};
	const old = await start("old", before.folder);
	expect((await after.skein("run", "app.ts", "--", "before", old)).stdout).toBe("old old undefined\n");
	const next = await start("new", after.folder, "--seed", old);
	// An actor with a timer cannot move, so only the call of the new method fails.
	expect(await after.skein("run", "app.ts", "--", "after", old, next)).toMatchObject({
		stdout: "1 new\nnew 1\nSKEIN_FUNCTION_UNKNOWN old\nnew\nnew code\n",
	});
});
