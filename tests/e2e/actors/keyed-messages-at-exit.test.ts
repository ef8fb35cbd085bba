/** Messages between keyed actors keep a finished program alive while they follow each other without a gap, and only then. */
import { expect, it } from "vitest";
import { userProject } from "../../support/user-project.js";

const PROGRAM = `
import { mock } from "node:test";
import { threadId } from "node:worker_threads";
import { actor, actorOf, currentActor, spawnActor, tell } from "skein";

const SENDERS = {
	tell: (to) => tell(to).add(),
	call: (to) => to.add(),
	relay: (to) => tell(actorOf(Peer, "relay")).relay(to),
};

export class Peer {
	seen = 0;
	thread() { return threadId; }
	count() { return this.seen; }
	async link(next) { this.next = next; await next.thread(); }
	tick(kind, to) { currentActor().every(5, () => SENDERS[kind](to)); }
	tickThrough(relay, to) { currentActor().every(50, () => tell(relay).relay(to)); }
	linger() { currentActor().after(400, () => console.log("done")); }
	add() { this.seen += 1; }
	tellSoon(to) { setTimeout(() => tell(to).tellOn(10_000, 0), 4); }
	relay(to) { tell(to).add(); }
	async tellOn(left, microtasks) {
		for (let step = 0; step < microtasks; step += 1) await null;
		if (left > 0) tell(this.next).tellOn(left - 1, microtasks);
		else console.log("done");
	}
	async callOften(times) {
		for (let left = times; left > 0; left -= 1) {
			await this.next.add();
			for (let step = 0; step < 200; step += 1) await null;
		}
		// The end of the program would have replaced that activation.
		if ((await this.next.count()) === times) console.log("done");
	}
}
actor(Peer);

const [, , scenario, kind] = process.argv;
const peers = Array.from({ length: 16 }, (_, index) => actorOf(Peer, String(index)));
const threads = await Promise.all(peers.map((peer) => peer.thread()));
const [first] = peers;
const second = peers.find((_, index) => index > 0 && (threads[index] === threads[0]) === (kind === "one thread"));
await first.link(second);
await second.link(first);
// The node acknowledges a tell without waiting for the microtasks of its method, and the first tells to another thread take that path.
if (scenario === "tells") await first.tellOn(10_000, kind === "one thread" ? 200 : 0);
else if (scenario === "timer") await spawnActor(Peer).tellSoon(first);
else if (scenario === "calls") tell(first).callOften(10_000);
else if (scenario === "spawned relay") {
	const relay = spawnActor(Peer);
	await first.tickThrough(relay, second);
	await relay.linger();
} else if (scenario === "fake timers") {
	await first.callOften(10);
	mock.timers.enable();
} else {
	const target = scenario === "spawned" ? spawnActor(Peer) : first;
	for (const peer of peers.slice(1)) await peer.tick(kind, target);
	while ((await target.count()) < 500);
	console.log("done");
}
`;

async function run(threads: number, ...args: string[]): Promise<unknown> {
	using project = userProject({ "app.js": PROGRAM }, threads);
	const { code, stdout, stderr } = await project.node("--import", "skein/register", "app.js", ...args);
	return { code, stdout, stderr };
}

const DONE = { code: 0, stdout: "done\n", stderr: "" };

it.each([
	["tell", "keyed"],
	["call", "keyed"],
	["relay", "keyed"],
	["tell", "spawned"],
	["call", "spawned"],
])("a program ends although timers of keyed actors %s a %s actor thousands of times a second", async (kind, target) => {
	expect(await run(6, target, kind)).toEqual(DONE);
});

it("a program ends although a spawned actor passes on each tick of a keyed actor, and was busy for many of them", async () => {
	expect(await run(2, "spawned relay", "two threads")).toEqual(DONE);
});

it.each([
	["tells", "one thread"],
	["tells", "two threads"],
	["calls", "one thread"],
])("a finished program waits for a chain of %s between keyed actors of %s", async (scenario, kind) => {
	expect(await run(2, scenario, kind)).toEqual(DONE);
});

it("a finished program waits for a chain of tells that the last timer of a spawned actor starts", async () => {
	expect(await run(2, "timer", "two threads")).toEqual(DONE);
});

it("a program ends although it has left fake timers on while its actors called each other", async () => {
	expect(await run(1, "fake timers", "one thread")).toEqual(DONE);
});
