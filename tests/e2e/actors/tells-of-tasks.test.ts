// Tests how a stopping node counts the tells of its tasks.
import { expect, it } from "vitest";
import { userProject } from "../../support/user-project.js";

const TASKS = `import { existsSync, writeFileSync } from "node:fs";
import { setImmediate } from "node:timers/promises";
import { threadId } from "node:worker_threads";
import { actor, distributed, place, stopActor, tell } from "skein";
export class Counter {
	#count = 0;
	/** Keeps its thread from confirming further tells until their sender is blocked. */
	add() {
		while (!existsSync("blocked"));
		this.#count += 1;
	}
	thread() {
		return threadId;
	}
	read() {
		return this.#count;
	}
}
actor(Counter, { id: "my-app/Counter", module: import.meta.url });
// Tells take a ring only if no running task could abort them.
export const send = distributed({ id: "my-app/send", module: import.meta.url }, (counters, row) => {
	const sent = sendTo(counters, row);
	if (row.delivered < 64) return sent;
});
async function sendTo(counters, { delivered, lost, blocks }) {
	const [own, counter] = (await counters[0].thread()) === threadId ? counters : counters.toReversed();
	await stopActor(own);
	await counter.read();
	for (let i = 0; i < delivered; i += 1) tell(counter).add();
	await setImmediate();
	const pending = lost > 0 && place().withNodeSelector({ role: "spare" }).waitForNodes().spawnActor(Counter);
	for (let i = 0; i < lost; i += 1) tell(pending).add();
	writeFileSync("receiver", String(counters.indexOf(counter)));
	writeFileSync("blocked", "");
	while (blocks);
}`;

it.for([
	{ delivered: 3, lost: 0, blocks: true, grace: 500 },
	{ delivered: 3, lost: 2, blocks: true, grace: 0 },
	// Most of these take a ring to the thread of the actor.
	{ delivered: 500, lost: 0, blocks: true, grace: 500 },
	{ delivered: 500, lost: 2, blocks: true, grace: 500 },
	{ delivered: 500, lost: 2, blocks: false, grace: 0 },
	{ delivered: 3, lost: 0, blocks: false, grace: 0 },
])("$lost are dead letters, and $delivered that have arrived are not (blocks: $blocks, grace: $grace)", async (row) => {
	const app = `import { existsSync, readFileSync } from "node:fs";
import { setImmediate } from "node:timers/promises";
import { Runtime, spawnActor, spawnFn } from "skein";
import { Counter, send } from "./tasks.js";
const row = ${JSON.stringify(row)};
const runtime = Runtime.current();
// One in each thread.
const counters = [spawnActor(Counter), spawnActor(Counter)];
await Promise.all(counters.map((one) => one.read()));
void spawnFn(send, counters, row).outcome();
while (!existsSync("blocked")) await setImmediate();
const counter = counters[readFileSync("receiver", "utf8")];
while ((await counter.read()) < row.delivered);
await runtime.shutdown({ grace: row.grace });
console.log(runtime.metrics().deadLetters);`;
	using project = userProject({ "tasks.js": TASKS, "app.js": app }, 2);
	const { stdout, stderr } = await project.node("app.js");
	expect(stdout, stderr).toBe(`${row.lost}\n`);
	expect(stderr.match(/\d+ of its tasks' tells/g) ?? []).toEqual(row.lost > 0 ? ["2 of its tasks' tells"] : []);
});

const LOSER = `import { existsSync, writeFileSync } from "node:fs";
import { setImmediate } from "node:timers/promises";
import { threadId } from "node:worker_threads";
import { actor, distributed, place, tell } from "skein";
export class Loser {
	thread() {
		return threadId;
	}
	/** The tell is made after the message, so that it has no deadline. */
	lose() {
		const spare = place().withNodeSelector({ role: "spare" }).waitForNodes();
		void setImmediate().then(() => tell(spare.spawnActor(Loser)).thread());
	}
	hold() {
		while (!existsSync("blocked"));
	}
}
actor(Loser, { id: "my-app/Loser", module: import.meta.url });
export const lose = distributed({ id: "my-app/lose", module: import.meta.url }, async () => {
	new Loser().lose();
	await setImmediate();
});
export const outlast = distributed({ id: "my-app/outlast", module: import.meta.url, timeout: 2_000 }, async (both) => {
	const end = Date.now() + 2_100;
	const [own, other] = (await both[0].thread()) === threadId ? both : both.toReversed();
	await Promise.all([own.lose(), other.thread()]);
	tell(other).hold();
	await setImmediate();
	await setImmediate();
	writeFileSync("blocked", "");
	while (Date.now() < end);
});`;

it("a confirmation that comes after the deadline of its tell does not hide another tell", async () => {
	const app = `import { Runtime, spawnActor, spawnFn } from "skein";
import { Loser, outlast } from "./tasks.js";
const runtime = Runtime.current();
const both = [spawnActor(Loser), spawnActor(Loser)];
await Promise.all(both.map((one) => one.thread()));
await spawnFn(outlast, both).outcome();
await Promise.all(both.map((one) => one.thread()));
await runtime.shutdown({ grace: 500 });`;
	using project = userProject({ "tasks.js": LOSER, "app.js": app }, 2);
	const { stderr } = await project.node("app.js");
	expect(stderr).toContain("1 of its tasks' tells");
});

it.each([
	["an actor", "spawnActor(Loser).lose()", 500],
	["an actor", "spawnActor(Loser).lose()", 0],
	["a task", "spawnFn(lose)", 500],
	["a task", "spawnFn(lose)", 0],
])("a tell that %s in the main thread has lost delays no later stop or exit: %s, grace %i", async (_, call, grace) => {
	const app = `globalThis[Symbol.for("skein.ownThread")] = true;
const { createRuntime } = await import("skein");
const { Loser, lose } = await import("./tasks.js");
for (const [use, grace] of [[(at) => at.${call}, ${grace}], [(at) => at.spawnActor(Loser).thread(), 10_000]]) {
	const runtime = await createRuntime();
	await use(runtime.place());
	await runtime.shutdown({ grace });
	console.log(runtime.metrics().deadLetters, runtime.hasLostData);
}`;
	using project = userProject({ "tasks.js": LOSER, "app.js": app });
	const { stdout, stderr } = await project.node("app.js");
	expect(stdout, stderr).toBe("1 false\n0 false\n");
	expect(stderr.split("1 of its tasks' tells")[1]).not.toContain("did not finish");
});
