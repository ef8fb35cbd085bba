// Tests keyed actors under random schedules of faults, with a store whose delays vary, in simulated time.
// `SKEIN_TEST_STORE_SEEDS=1-500` runs further schedules.
import { createSeededRandom } from "@skein/testkit";
import { expect, it, vi } from "vitest";
import { actorOf, eventsOf, tell } from "../src/index.js";
import { createTestCluster, type TestCluster } from "../src/testing.js";
import { type FakeStore, useFakeStore } from "./fake-store.js";
import { Alarm, items, ledgerAt, Relay, rung, Subscriber } from "./slow-store-actors.js";
import { sleep } from "./virtual-sleep.js";

const [FIRST = 1, LAST = FIRST] = (process.env.SKEIN_TEST_STORE_SEEDS ?? "1-3").split("-").map(Number);
/** These have found a fault. With 114, the lookup that should activate a subscriber on another node got its earlier address. */
const FOUND = [114];
const SEEDS = [...new Set([...Array.from({ length: LAST - FIRST + 1 }, (_, at) => FIRST + at), ...FOUND])];
const NODES = ["node-1", "node-2", "node-3"];
const LEDGERS = [0, 1, 2, 3];
const FAULTS = 6;
const TICK_MS = 200;

interface World {
	readonly cluster: TestCluster;
	readonly store: FakeStore;
	/** A whole number from 0 to `limit` - 1. */
	below(limit: number): number;
	/** Lets time pass, while the program sends messages. */
	work(time: number): Promise<void>;
}

type Fault = (world: World, node: string) => Promise<void>;

/** Stops so many nodes at once. */
const restartAfter =
	(grace: number, count = 1): Fault =>
	async ({ cluster, below, work }, first) => {
		const nodes = [first, ...NODES.filter((node) => node !== first)].slice(0, count);
		let isOver = false;
		const stopped = Promise.all(nodes.map((node) => cluster.runtimeOf(node)!.shutdown({ grace }))).finally(
			() => (isOver = true),
		);
		while (!isOver) await work(TICK_MS);
		await stopped;
		for (const node of nodes) cluster.kill(node);
		await work(below(3_000));
		for (const node of nodes) cluster.restart(node);
	};

const lasting =
	(begin: (world: World, node: string) => unknown, end: typeof begin): Fault =>
	async (world, node) => {
		begin(world, node);
		await world.work(world.below(25_000));
		end(world, node);
	};

const ORDERLY: readonly Fault[] = [restartAfter(60_000), restartAfter(60_000, 2)];
const ANY: readonly Fault[] = [
	...ORDERLY,
	restartAfter(0),
	restartAfter(500),
	lasting(
		({ cluster }, node) => cluster.kill(node),
		({ cluster }, node) => cluster.restart(node),
	),
	lasting(
		({ cluster }, node) => cluster.pause(node),
		({ cluster }, node) => cluster.resume(node),
	),
	lasting(
		({ cluster }, node) => cluster.partition([node]),
		({ cluster }) => cluster.heal(),
	),
	lasting(
		({ store }) => (store.isDown = true),
		({ store }) => (store.isDown = false),
	),
];

/** The program. It sends numbered items, and records what was told or acknowledged. */
class Client {
	readonly sent = LEDGERS.map(() => ({ save: [] as number[], log: [] as number[], note: [] as number[] }));
	readonly published: number[] = [];
	readonly alarms: string[] = [];
	readonly events = LEDGERS.map(() => [] as number[]);
	readonly errors: string[] = [];
	readonly calls: Promise<unknown>[] = [];

	async start(): Promise<void> {
		for (const at of LEDGERS) {
			const listener = eventsOf<number>(ledgerAt(at));
			await listener.ready;
			const listen = async (): Promise<void> => {
				for await (const event of listener) this.events[at]!.push(event);
			};
			listen().catch((error) => this.errors.push(String(error)));
		}
		await this.readSubscribers();
	}

	readSubscribers(): Promise<number[][]> {
		return Promise.all(LEDGERS.map((at) => actorOf(Subscriber, String(at)).read()));
	}

	send(below: World["below"]): void {
		const [at, item] = [below(LEDGERS.length), this.published.length];
		const sent = this.sent[at]!;
		if (at < 2) tell(ledgerAt(at)).note(item);
		else tell(actorOf(Relay, String(at))).note(at, item);
		sent.note.push(item);
		this.published.push(item);
		this.#track(items.publish(item), () => undefined);
		const kind = (["save", "log", "alarm"] as const)[below(6)];
		const key = String(item);
		if (kind === "alarm") this.#track(actorOf(Alarm, key).set(below(20_000)), () => this.alarms.push(key));
		else if (kind !== undefined) this.#track(ledgerAt(at)[kind](item), () => sent[kind].push(item));
	}

	#track(reply: PromiseLike<unknown>, onAcknowledged: () => unknown): void {
		this.calls.push(Promise.resolve(reply).then(onAcknowledged, (error) => this.errors.push(String(error))));
	}
}

/** Resolves with the client, and with what the actors have in the end. Checks that each acknowledged reminder has fired. */
async function run(seed: number, faults: readonly Fault[]) {
	using _warnings = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	using _logs = vi.spyOn(console, "log").mockImplementation(() => undefined);
	rung.clear();
	const random = createSeededRandom(seed);
	const below = (limit: number): number => Math.floor(random.next() * limit);
	const store = useFakeStore();
	const maxDelay = [20, 200, 800][seed % 3]!;
	store.afterSave = () => sleep(below(maxDelay));
	store.beforeLoad = () => {
		[store.loadTime, store.saveTime] = [below(maxDelay), below(maxDelay)];
	};
	await using cluster = createTestCluster({ nodes: NODES.length, seed });
	await cluster.advance("5s");
	const client = new Client();
	await cluster.program.run(() => client.start());
	const work = async (time: number): Promise<void> => {
		for (let left = time; left > 0; left -= TICK_MS) {
			cluster.program.run(() => client.send(below));
			await cluster.advance(TICK_MS);
		}
	};
	for (let left = FAULTS; left > 0; left -= 1) {
		await work(3_000 + below(10_000));
		await faults[below(faults.length)]!({ cluster, store, below, work }, NODES[below(NODES.length)]!);
	}
	await Promise.all([...client.calls, cluster.advance("3m")]);
	expect(Math.min(client.alarms.length, client.sent.flatMap(({ save }) => save).length)).toBeGreaterThan(5);
	expect(client.alarms.filter((key) => !rung.has(key))).toEqual([]);
	const kept = await cluster.program.run(() => Promise.all(LEDGERS.map((at) => ledgerAt(at).read())));
	const received = await cluster.program.run(() => client.readSubscribers());
	return { client, kept, received, errors: [...client.errors] };
}

it.for(SEEDS)("orderly restarts fail no call, and lose or reorder nothing (seed %i)", async (seed) => {
	const { client, kept, received, errors } = await run(seed, ORDERLY);
	expect(errors).toEqual([]);
	expect(kept).toEqual(client.sent);
	expect(received).toEqual(LEDGERS.map(() => client.published));
	expect(client.events).toEqual(client.sent.map(({ note }) => note));
});

it.for(SEEDS)("under any fault, what was acknowledged is kept, and nothing twice (seed %i)", async (seed) => {
	const { client, kept, received } = await run(seed, ANY);
	for (const [at, has] of kept.entries()) {
		const { save, log } = client.sent[at]!;
		expect(has.save.filter((item) => save.includes(item))).toEqual(save);
		expect(has.log.filter((item) => log.includes(item))).toEqual(log);
		for (const list of [...Object.values(has), received[at]!]) expect(list).toEqual([...new Set(list)]);
	}
});
