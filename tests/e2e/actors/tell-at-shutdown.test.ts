// Tests a program that sends tells from its main thread, and shuts down in the same turn.
import { expect, it } from "vitest";
import { userProject } from "../../support/user-project.js";

const ACTORS = `import { writeSync } from "node:fs";
import { actor } from "skein";
export class Printer {
	print(n) {
		writeSync(1, n + " ");
	}
}
actor(Printer, { id: "my-app/Printer", module: import.meta.url });`;

async function tellAndShutDown(options: string) {
	using project = userProject({
		"actors.js": ACTORS,
		"app.js": `import { actorOf, Runtime, spawnActor, tell } from "skein";
import { Printer } from "./actors.js";
const runtime = Runtime.current();
await actorOf(Printer, "active").print("first");
const receivers = { active: actorOf(Printer, "active"), starting: actorOf(Printer, "new"), spawned: spawnActor(Printer) };
for (const [name, receiver] of Object.entries(receivers)) for (const n of [1, 2]) tell(receiver).print(name + n);
await runtime.shutdown(${options});
console.log(runtime.metrics().deadLetters);`,
	});
	const { stdout, stderr } = await project.node("app.js");
	const [, ...words] = stdout.trim().split(" ");
	return { deadLetters: Number(words.pop()), handled: words.sort(), stderr };
}

it("the grace period covers tells that have not arrived yet", async () => {
	const handled = ["active1", "active2", "spawned1", "spawned2", "starting1", "starting2"];
	expect(await tellAndShutDown('{ grace: "60s" }')).toEqual({ deadLetters: 0, handled, stderr: "" });
});

it("without a grace period, those that are lost are counted", async () => {
	const { deadLetters, handled, stderr } = await tellAndShutDown("");
	// A tell whose arrival was not confirmed in time is counted, although it may have been handled.
	expect(deadLetters + handled.length).toBeGreaterThanOrEqual(6);
	expect(stderr).toContain("SKEIN_ACTOR_GONE");
});

it.for([true, false])("the last tell of a task is reported if it needs an activation (direct: %s)", async (direct) => {
	using project = userProject({
		"actors.js": ACTORS,
		"tasks.js": `import { existsSync, writeFileSync } from "node:fs";
import { setImmediate } from "node:timers/promises";
import { actorOf, distributed, tell } from "skein";
import { Printer } from "./actors.js";
export const report = distributed({ id: "my-app/report", module: import.meta.url }, async () => {
	writeFileSync("started", "");
	while (!existsSync("stopping")) await setImmediate();
	tell(actorOf(Printer, "new")).print("late");
});`,
		"app.js": `import { existsSync, writeFileSync } from "node:fs";
import { setImmediate } from "node:timers/promises";
import { createRuntime } from "skein";
import { report } from "./tasks.js";
const runtime = await createRuntime({ pool: { direct: ${direct} } });
const task = runtime.spawnFn(report);
while (!existsSync("started")) await setImmediate();
const stopped = runtime.shutdown({ grace: "60s" });
while (!runtime.nodes()[0].draining) await setImmediate();
writeFileSync("stopping", "");
await Promise.all([task, stopped]);
console.log(runtime.metrics().deadLetters);`,
	});
	const { stdout } = await project.node("app.js");
	expect(stdout).toMatch(/^my-app\/Printer "new": print: the tell was dropped: .*shutting down.*\n1\n$/);
});

/** Runs a program that has 3 tells in mailboxes and 2 in flight when it reaches `end`. */
async function endWithTells(end: string) {
	using project = userProject({
		"actors.js": `import { actor } from "skein";
export class Gate {
	wait() {
		return new Promise((resolve) => (this.resume = resolve));
	}
	open() {
		this.resume();
	}
	ping() {}
}
actor(Gate, { id: "my-app/Gate", module: import.meta.url, reentrant: ["open", "ping"] });`,
		"app.js": `import { spawnActor, tell } from "skein";
import { Gate } from "./actors.js";
const gate = spawnActor(Gate);
for (const _ of [1, 2, 3, 4, 5]) tell(gate).wait();
void gate.wait();
await gate.open();
await gate.ping();
for (const _ of [1, 2]) tell(spawnActor(Gate)).wait();
${end}`,
	});
	return await project.node("app.js");
}

it.for([
	["process.exit()", "process.exit();", { code: 0, signal: null }],
	["a signal that a program sends itself", "process.kill(process.pid);", { code: null, signal: "SIGTERM" }],
	[
		"a handler that raises its signal again",
		`process.once("SIGINT", (signal) => process.kill(process.pid, signal));
process.emit("SIGINT", "SIGINT");`,
		{ code: null, signal: "SIGINT" },
	],
] as const)("%s warns of the tells that are in mailboxes, and of those in flight", async ([, end, status]) => {
	const { code, signal, stderr } = await endWithTells(end);
	expect(stderr).toMatch(/exits with 3 tells in the mailboxes .*shutdown\(/);
	expect(stderr).toMatch(/exits with 2 tells in flight.*shutdown\(/);
	expect({ code, signal }).toEqual(status);
});

it("signals that do not end the program cause no warning, and Skein listens for none", async () => {
	const { stdout, stderr } = await endWithTells(`console.log(process.listenerCount("SIGTERM"));
process.on("SIGTERM", () => undefined);
for (const signal of [0, "SIGCONT", "SIGTERM"]) process.kill(process.pid, signal);
process.kill(process.getBuiltinModule("node:child_process").spawn("cat").pid, "SIGHUP");
process.kill(process.pid, "SIGKILL");`);
	expect({ stdout, stderr }).toEqual({ stdout: "0\n", stderr: "" });
});

it.for([
	[
		"is read-only",
		'Object.defineProperty(process, "kill", { writable: false });',
		"process.kill(process.pid, 0)",
		"true",
	],
	[
		"is a mock",
		'mock.method(process, "kill", () => true);',
		"process.kill(7) && process.kill.mock.calls[0].arguments",
		"[ 7 ]",
	],
])("a program with actors works if its process.kill %s", async ([, prepare, use, printed]) => {
	using project = userProject({
		"actors.js": ACTORS,
		"app.js": `import { mock } from "node:test";
import { spawnActor } from "skein";
import { Printer } from "./actors.js";
${prepare}
await spawnActor(Printer).print("started");
console.log(${use});`,
	});
	const { stdout, stderr } = await project.node("app.js");
	expect(stdout, stderr).toBe(`started ${printed}\n`);
});
