// Tests how programs with actors end. No one tells them to.
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRuntime } from "skein";
import { expect, it, onTestFinished, vi } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { CLI, fixture } from "../../support/start-node.js";
import { userProject } from "../../support/user-project.js";
import { Ledger } from "../fixtures/tills.js";

const run = async (...args: string[]): Promise<string[]> => {
	const onStart = (child: ChildProcess): void => onTestFinished(() => void child.kill("SIGKILL"));
	const { stdout, stderr } = await runCommand(process.execPath, [fixture("program-end.mjs"), ...args], { onStart });
	return `${stdout}${stderr}`.trim().split("\n");
};

it("a program ends when neither it nor its actors have anything to do, and each actor cleans up", async () => {
	const [plain, work, tick, serve] = await Promise.all([run(), run("work"), run("tick"), run("serve")]);
	expect(plain).toEqual(["1", "ended at 1"]);
	expect(work).toEqual(["1", "worked", "ended at 1"]);
	expect(tick).toEqual(["1", "ticked", "ended at 4"]);
	expect(serve).toEqual(["1", "served", "ended at 1"]);
});

it("keyed actors save when their program ends", async () => {
	const folder = await mkdtemp(join(tmpdir(), "skein-end-"));
	onTestFinished(() => rm(folder, { recursive: true }));
	process.env.SKEIN_ACTORS_STORE = `file:${folder}`;
	onTestFinished(() => void delete process.env.SKEIN_ACTORS_STORE);
	expect([await run("visit"), await run("visit")]).toEqual([["1"], ["2"]]);
	expect((await run("draft"))[0]).toMatch(/SKEIN_ACTOR_STATE_UNSAVED.* unsaved changes of 2 actors/);
});

it("a state with an actor reference does not count as changed after a deploy into another directory", async () => {
	const app = `
		import { actorOf, actorState } from "skein";
		export class Person {
			friend = actorState(null);
			befriend(name) { return this.friend.update(() => actorOf(Person, name)); }
			hasFriend() { return this.friend.value !== null; }
		}
		const ann = actorOf(Person, "ann");
		if (!(await ann.hasFriend())) await ann.befriend("bob");
		else console.log("has a friend");`;
	using before = userProject({ "app.js": app });
	using after = userProject({ "app.js": app });
	vi.stubEnv("SKEIN_ACTORS_STORE", `file:${before.folder}/states`);
	onTestFinished(() => void vi.unstubAllEnvs());
	expect(await before.skein("run", "app.js")).toMatchObject({ code: 0, stdout: "", stderr: "" });
	expect(await after.skein("run", "app.js")).toMatchObject({ code: 0, stdout: "has a friend\n", stderr: "" });
});

it("a node of `skein run` is not killed while a keyed actor handles its last tell", async () => {
	using project = userProject({
		"app.js": `
			import { setTimeout } from "node:timers/promises";
			import { actorOf, tell } from "skein";
			export class Mailer {
				open() {}
				async send() {
					// Longer than a node without keyed actors is waited for.
					await setTimeout(3_500);
					console.log("sent");
				}
			}
			const mailer = actorOf(Mailer, "ann");
			await mailer.open();
			tell(mailer).send();`,
	});
	const { code, stdout, stderr } = await project.skein("run", "app.js", "--nodes", "1");
	expect({ code, stdout, stderr }).toEqual({ code: 0, stdout: "sent\n", stderr: "" });
});

it("a local node with only spawned actors asks for its whole grace period before it is killed", async () => {
	using project = userProject({});
	const flags = ["--entry", fixture("tills.ts"), "--transport", "tcp://127.0.0.1:0", "--faults", "faults"];
	const node = fork(CLI, ["node", ...flags, "--threads", "1", "--quiet"], { cwd: project.folder });
	onTestFinished(() => void node.kill("SIGKILL"));
	const [{ ready }] = await once(node, "message");
	await using program = await createRuntime({ pool: { threads: 0 }, discovery: { static: [ready] } });
	await program.place().spawnActor(Ledger).read();
	node.kill("SIGTERM");
	expect((await once(node, "message"))[0]).toEqual({ needsTime: true, grace: 10_000 });
});
