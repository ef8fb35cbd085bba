/** The promises of docs/ACTOR-SEMANTICS.md about the events of a keyed actor, for listeners that are fast, are slow, stop and resume. */
import type { Listening, ListenOptions } from "@skein/actors/served";
import { actor, actorOf, actorState, currentActor, distributed, eventsOf, place, type Runtime } from "skein";
import type { World } from "skein/testing";
import { expect } from "vitest";
import {
	type Change,
	crashAndJoin,
	drain,
	hasJoined,
	NODES,
	pauseUpTo,
	pick,
	stopAndJoin,
	tolerant,
} from "./changes.js";
import { endOf, numbers, type Proofs, pause, until, withoutFaults } from "./notes.js";

const ROOM = { actor: "promises/Room", key: "lobby" };
const RETAINED_EVENTS = 1_000;

/** What a gateway uses to resume from a position. The package does not export this file, which tools/bundle-package.mjs names. */
const LISTEN_FILE = new URL("../../../node_modules/skein/dist/internal/listen-to-actor.js", import.meta.url);
const { listenToActor }: { listenToActor(runtime: Runtime, options: ListenOptions): Listening } = await import(
	LISTEN_FILE.href
);

/** What one listener has seen. Events are the numbers from 0, in the order of their broadcasts. */
class Seen {
	readonly name: string;
	readonly events: number[] = [];
	/** It must get or count the events from this one on. */
	from = Number.POSITIVE_INFINITY;
	missed = 0;
	/** How many events had been broadcast when `missed` last rose. */
	gapAt = 0;
	/** How often it has resumed without knowing of any event. Each time may count as a gap. */
	blindResumes = 0;
	/** Reported changes of the series, each of which allows one step back. `eventsOf` shows no series, so there each gap counts. */
	changes = 0;
	/** The events that came after later ones, or again, and that no earlier change of the series accounts for. */
	readonly unexplained: number[] = [];

	constructor(name: string) {
		this.name = name;
		run.seen.push(this);
	}

	get hasLast(): boolean {
		return this.events.at(-1)! >= run.last;
	}

	add(events: readonly number[], missed: number, changes = missed): void {
		this.changes += changes;
		for (const event of events) {
			if (event <= this.events.at(-1)! && --this.changes < 0) this.unexplained.push(event);
			this.events.push(event);
		}
		this.missed += missed;
		if (missed > 0) this.gapAt = run.sent;
	}
}

let run: {
	sent: number;
	/** Listeners leave when they have this event or a later one. */
	last: number;
	isOver: boolean;
	hasFlooded: boolean;
	readonly withdrawn: Set<number>;
	readonly active: Set<Room>;
	readonly seen: Seen[];
};

class Room {
	readonly count = actorState(0);
	say(times: number): void {
		run.active.add(this);
		for (const _ of numbers(times)) currentActor().broadcast(run.sent++);
	}
	async save(fails: boolean): Promise<void> {
		await this.count.update((count) => {
			this.say(1);
			if (!fails) return count + 1;
			run.withdrawn.add(run.sent - 1);
			throw new Error("refused");
		});
	}
	[Symbol.dispose](): void {
		if (!run.isOver && Math.random() < 0.3) this.say(1);
		run.active.delete(this);
	}
}
actor(Room, { id: ROOM.actor, module: import.meta.url, idleTimeout: "300ms" });

async function talk(): Promise<void> {
	const room = actorOf(Room, ROOM.key);
	while (!run.isOver) {
		const floods = !run.hasFlooded && Math.random() < 0.005;
		run.hasFlooded ||= floods;
		if (floods) void endOf(room.say(RETAINED_EVENTS + 10));
		else void endOf(Math.random() < 0.7 ? room.say(pick([1, 1, 3])) : room.save(Math.random() < 0.3));
		await pauseUpTo(pick([20, 200, 3_000]));
	}
}

/** It takes up to `delay` milliseconds for each of its first events, and leaves after `max`. */
const read = distributed(async (name: string, delay: number, max: number): Promise<void> => {
	const seen = new Seen(name);
	const events = eventsOf<number>(actorOf(Room, ROOM.key));
	await events.ready;
	seen.from = run.sent;
	for await (const event of events) {
		seen.add([event], events.dropped - seen.missed);
		if (seen.events.length >= max || seen.hasLast) break;
		if (delay > 0 && seen.events.length < 100) await pauseUpTo(delay);
	}
});

async function readBriefly(): Promise<void> {
	while (!run.isOver) await Promise.all([read("brief", 0, pick([1, 5])), pauseUpTo(2_000)]);
}

/** Acts as a client of gateways. It often disconnects, and resumes from its position in any of these processes. */
async function resume({ cluster, program }: World, nodes: readonly string[]): Promise<void> {
	const seen = new Seen("resuming");
	let after: string | undefined;
	for (; !seen.hasLast; await pauseUpTo(5_000)) {
		const runtime = pick([program, ...nodes.map((node) => cluster.runtimeOf(node))]);
		if (runtime?.nodes()[0]?.draining !== false) continue;
		if (after?.endsWith(".0") === true) seen.blindResumes += 1;
		const onBatch: ListenOptions["onBatch"] = ({ events, missed, position }) => {
			if (after === undefined) seen.from = run.sent;
			const isOtherSeries = position.split(".")[0] !== after?.split(".")[0];
			const values = events.map(({ value }) => value as number);
			seen.add(values, missed, isOtherSeries && missed > 0 ? 1 : 0);
			after = position;
		};
		const listening = listenToActor(runtime, { ...ROOM, after, onBatch, onError: () => undefined });
		void endOf(listening.ready);
		await pauseUpTo(8_000);
		listening.close();
	}
}

/** Resolves when all listeners have a last event. It fails if they keep the room active, or if one waits forever. */
async function listenDuring(world: World, changes: readonly Change[]): Promise<void> {
	const last = Number.POSITIVE_INFINITY;
	run = { sent: 0, last, isOver: false, hasFlooded: false, withdrawn: new Set(), active: new Set(), seen: [] };
	const spared = pick(NODES);
	const crashes = changes.includes(crashAndJoin);
	let hasEnded = false;
	const listeners = Promise.all([
		read("fast", 0, last),
		read("slow", 300, last),
		endOf(place().onNode(spared).spawnFn(read, "task", 0, last)),
		readBriefly(),
		resume(world, crashes ? [spared] : NODES),
	]).finally(() => {
		hasEnded = true;
	});
	void pauseUpTo(300).then(talk);
	for (const _ of numbers(pick([1, 2, 3]))) {
		await pauseUpTo(3_000);
		const node = pick(NODES.filter((name) => name !== spared));
		await tolerant(pick(changes))(world, node);
		await until(`${node} joins`, () => hasJoined(world, node));
		await pause(pick([100, 2_300]));
	}
	run.isOver = true;
	if (!crashes) await until("the room is deactivated", () => run.active.size === 0);
	run.last = run.sent;
	await until("all listeners get a last event", async () => {
		await Promise.all([endOf(actorOf(Room, ROOM.key).say(1)), pause(1_000)]);
		return hasEnded;
	});
	await listeners;
	for (const { name, events } of run.seen)
		expect(
			events.filter((event) => run.withdrawn.has(event)),
			name,
		).toEqual([]);
}

function expectOnceAndInOrder({ name, events }: Seen): void {
	expect(
		events.filter((event, at) => event <= events[at - 1]!),
		`${name}: late or repeated`,
	).toEqual([]);
}

function lostBy({ events, from }: Seen): number[] {
	const received = new Set(events);
	return numbers(events.at(-1) ?? 0).flatMap((next) => (next > from && !received.has(next - 1) ? [next - 1] : []));
}

async function expectExactCounts(world: World): Promise<void> {
	await listenDuring(world, [stopAndJoin, drain]);
	for (const seen of run.seen) {
		const { name, events, from, missed, blindResumes } = seen;
		expectOnceAndInOrder(seen);
		const lost = lostBy(seen);
		expect(
			lost.filter((event) => !run.withdrawn.has(event) && event >= run.sent - RETAINED_EVENTS),
			name,
		).toEqual([]);
		expect(missed, name).toBeGreaterThanOrEqual(lost.length);
		// It may also have counted events that were on their way when it began or left.
		const outside = [...run.withdrawn].filter((event) => event < from || event > events.at(-1)!);
		expect(missed, name).toBeLessThanOrEqual(lost.length + outside.length + blindResumes);
	}
}

async function expectGapsReported(world: World): Promise<void> {
	await listenDuring(world, [stopAndJoin, drain, crashAndJoin]);
	// The docs name this exception: two series can overlap, and each change between them is a gap.
	const mayOverlap = world.faults().some(({ kind }) => kind === "partition" || kind === "freeze");
	for (const seen of run.seen) {
		if (!mayOverlap) expectOnceAndInOrder(seen);
		expect(seen.unexplained, `${seen.name}: late or repeated, without a gap for it`).toEqual([]);
		if (seen.name !== "resuming") expect(new Set(seen.events).size, `${seen.name}: repeated`).toBe(seen.events.length);
		expect(
			lostBy(seen).filter((event) => event >= seen.gapAt),
			`${seen.name}: lost without a report`,
		).toEqual([]);
	}
}

export const EVENT_PROOFS: Proofs = {
	"Order of events: planned moves": withoutFaults(expectExactCounts),
	"Order of events": expectGapsReported,
};
