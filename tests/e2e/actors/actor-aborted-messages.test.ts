// What remains of the work of a message that is aborted, and of an actor whose disposer throws. The cluster is simulated.
import {
	type ActorRef,
	actor,
	actorLog,
	actorOf,
	actorState,
	currentActor,
	distributed,
	spawnFn,
	stopActor,
	tell,
	topic,
} from "skein";
import { createTestCluster, type TestCluster } from "skein/testing";
import { afterEach, beforeEach, expect, it, vi } from "vitest";

const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));
/** What the actors did, wherever they live: all nodes are in this process. */
const notes: string[] = [];

@actor()
class Audit {
	constructor(readonly key: string) {}
	note(text: string): void {
		notes.push(text);
	}
	async echo(text: string): Promise<string> {
		await pause(2_000);
		return text;
	}
}

@actor({ reentrant: ["ask"] })
class Room {
	readonly guests = actorState(0);
	readonly visits = actorLog((count: number, _name: string) => count + 1, 0);
	constructor(readonly key: string) {}
	async *stay(): AsyncGenerator<string> {
		await this.guests.update((count) => count + 1);
		tell(actorOf(Audit, "audit")).note("joined");
		try {
			for (;;) {
				yield "hello";
				await pause(100);
			}
		} finally {
			await this.guests.update((count) => count - 1);
			await this.visits.add("ann");
			await currentActor<Room>().remind("close", "1s");
			tell(actorOf(Audit, "audit")).note("left");
		}
	}
	close(): void {
		notes.push("closed");
	}
	async order(): Promise<void> {
		await pause(1_000);
		tell(actorOf(Audit, "audit")).note("ordered");
		void topic("orders").publish("tea");
	}
	async ask(text: string): Promise<string> {
		return await actorOf(Audit, "audit").echo(text);
	}
	async askTwice(): Promise<string[]> {
		const [first, second] = [currentActor<Room>().ref.ask("first"), currentActor<Room>().ref.ask("second")];
		await pause(1_000);
		first.abort();
		return (await Promise.all([first.outcome(), second.outcome()])).map(({ status }) => status);
	}
	admit(guests: number): void {
		for (let guest = 0; guest < guests; guest += 1) this.guests.update((count) => count + 1).catch(() => undefined);
		void stopActor(currentActor().ref);
	}
	read(): number[] {
		return [this.guests.value, this.visits.value];
	}
	[Symbol.dispose](): void {
		if (this.key === "broken") throw new Error("the socket is closed");
	}
}

const tellLate = distributed(async (audit: ActorRef<Audit>): Promise<void> => {
	await pause(1_000);
	tell(audit).note("late");
});

let cluster: TestCluster;
beforeEach(() => {
	notes.length = 0;
	cluster = createTestCluster({ nodes: 1, seed: 1 });
});
afterEach(async () => {
	await cluster[Symbol.asyncDispose]();
	vi.restoreAllMocks();
});

it("a stream saves, sets a reminder and tells in its `finally` after its reader has left", () =>
	cluster.program.run(async () => {
		const room = actorOf(Room, "lobby");
		for await (const _ of room.stay()) break;
		await cluster.advance("3s");
		await stopActor(room);
		expect(await room.read()).toEqual([0, 1]);
		expect(notes).toEqual(["joined", "left", "closed"]);
	}));

it("the tells and topic values of an actor are delivered although its message was aborted", () =>
	cluster.program.run(async () => {
		const orders = topic<string>("orders").subscribe();
		void orders.next().then(({ value }) => notes.push(value));
		const call = actorOf(Room, "lobby").order();
		await cluster.advance("500ms");
		call.abort();
		await call.outcome();
		await cluster.advance("1s");
		expect(notes.toSorted()).toEqual(["ordered", "tea"]);
		await orders.return();
	}));

it("a tell of an aborted function is a dead letter", () =>
	cluster.program.run(async () => {
		const printed = vi.spyOn(console, "log").mockImplementation(() => undefined);
		const call = spawnFn(tellLate, actorOf(Audit, "audit"));
		await cluster.advance("500ms");
		call.abort();
		await call.outcome();
		await cluster.advance("1s");
		expect(notes).toEqual([]);
		expect(printed.mock.calls.join()).toContain("note: the tell was dropped");
		expect(cluster.runtimeOf("node-1")!.metrics().deadLetters).toBe(1);
	}));

it("a call is not aborted with another message that has located the same actor", () =>
	cluster.program.run(async () => {
		expect(await actorOf(Room, "lobby").askTwice()).toEqual(["cancelled", "ok"]);
	}));

it("an actor whose disposer throws completes the saves that nobody awaits", () =>
	cluster.program.run(async () => {
		vi.spyOn(console, "error").mockImplementation(() => undefined);
		const room = actorOf(Room, "broken");
		await room.admit(100);
		await cluster.advance("3s");
		expect(await room.read()).toEqual([100, 0]);
	}));
