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

it("process.exit() warns of the tells that are in mailboxes, and of those in flight", async () => {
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
process.exit();`,
	});
	const { code, stderr } = await project.node("app.js");
	expect(stderr).toMatch(/exits with 3 tells in the mailboxes .*shutdown\(/);
	expect(stderr).toMatch(/exits with 2 tells in flight.*shutdown\(/);
	expect(code).toBe(0);
});
