// Tests the tells of actors whose thread is replaced, blocked or dead. That needs real threads.
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { actorOf, createRuntime, killActor, stopActor, tell, watchActor } from "skein";
import { expect, it, onTestFinished } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { CLI } from "../../support/start-node.js";
import { userProject } from "../../support/user-project.js";
import { add } from "../fixtures/functions.js";
import { Barrier, Bollard, Ledger, Till } from "../fixtures/tills.js";

it("the next activation does not overtake the tells in flight of a recycled thread", async () => {
	await using node = await createRuntime({
		node: { name: "shop" },
		transport: "tcp://127.0.0.1:0",
		pool: { threads: 1, recycle: { tasks: 1 } },
		actors: { store: "memory:" },
	});
	await using program = await createRuntime({
		node: { name: "office" },
		pool: { threads: 1 },
		discovery: { static: [node.address] },
	});
	await program.run(async () => {
		const [ledger, till] = [program.place().onNode("office").spawnActor(Ledger), actorOf(Till, "ann")];
		await till.sellSlowly(ledger, "first");
		for (const _ of [1, 2]) await program.place().onNode("shop").spawnFn(add, 1, 2);
		await stopActor(till);
		await till.sell(ledger, "second");
		await program.changeNode("shop", { setLabels: { printer: "yes" } });
		await expect.poll(() => ledger.read(), { timeout: 60_000 }).toHaveLength(2);
		expect(await ledger.read()).toEqual(["first", "second"]);
	});
});

it("the late end of an activation that was killed in a blocked thread does not end the next one", async () => {
	await using runtime = await createRuntime({ pool: { threads: 2 }, actors: { store: "memory:" } });
	await runtime.run(async () => {
		// Actors take the threads in turn.
		const [near, far] = [runtime.place().spawnActor(Barrier), runtime.place().spawnActor(Barrier)];
		await Promise.all([near.pass(), far.pass()]);
		const [gate, words] = [actorOf(Barrier, "north"), new Int32Array(new SharedArrayBuffer(8))];
		await gate.pass();
		const end = watchActor(gate).next();
		tell(gate).jam(words);
		await expect.poll(() => Atomics.load(words, 0), { timeout: 60_000 }).toBe(1);
		killActor(gate);
		await end;
		expect(await far.passAt("north")).toBe(1);
		Atomics.store(words, 1, 1);
		Atomics.notify(words, 1);
		// A thread reports its exits in order.
		await stopActor(near);
		expect([await gate.pass(), await far.passAt("north")]).toEqual([2, 3]);
	});
});

it("a kill during the replacement of a stuck instance does not end the next activation", async () => {
	await using runtime = await createRuntime({ pool: { threads: 2 }, actors: { store: "memory:" } });
	await runtime.run(async () => {
		const [near, far] = [runtime.place().spawnActor(Barrier), runtime.place().spawnActor(Barrier)];
		await Promise.all([near.pass(), far.pass()]);
		const [gate, words] = [actorOf(Bollard, "north"), new Int32Array(new SharedArrayBuffer(12))];
		const stuck = gate.hang(words);
		await expect.poll(() => Atomics.load(words, 2), { timeout: 60_000 }).toBe(1);
		const end = watchActor(gate).next();
		stuck.abort();
		await stuck.outcome();
		tell(gate).count();
		await expect.poll(() => Atomics.load(words, 0), { timeout: 60_000 }).toBe(1);
		killActor(gate);
		await end;
		// Actors take the threads in turn, so the next activation gets the blocked one.
		await runtime.place().spawnActor(Barrier).pass();
		const { running } = runtime.nodes()[0]!;
		const count = actorOf(Bollard, "north").count();
		await expect.poll(() => runtime.nodes()[0]!.running, { timeout: 60_000 }).toBeGreaterThan(running);
		await far.pass();
		Atomics.store(words, 1, 1);
		Atomics.notify(words, 1);
		expect(await count).toBe(3);
	});
});

/** `jam` leaves the thread after three tells have arrived in the mailbox. */
const PRINTER = `
	import { actor } from "skein";
	export class Printer {
		#resume;
		async jam(how) {
			await new Promise((resolve) => (this.#resume = resolve));
			if (how === "exit") process.exit(1);
			if (how === "wait") await new Promise(() => {});
			Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
		}
		print() {}
		resume() { setTimeout(this.#resume); }
	}
	actor(Printer, { reentrant: ["resume"] });`;

const jam = (how: "exit" | "block", rest = ""): string => `
	import { spawnActor, tell, watchActor } from "skein";
	import { Printer } from "./printer.js";
	const printer = spawnActor(Printer);
	tell(printer).jam("${how}");
	for (const _ of [1, 2, 3]) tell(printer).print();
	await printer.resume();
	${rest}`;

it("a node whose thread with spawned actors is blocked when it stops says that tells may be lost, and exits with 1", async () => {
	const rest = `console.log("jammed"); await watchActor(printer).next();`;
	using project = userProject({ "printer.js": PRINTER, "app.js": jam("block", rest) });
	const address = `unix://${join(project.folder, "a")}`;
	const start = (args: string[], env = {}) => {
		const started = { child: undefined as ChildProcess | undefined, output: "" };
		const ended = runCommand(process.execPath, [CLI, ...args], {
			cwd: project.folder,
			env,
			onStart: (child) => (started.child = child),
			onOutput: (all) => (started.output = all),
		});
		onTestFinished(() => void started.child?.kill("SIGKILL"));
		return Object.assign(started, { ended });
	};
	const flags = ["--name", "a", "--transport", address, "--entry", "printer.js", "--threads", "1", "--grace", "1s"];
	const node = start(["node", ...flags]);
	await expect.poll(() => node.output, { timeout: 60_000 }).toContain("node a runs");
	const app = start(["run", "app.js"], { SKEIN_DISCOVERY_STATIC: address, SKEIN_POOL_THREADS: "0" });
	await expect.poll(() => app.output, { timeout: 60_000 }).toContain("jammed");
	node.child!.kill("SIGTERM");
	expect(await node.ended).toMatchObject({
		code: 1,
		stderr: expect.stringContaining("a thread with actors did not respond, so any tells in their mailboxes are lost"),
	});
});

it.each([
	["wait", "messages to actors while it was shutting down, and exits with 1"],
	["block", "a thread with actors did not respond"],
])("a gateway exits with 1 if it stops with tells behind a method that does %s", async (how, warning) => {
	const jobs = `import { distributed, spawnActor, tell } from "skein";
	import { Printer } from "./printer.js";
	export const jam = distributed(async () => {
		const printer = spawnActor(Printer);
		tell(printer).jam("${how}");
		for (const _ of [1, 2, 3]) tell(printer).print();
		await printer.resume();
	});`;
	using project = userProject({ "printer.js": PRINTER, "jobs.js": jobs });
	const flags = ["--entry", "jobs.js", "--expose", "my-app/jam", "--http", "127.0.0.1:0", "--grace", "100ms"];
	const gateway = fork(CLI, ["gateway", ...flags, "--threads", "1"], { cwd: project.folder, silent: true });
	onTestFinished(() => void gateway.kill("SIGKILL"));
	const [{ ready }] = await once(gateway, "message");
	expect((await fetch(`${ready}/call/my-app/jam`, { method: "POST", body: "[]" })).ok).toBe(true);
	gateway.kill("SIGTERM");
	const [stderr, [code]] = await Promise.all([text(gateway.stderr!), once(gateway, "exit")]);
	expect({ code, stderr }).toEqual({ code: 1, stderr: expect.stringContaining(warning) });
});

it("a node warns that tells may be lost when a thread with actors dies", async () => {
	using project = userProject({ "printer.js": PRINTER, "app.js": jam("exit", "await watchActor(printer).next();") });
	const { stderr } = await project.skein("run", "app.js");
	expect(stderr).toMatch(/SKEIN_ACTOR_GONE.* a thread with actors has ended.* tells in their mailboxes are lost/);
});

it("a program warns that tells may be lost if a thread with actors is blocked at its shutdown", async () => {
	const rest = `await (await import("skein")).Runtime.current().shutdown({ grace: "1s" });`;
	using project = userProject({ "printer.js": PRINTER, "app.js": jam("block", rest) });
	const { code, stderr } = await project.skein("run", "app.js");
	expect({ code, stderr }).toEqual({ code: 0, stderr: expect.stringContaining("tells in their mailboxes are lost") });
});
