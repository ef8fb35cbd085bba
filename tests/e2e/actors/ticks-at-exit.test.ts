/** Work that only the timers of keyed actors cause does not keep a finished program alive, and does not hide the work that the program has started. */
import { expect, it } from "vitest";
import { userProject } from "../../support/user-project.js";

const PROGRAM = `
import { setTimeout as sleep } from "node:timers/promises";
import { threadId } from "node:worker_threads";
import { actor, actorOf, actorState, currentActor, distributed, eventsOf, spawnActor, spawnFn, tell } from "skein";

export const forward = distributed((relay, to) => tell(relay).relay(to));
const ROUTES = {
	tell: (relay, to) => tell(relay).relay(to),
	call: (relay, to) => relay.relay(to),
	task: (relay, to) => spawnFn(forward, relay, to),
};

export class Peer {
	seen = 0;
	thread() { return threadId; }
	count() { return this.seen; }
	add() { this.seen += 1; }
	relay(to) { tell(to).add(); }
	tick(route, relay, to) { currentActor().every(2, () => ROUTES[route](relay, to)); }
	loop(route, relay, to) {
		currentActor().after(2, async () => {
			await ROUTES[route](relay, to);
			this.loop(route, relay, to);
		});
	}
	sleeper(route, relay, to) {
		void (async () => {
			for (;;) {
				await new Promise((wake) => currentActor().after(2, wake));
				await ROUTES[route](relay, to);
			}
		})();
	}
	interval(route, relay, to) { setInterval(() => ROUTES[route](relay, to), 2).unref(); }
	debounce(route, relay, to) {
		ROUTES[route](relay, to);
		currentActor().after(2, () => tell(currentActor().ref).debounce(route, relay, to));
	}
	async broadcaster(route, relay, to) {
		await actorOf(Peer, "listener").listen(route, relay, to);
		currentActor().every(2, () => currentActor().broadcast("tick"));
	}
	listen(route, relay, to) {
		void (async () => {
			for await (const _ of eventsOf(actorOf(Peer, "sender"))) ROUTES[route](relay, to);
		})();
	}
	async pass(left, [next, ...others]) {
		if (left === 0) return tell(actorOf(Result, "chain")).finish();
		const passOn = () => tell(next).pass(left - 1, [...others, next]);
		if (left % 4 === 0) return void setTimeout(passOn, 2);
		if (left % 4 === 1) await sleep(2);
		// A blocked thread responds only after it has passed the work on.
		else Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 15);
		passOn();
	}
}
actor(Peer);

export class Result {
	isDone = actorState(false);
	async finish() {
		await this.isDone.update(() => true);
		console.log("saved");
	}
}
actor(Result);

const [, , timer, route, steps] = process.argv;
const [relay, to] = [spawnActor(Peer), actorOf(Peer, "receiver")];
await actorOf(Peer, "sender")[timer](route, relay, to);
while ((await to.count()) < 50);
if (steps !== undefined) {
	let other;
	do other = spawnActor(Peer);
	while ((await other.thread()) === (await relay.thread()));
	tell(relay).pass(Number(steps), [other, relay]);
}
`;

async function run(program: string, threads: number, ...args: string[]): Promise<unknown> {
	const config = JSON.stringify({ actors: { store: "memory:" } });
	using project = userProject({ "app.js": program, "skein.config.json": config }, threads);
	const { code, stdout, stderr } = await project.node("--import", "skein/register", "app.js", ...args);
	return { code, stdout, stderr };
}

const SENDERS = [
	["tick", "tell"],
	["tick", "call"],
	["tick", "task"],
	["loop", "tell"],
] as const;

it.each([...SENDERS, ...["sleeper", "interval", "debounce", "broadcaster"].map((timer) => [timer, "tell"] as const)])(
	"a program ends although a keyed actor's fast %s reaches a spawned relay by a %s",
	async (timer, route) => {
		expect(await run(PROGRAM, 2, timer, route)).toEqual({ code: 0, stdout: "", stderr: "" });
	},
);

it.each(SENDERS)("a chain of tells is finished while a keyed actor's %s sends by a %s", async (timer, route) => {
	expect(await run(PROGRAM, 2, timer, route, "100")).toEqual({ code: 0, stdout: "saved\n", stderr: "" });
});

it("a program whose actors run in the main thread, as under a debugger, ends although ticks reach a spawned relay", async () => {
	const program = `globalThis[Symbol.for("skein.ownThread")] = true;${PROGRAM}`;
	expect(await run(program, 1, "tick", "tell")).toEqual({ code: 0, stdout: "", stderr: "" });
});
