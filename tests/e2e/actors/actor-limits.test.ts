// Tests what happens when a method of an actor takes too long, on a simulated cluster, where time passes at once.
import {
	type ActorRef,
	actor,
	actorOf,
	actorState,
	actorsOf,
	type ClusterEvent,
	currentActor,
	currentTask,
	spawnActor,
	stopActor,
	supervise,
	tell,
} from "skein";
import { createTestCluster, type TestCluster } from "skein/testing";
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from "vitest";

/** What the actors of this test did. They are all in this process. */
let log: string[] = [];
const pause = (seconds: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, seconds * 1_000));
const never = (): Promise<void> => new Promise(() => undefined);

class Waiting {
	readonly #done: unknown[] = [];
	async hang(): Promise<void> {
		currentTask().signal.addEventListener("abort", () => log.push("asked to stop"));
		await never();
	}
	async work(seconds: number): Promise<string> {
		await pause(seconds);
		this.#done.push(seconds);
		return "worked";
	}
	async *count(): AsyncGenerator<number> {
		yield 1;
		await pause(40);
		yield 2;
	}
	note(value: unknown): unknown[] {
		this.#done.push(value);
		return [...this.#done];
	}
	hangLater(): void {
		currentActor().after("1s", () => this.hang());
	}
	async ask(other: ActorRef<Waiting>): Promise<string> {
		return other.work(33);
	}
}

@actor()
class Cart extends Waiting {
	readonly items = actorState<string[]>([]);
	async add(item: string): Promise<string[]> {
		this.items.value.push(item);
		await this.items.save();
		return this.items.value;
	}
	/** Changes the state in memory only. */
	put(item: string): void {
		this.items.value.push(item);
	}
	async saveLate(): Promise<void> {
		this.items.value = ["old"];
		await pause(60);
		await this.items.save().catch(({ code }) => log.push(code));
	}
}

@actor({ reentrant: ["work"] })
class Plain extends Waiting {
	spin(seconds: number): Promise<string> {
		return this.work(seconds);
	}
}

@actor({ restart: { limit: 1, within: "1h" } })
class Phoenix extends Waiting {}

@actor({ timeout: "2s", stopGrace: "1s", restart: { limit: 9, within: "1h" }, reentrant: ["work"] })
class Hasty extends Waiting {}

let cluster: TestCluster;
beforeEach(() => {
	log = [];
	cluster = createTestCluster({ nodes: 2, seed: 5 });
});
afterEach(() => cluster[Symbol.asyncDispose]());
const run = <T>(body: () => T): T => cluster.program.run(body);
const late = { code: "SKEIN_TASK_DEADLINE" };

/** Reads what the runtimes of the cluster tell of replaced actors from now on. */
function readReplaced(): ClusterEvent[] {
	const replaced: ClusterEvent[] = [];
	const read = async (events: AsyncIterable<ClusterEvent>): Promise<void> => {
		for await (const event of events) if (event.kind === "replaced") replaced.push(event);
	};
	for (const name of ["node-1", "node-2"]) void read(cluster.runtimeOf(name)!.events());
	void read(cluster.program.events());
	return replaced;
}

it("an actor by identity restarts from its saved state, and handles the waiting messages in order", async () => {
	const [cart, same] = run(() => [actorOf(Cart, "ann"), actorOf(Cart, "ann")] as const);
	await Promise.all([cart.add("pear"), same.note(0)]);
	const replaced = readReplaced();
	await expect(cart.hang()).rejects.toMatchObject(late);
	const answers = [cart.note(1), same.note(2), cart.note(3), same.add("fig")];
	tell(cart).note(4);
	expect(await Promise.all(answers)).toEqual([[1], [1, 2], [1, 2, 3], ["pear", "fig"]]);
	expect(await same.note(5)).toEqual([1, 2, 3, 4, 5]);
	expect(log).toEqual(["asked to stop"]);
	// The program and both nodes are notified of it.
	const reason = expect.stringMatching(/Cart "ann" is restarted: the method hang is still running 5000 ms after/);
	const event = { kind: "replaced", node: expect.stringMatching(/^node-/), reason };
	expect(replaced).toEqual([event, event, event]);
});

it("a method that is late, and for which nobody waits, keeps its instance until somebody calls", async () => {
	const cart = run(() => actorOf(Cart, "ann"));
	await expect(cart.work(50)).rejects.toMatchObject(late);
	await cluster.advance("30s");
	expect(await cart.note(1)).toEqual([50, 1]);
	await expect(cart.hang()).rejects.toMatchObject(late);
	const soon = cart.note(2);
	await cluster.advance("4s");
	expect(soon.isFinished()).toBe(false);
	expect(await soon).toEqual([2]);
	await expect(cart.hang()).rejects.toMatchObject(late);
	await cluster.advance("10s");
	const now = cart.note(3);
	await cluster.advance("1s");
	expect(now.isFinished()).toBe(true);
	expect(await now).toEqual([3]);
});

it("an instance that was replaced saves nothing any more", async () => {
	const cart = run(() => actorOf(Cart, "ann"));
	await cart.add("pear");
	await expect(cart.saveLate()).rejects.toMatchObject(late);
	expect(await cart.add("fig")).toEqual(["pear", "fig"]);
	await cluster.advance("1m");
	expect(log).toEqual(["SKEIN_ACTOR_GONE"]);
	expect(await cart.add("plum")).toEqual(["pear", "fig", "plum"]);
});

it("an actor that hangs while somebody stops it responds again", async () => {
	const cart = run(() => actorOf(Cart, "ann"));
	await expect(cart.hang()).rejects.toMatchObject(late);
	const stopped = run(() => stopActor(cart));
	expect(await cart.note(1)).toEqual([1]);
	await stopped;
});

it("an actor that is replaced while its node stops continues elsewhere, and no state is reported as unsaved", async () => {
	const printed = vi.spyOn(console, "log");
	onTestFinished(() => printed.mockRestore());
	const cart = run(() => actorOf(Cart, "ann"));
	await cart.add("pear");
	const { node } = (await run(() => actorsOf(Cart).next())).value!;
	await expect(cart.hang()).rejects.toMatchObject(late);
	await Promise.all([cart.put("fig"), cluster.runtimeOf(node)!.shutdown({ grace: "1m" })]);
	expect(await cart.add("plum")).toEqual(["pear", "fig", "plum"]);
	expect(printed.mock.calls).toEqual([]);
});

it("a spawned actor restarts by its `restart` option, and so does the child of a supervisor", async () => {
	const team = run(() => supervise({ children: { plain: [Plain] } }));
	const phoenix = run(() => spawnActor(Phoenix));
	for (const ref of [phoenix, team.children.plain]) {
		await ref.note("old");
		await expect(ref.hang()).rejects.toMatchObject(late);
		expect(await Promise.all([ref.note(1), ref.note(2)])).toEqual([[1], [1, 2]]);
	}
	// Its only restart is spent.
	await expect(phoenix.hang()).rejects.toMatchObject(late);
	await expect(phoenix.note(1)).rejects.toMatchObject({ code: "SKEIN_ACTOR_GONE" });
	await stopActor(team);
});

it("a spawned actor without restart continues, and a warning names the method", async () => {
	const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	const plain = run(() => spawnActor(Plain));
	await plain.note("old");
	await expect(plain.spin(50)).rejects.toMatchObject(late);
	expect(await plain.note(1)).toEqual(["old", 50, 1]);
	expect(warn.mock.calls.map(([message]) => message)).toEqual([
		expect.stringMatching(
			/Plain: the method spin is still running 5000 ms after it was asked to stop, and its mailbox is blocked/,
		),
	]);
	warn.mockRestore();
});

it("place().withTimeout gives all calls of an actor another limit, also those by a reference that was sent", async () => {
	const { program } = cluster;
	const [patient, hasty] = ["2m", "2s"].map((time) =>
		program
			.place()
			.withTimeout(time as "2m")
			.spawnActor(Phoenix),
	);
	expect(await patient!.work(33)).toBe("worked");
	expect(await program.place().withTimeout("2m").spawnActor(Plain).ask(patient!)).toBe("worked");
	await expect(hasty!.hang()).rejects.toThrow("within the 2000 ms");
});

it("tell, timers, streams and reentrant methods have no limit if the class names none", async () => {
	const plain = run(() => spawnActor(Plain));
	expect(await plain.work(50)).toBe("worked");
	const counted: number[] = [];
	for await (const n of plain.count()) counted.push(n);
	expect(counted).toEqual([1, 2]);
	tell(plain).spin(50);
	await cluster.advance("25s");
	expect(await plain.note(1)).toEqual([50, 50, 1]);
	expect(log).toEqual([]);
});

it("a limit that the class names counts for them, too", async () => {
	const hasty = run(() => spawnActor(Hasty));
	await expect(hasty.work(3)).rejects.toThrow("within the 2000 ms");
	await expect(
		hasty
			.count()
			.next()
			.then(() => hasty.hang()),
	).rejects.toMatchObject(late);
	await hasty.note(1);
	const seen: unknown[] = [];
	for (const begin of [() => tell(hasty).hang(), () => hasty.hangLater()]) {
		log = [];
		await begin();
		await cluster.advance("5s");
		seen.push([await hasty.note(1), log]);
	}
	expect(seen).toEqual([
		[[1], ["asked to stop"]],
		[[1], ["asked to stop"]],
	]);
});

it("a limit that is not a duration is refused where the class is declared", () => {
	expect(() => actor({ timeout: "soon" as "1s" })(class Room {})).toThrow(/Room: timeout/);
});
