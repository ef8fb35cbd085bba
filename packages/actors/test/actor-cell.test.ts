// Facts about actors.
import type { RunningTask } from "@skein/runtime/seam";
import { describe, expect, it } from "vitest";
import { actor } from "../src/actor.js";
import type { ActorEnd } from "../src/actor-call.js";
import { ActorCell, type ActorMethod, ActorTurn } from "../src/actor-cell.js";

class Room {}
actor(Room, { id: "test/Room", module: import.meta.url, timeout: 0 });

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** Makes an actor, and records the reports of its end. */
function createActor(instance: object = {}) {
	const ends: ActorEnd[] = [];
	const stay = { home: "a", key: 0, ended: (_: ActorCell, end: ActorEnd) => void ends.push(end) };
	const cell = new ActorCell({ id: "1", name: "Room", node: "a", generation: 1, of: Room, stay });
	cell.instance = instance;
	const createTurn = (task: Partial<RunningTask> = {}): ActorTurn => {
		const whole = { aborted: false, enter: (body: () => unknown) => body(), fail: () => true, ...task };
		return Object.assign(new ActorTurn(cell, whole as RunningTask), { method: "say" });
	};
	const send = (method: ActorMethod, task?: Partial<RunningTask>): unknown => cell.send(createTurn(task), method, []);
	const beside = (method: ActorMethod, task?: Partial<RunningTask>): unknown =>
		cell.beside(createTurn(task), method, []);
	const { task } = createTurn({ successor: () => createTurn().task });
	const stop = (drain: boolean): Promise<void> => cell.stop(drain, task);
	return { cell, ends, send, beside, stop };
}

/** Makes a message that ends when the test says so. */
function message(log: string[], name: string): { run: () => Promise<string>; end: () => void } {
	let end = (): void => undefined;
	const ended = new Promise<void>((resolve) => {
		end = resolve;
	});
	const run = async (): Promise<string> => {
		log.push(`${name} begins`);
		await ended;
		log.push(`${name} ends`);
		return name;
	};
	return { run, end: () => end() };
}

describe("a mailbox", () => {
	it("runs one message at a time, in the order in which they came", async () => {
		const log: string[] = [];
		const { send } = createActor();
		const [a, b] = [message(log, "a"), message(log, "b")];
		const sent = [send(a.run), send(b.run), send(() => log.push("c"))];
		b.end();
		await turn();
		expect(log).toEqual(["a begins"]);
		a.end();
		expect(await Promise.all(sent)).toEqual(["a", "b", 5]);
		expect(log).toEqual(["a begins", "a ends", "b begins", "b ends", "c"]);
	});

	it("gives an error to the sender of the message, and continues", async () => {
		const { send } = createActor();
		const fail = async (): Promise<never> => {
			await turn();
			throw new RangeError("too loud");
		};
		const [failed, after] = [send(fail), send(() => "next")];
		await expect(failed).rejects.toThrow(new RangeError("too loud"));
		expect(await after).toBe("next");
		expect(() => send(() => JSON.parse("{"))).toThrow(SyntaxError);
		expect(send(() => 1)).toBe(1);
	});

	it("refuses the first message beyond its capacity", async () => {
		const { send, stop } = createActor();
		const first = message([], "first");
		void send(first.run);
		const waiting = Array.from({ length: 10_000 }, (_, i) => send(() => i));
		expect(() => send(() => "late")).toThrow(/the mailbox of the actor Room is full \(10000 messages\)/);
		first.end();
		await stop(true);
		expect(await Promise.all(waiting)).toEqual(Array.from({ length: 10_000 }, (_, i) => i));
	});

	it("skips a message whose caller gave up while it waited", async () => {
		const log: string[] = [];
		const { send } = createActor();
		const first = message(log, "first");
		void send(first.run);
		const given = send(() => log.push("never"), { aborted: true });
		first.end();
		await given;
		expect(log).toEqual(["first begins", "first ends"]);
	});
});

describe("the end of an actor", () => {
	it("comes after the running message, then its clean-up, and refuses queued messages", async () => {
		const log: string[] = [];
		const { ends, send, stop } = createActor({ [Symbol.asyncDispose]: async () => void log.push("cleaned up") });
		const first = message(log, "first");
		const [running, waiting] = [send(first.run), send(() => log.push("never"))];
		const stopped = stop(false);
		expect(() => send(() => 1)).toThrow(/the actor Room has ended/);
		// A moving actor may refuse thousands of tells, and a stack would be the largest cost of each.
		expect(() => send(() => 1)).toThrow(expect.objectContaining({ stack: expect.not.stringContaining("\n") }));
		first.end();
		await expect(waiting).rejects.toMatchObject({ code: "SKEIN_ACTOR_GONE" });
		await stopped;
		await stop(false);
		expect([await running, log, ends]).toEqual([
			"first",
			["first begins", "first ends", "cleaned up"],
			[{ reason: "stopped" }],
		]);
	});

	it("drains its mailbox when it is asked to", async () => {
		const { send, stop } = createActor();
		const first = message([], "first");
		const sent = [send(first.run), send(() => "second")];
		const stopped = stop(true);
		first.end();
		expect(await Promise.all(sent)).toEqual(["first", "second"]);
		await stopped;
	});

	it("does not finish draining its mailbox when it is stopped", async () => {
		const log: string[] = [];
		const { send, stop } = createActor({ [Symbol.dispose]: () => log.push("cleaned up") });
		const first = message(log, "first");
		const [running, waiting] = [send(first.run), send(() => log.push("never"))];
		const stopped = [stop(true), stop(false)];
		await expect(waiting).rejects.toMatchObject({ code: "SKEIN_ACTOR_GONE" });
		expect(log).toEqual(["first begins"]);
		first.end();
		await Promise.all([running, ...stopped]);
		expect(log).toEqual(["first begins", "first ends", "cleaned up"]);
	});

	it("waits for methods that run concurrently with the messages, and fails streams", async () => {
		const log: string[] = [];
		const { beside, stop } = createActor({ [Symbol.dispose]: () => log.push("cleaned up") });
		const first = message(log, "first");
		const running = beside(first.run);
		beside(async function* () {}, { fail: (error) => log.push((error as Error).message) > 0 });
		const stopped = stop(false);
		await turn();
		first.end();
		await Promise.all([running, stopped]);
		expect(log).toEqual([
			"first begins",
			"first ends",
			"cleaned up",
			"the actor Room stopped while it was handling the call",
		]);
	});

	it("has the error of a clean-up that fails", async () => {
		const error = new Error("no");
		const { ends, stop } = createActor({ [Symbol.dispose]: () => Promise.reject(error) });
		await stop(false);
		expect(ends).toEqual([{ reason: "crashed", error }]);
	});

	it("does not wait when it is killed, and runs no clean-up", async () => {
		const log: string[] = [];
		const { cell, ends, send } = createActor({ [Symbol.dispose]: () => log.push("cleaned up") });
		const failures: unknown[] = [];
		void send(message(log, "endless").run, { fail: (error) => failures.push(error) > 0 });
		const waiting = send(() => 1);
		cell.end({ reason: "killed" });
		expect(ends).toEqual([{ reason: "killed" }]);
		await expect(waiting).rejects.toMatchObject({ code: "SKEIN_ACTOR_GONE", details: { actor: "1" } });
		expect(failures).toMatchObject([{ code: "SKEIN_ACTOR_GONE", details: {} }]);
		expect(log).toEqual(["endless begins"]);
	});
});
