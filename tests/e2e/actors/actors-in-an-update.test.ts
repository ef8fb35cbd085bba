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
`;

const APP = `import { actorOf, createRuntime } from "skein";
import { Room } from "./rooms.ts";
const [way, ...addresses] = process.argv.slice(2);
await using runtime = await createRuntime({ pool: { threads: 0 }, discovery: { static: addresses } });
await runtime.run(async () => {
	const [ann, bob] = [actorOf(Room, "ann"), actorOf(Room, "bob")];
	if (way === "before") return console.log(await ann.say("hi"), await bob.say("hi"), await bob.pin());
	while (runtime.nodes().filter(({ functions }) => functions !== undefined).length < 2) await new Promise(setImmediate);
	console.log(await ann.count(), await ann.say("bye"));
	const [refused, answered] = await Promise.allSettled([bob.count(), bob.say("bye")]);
	console.log(refused.reason.code, answered.value);
	console.log(...new Set(await Promise.all(["c", "d", "e", "f", "g", "h"].map((key) => actorOf(Room, key).say("hi")))));
});
`;

it("new activations go to the new release, and a call of a new method moves the actor there", {
	timeout: 90_000,
}, async () => {
	using before = userProject({ "rooms.ts": rooms("") });
	using after = userProject({
		"rooms.ts": rooms("count(): number { return this.lines.value.length; }"),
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
		stdout: "1 new\nSKEIN_FUNCTION_UNKNOWN old\nnew\n",
	});
});
