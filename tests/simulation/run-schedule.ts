/**
 * One random schedule: a program makes calls of several kinds while nodes die, stall and start again, and the network is partitioned, slow,
 * loses packets and repeats some. All of it comes from the seed.
 */
import { createHash } from "node:crypto";
import { createSeededRandom } from "@skein/testkit";
import { actor, actorOf, actorState, currentTask, distributed, type JoinHandle } from "skein";
import { createTestCluster, type TestCluster } from "skein/testing";
import { History } from "./history.js";

/** Simulated seconds after the last fault in which all nodes must know the same members. */
const AGREED_WITHIN = 60;
const CPUS = 4;
const KEYS = ["ann", "bob", "cid"];

/** All nodes are in this process, so functions can notify it. */
let history = new History();
/** How often each node was started. */
let starts = new Map<string, number>();
let isCalm = false;

const threadHere = (): string => {
	const { node } = currentTask();
	return `${node} (start ${starts.get(node) ?? 1})`;
};
const begin = (call: number): void => void history.begins.push({ call, thread: threadHere(), isCalm });
const work = async (milliseconds: number): Promise<void> => {
	const { signal } = currentTask();
	await new Promise<void>((resolve) => {
		setTimeout(resolve, milliseconds);
		signal.addEventListener("abort", () => resolve());
	});
};

const scheduledOnce = distributed(async (call: number, milliseconds: number): Promise<void> => {
	begin(call);
	if (milliseconds > 0) await work(milliseconds);
});
const scheduledAgain = distributed({ idempotent: true, retries: 5 }, async (call: number, milliseconds: number) => {
	begin(call);
	await work(milliseconds);
});
const scheduledWithCpus = distributed(
	{ resources: { cpu: 2 } },
	async (call: number, milliseconds: number): Promise<void> => {
		begin(call);
		const thread = threadHere();
		history.hold(thread, 2, CPUS);
		await work(milliseconds);
		history.hold(thread, -2, CPUS);
	},
);

@actor()
class ScheduledCount {
	readonly #count = actorState(0);
	async add(): Promise<number> {
		this.#count.value += 1;
		await this.#count.save();
		return this.#count.value;
	}
}

export interface ScheduleResult {
	readonly breaches: readonly string[];
	/** The same for the same seed. */
	readonly hash: string;
	readonly calls: number;
}

export async function runSchedule(seed: number): Promise<ScheduleResult> {
	const random = createSeededRandom(seed);
	const pick = (max: number): number => Math.floor(random.next() * max);
	const names = Array.from({ length: 3 + pick(3) }, (_, at) => `node-${at + 1}`);
	const some = (): string => names[pick(names.length)]!;
	history = new History();
	starts = new Map();
	isCalm = false;
	const events: string[] = [];
	const split = { strategy: "keep-majority" } as const;
	const repeats = seed % 4 === 0 ? 0.1 : 0;
	await using cluster = createTestCluster({ nodes: names.length, seed, loss: pick(2) * 3, repeats, split });
	const follow = async (handle: JoinHandle<unknown>, isIdempotent: boolean): Promise<void> => {
		const made = { isIdempotent, settled: 0, status: "", hasMoved: false };
		const firstNode = handle.node;
		const number = history.calls.push(made) - 1;
		const { status } = await handle.outcome();
		made.settled += 1;
		made.status = status;
		made.hasMoved = firstNode !== undefined && handle.node !== firstNode;
		events.push(`${number} ${status}`);
	};
	const call = (): void => {
		const { program } = cluster;
		const number = history.calls.length;
		const milliseconds = pick(4_000);
		const kind = pick(4);
		if (kind === 0) void follow(program.spawnFn(scheduledAgain, number, milliseconds), true);
		else if (kind === 1) void follow(program.spawnFn(scheduledWithCpus, number, milliseconds), false);
		else if (kind === 2) void follow(program.spawnFn(scheduledOnce, number, milliseconds), false);
		else void program.run(() => follow(add(KEYS[pick(KEYS.length)]!), true));
	};
	const down = new Set<string>();
	const faults: readonly (() => string)[] = [
		() => {
			const node = some();
			cluster.kill(node);
			down.add(node);
			return `kill ${node}`;
		},
		() => {
			const part = names.filter(() => random.next() < 0.4);
			if (random.next() < 0.3) part.push("program");
			cluster.partition(part);
			return `partition ${part.join()}`;
		},
		() => {
			const [from, to] = [some(), some()];
			if (from !== to) cluster.cut(from, to);
			return `cut ${from} ${to}`;
		},
		() => {
			const node = some();
			cluster.pause(node);
			return `pause ${node}`;
		},
		() => {
			const node = some();
			restart(cluster, node);
			down.delete(node);
			return `restart ${node}`;
		},
		() => {
			const node = some();
			cluster.delay("program", node, pick(500));
			cluster.skew(node, pick(100_000));
			return `delay and skew ${node}`;
		},
	];

	await cluster.advance("3s");
	for (let round = 0; round < 2; round += 1) {
		for (let step = 1 + pick(3); step > 0; step -= 1) {
			for (let count = pick(12); count > 0; count -= 1) call();
			await cluster.advance(pick(2_000));
			events.push(faults[pick(faults.length)]!());
			for (let count = pick(6); count > 0; count -= 1) call();
			await cluster.advance(pick(25_000));
		}
		cluster.heal();
		for (const node of names) {
			cluster.resume(node);
			cluster.delay("program", node, 0);
			if (down.delete(node)) restart(cluster, node);
		}
		const disagreement = await untilAgreed(cluster, names);
		if (disagreement !== undefined) return { breaches: [disagreement], hash: "", calls: history.calls.length };
		// Calls that were made before have ended by now.
		await cluster.advance("30s");
		isCalm = true;
		for (let count = 0; count < 20; count += 1) {
			void follow(cluster.program.spawnFn(scheduledOnce, history.calls.length, 0), false);
		}
		await cluster.advance("5s");
		isCalm = false;
	}
	await cluster.advance("60s");
	const hash = createHash("sha256").update(JSON.stringify([events, history.begins]));
	return { breaches: history.breaches(), hash: hash.digest("hex"), calls: history.calls.length };
}

function add(key: string): JoinHandle<number> {
	const handle = actorOf(ScheduledCount, key).add();
	const { saved } = history;
	handle.then(
		(number) => saved.set(key, [...(saved.get(key) ?? []), number]),
		() => undefined,
	);
	return handle;
}

function restart(cluster: TestCluster, node: string): void {
	starts.set(node, (starts.get(node) ?? 1) + 1);
	cluster.restart(node);
}

/** Undefined when each node knows all others. */
async function untilAgreed(cluster: TestCluster, names: readonly string[]): Promise<string | undefined> {
	const knownBy = (name: string): string =>
		(cluster.runtimeOf(name)?.nodes() ?? [])
			.filter((node) => node.busy !== true && node.name.startsWith("node-"))
			.map((node) => node.name)
			.toSorted()
			.join();
	for (let second = 0; second < AGREED_WITHIN; second += 1) {
		if (names.every((name) => knownBy(name) === names.join())) return undefined;
		await cluster.advance("1s");
	}
	const views = names.map((name) => `${name} knows ${knownBy(name)}`);
	return `the nodes do not agree ${AGREED_WITHIN} s after the last fault: ${views.join("; ")}`;
}
