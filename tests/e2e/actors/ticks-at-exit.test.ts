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
		if (left % 3 === 0) await sleep(2);
		// A blocked thread responds only after it has passed the work on.
		else Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 15);
		tell(next).pass(left - 1, [...others, next]);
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

it.each([...SENDERS, ["sleeper", "tell"], ["broadcaster", "tell"]] as const)(
	"a program ends although a keyed actor's fast %s reaches a spawned relay by a %s",
	async (timer, route) => {
		expect(await run(PROGRAM, 2, timer, route)).toEqual({ code: 0, stdout: "", stderr: "" });
	},
);

it.each(SENDERS)("a chain of tells is finished while a keyed actor's %s sends by a %s", async (timer, route) => {
	expect(await run(PROGRAM, 2, timer, route, "100")).toEqual({ code: 0, stdout: "saved\n", stderr: "" });
});

/** Two stages in other threads than the keyed `Log` take turns, until they find its flag set or have run 300 times. */
const pipeline = (log: string): string => `
import { threadId } from "node:worker_threads";
import { actor, actorOf, actorState, currentActor, spawnActor, tell } from "skein";

${log}
actor(Log);

export class Stage {
	thread() { return threadId; }
	async run(left, flag, log, next) {
		await log.add();
		Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100);
		if (left > 1 && Atomics.load(flag, 0) === 0) tell(next).run(left - 1, flag, log, currentActor().ref);
	}
}
actor(Stage);

const log = actorOf(Log, "job");
const byThread = new Map([[await log.thread(), log]]);
while (byThread.size < 3) {
	const stage = spawnActor(Stage);
	byThread.getOrInsert(await stage.thread(), stage);
}
const [, first, second] = byThread.values();
const flag = new Int32Array(new SharedArrayBuffer(4));
await log.start(flag, first);
tell(first).run(300, flag, log, second);
`;

/** The first stage during which the ticks pause is the last one. */
const FLUSHING_LOG = `export class Log {
	thread() { return threadId; }
	add() { Atomics.add(this.unflushed, 0, 1); }
	start(unflushed, stage) {
		this.unflushed = unflushed;
		let hasSent = false;
		currentActor().every(5, () => {
			Atomics.store(unflushed, 0, 0);
			// Only a timer that has sent something pauses.
			if (!hasSent) tell(stage).thread();
			hasSent = true;
		});
	}
	[Symbol.dispose]() { console.log("unflushed:", Atomics.load(this.unflushed, 0)); }
}`;

it("a tick that is held during the last stage of a pipeline runs before the program ends", async () => {
	expect(await run(pipeline(FLUSHING_LOG), 3)).toEqual({ code: 0, stdout: "unflushed: 0\n", stderr: "" });
});

/** The stages end once the debounce and two saves have run while the timer that sends has not. */
const SAVING_LOG = `export class Log {
	saves = actorState(0);
	ticks = 0;
	thread() { return threadId; }
	start(isDone, stage) {
		this.isDone = isDone;
		currentActor().every(1, () => {
			if (this.ticks++ === 0) tell(stage).thread();
		});
		currentActor().every(5, () => this.saves.update((count) => count + 1));
	}
	add() {
		const [ticks, saves] = [this.ticks, this.saves.value];
		currentActor().after(60, () => {
			if (this.ticks === ticks && this.saves.value >= saves + 2) Atomics.store(this.isDone, 0, 1);
		});
	}
	[Symbol.dispose]() { console.log("ran during a pause:", Atomics.load(this.isDone, 0) === 1); }
}`;

it("a debounce and a timer that only saves run during a pause", async () => {
	expect(await run(pipeline(SAVING_LOG), 3)).toEqual({ code: 0, stdout: "ran during a pause: true\n", stderr: "" });
});
