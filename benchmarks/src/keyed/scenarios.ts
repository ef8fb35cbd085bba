/**
 * Runs one scenario with the installed release, and prints its results as JSON: `node scenarios.js NAME STORE SIZE`.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { type ActorRef, actorOf, actorsOf, createRuntime } from "skein";
import { startNode, withProgram } from "./cluster.js";
import { Player } from "./player.js";

export type Scenarios = typeof scenarios;

const IN_FLIGHT = 200;
const scenarios = { drain, heap, saves, crash };

const [name, store, size] = process.argv.slice(2) as [keyof Scenarios, string, string];
console.log(JSON.stringify(await scenarios[name](Number(size))));
process.exit(0);

async function drain(
	actors: number,
): Promise<Record<"lost" | "moved" | "ms" | "before" | "peak" | "perActor", number>> {
	const first = await startNode("first", store);
	const empty = await withProgram([first], async () => {
		await actorOf(Player, "warm-up").read();
		const rss = first.rss();
		await forPlayers(0, actors, (player) => player.play());
		return rss;
	});
	const before = first.rss();
	// Rebalancing would start two seconds after the join.
	const second = await startNode("second", store, first);
	await sleep(500);
	let peak = before;
	const sampler = setInterval(() => {
		peak = Math.max(peak, first.rss());
	}, 20);
	const start = performance.now();
	await first.stop("SIGTERM");
	const ms = performance.now() - start;
	clearInterval(sampler);
	let [moved, lost] = [0, 0];
	await withProgram([second], async () => {
		for await (const { key } of actorsOf(Player)) if (key !== "warm-up") moved += 1;
		await forPlayers(0, actors, async (player) => {
			if ((await player.read()).score !== 1) lost += 1;
		});
	});
	return { lost, moved, ms, before, peak, perActor: (before - empty) / actors };
}

/** The first actors also pay for compiled code and connections, so they do not count. */
async function heap(actors: number): Promise<Record<"main" | "thread", number>> {
	const node = await startNode("only", store);
	return withProgram([node], async () => {
		const add = async (from: number, to: number): Promise<[number, number]> => {
			await forPlayers(from, to, (player) => player.playAndSave());
			return [await node.heap(), await playerOf(0).heapOfThread()];
		};
		const [main, thread] = await add(0, actors / 4);
		const after = await add(actors / 4, actors / 4 + actors);
		return { main: (after[0] - main) / actors, thread: (after[1] - thread) / actors };
	});
}

async function saves(duration: number): Promise<Record<"perSecond" | "cpuMicros", number>> {
	const runtime = await createRuntime({ pool: { threads: 1 }, actors: { store } });
	const players = runtime.run(() => Array.from({ length: IN_FLIGHT }, (_, key) => playerOf(key)));
	// One at a time, because 0.3.0 fails loads that wait long for a connection.
	for (const player of players) await player.read();
	const scores = players.map(() => 0);
	const round = async (): Promise<Record<"perSecond" | "cpuMicros", number>> => {
		const [start, cpu] = [performance.now(), process.cpuUsage()];
		let count = 0;
		const loops = players.map(async (player, at) => {
			for (; performance.now() < start + duration; count += 1) {
				scores[at]! += 1;
				if ((await player.playAndSave()) !== scores[at]) throw new Error("a wrong score");
			}
		});
		await Promise.all(loops);
		const { user, system } = process.cpuUsage(cpu);
		return { perSecond: (count * 1_000) / (performance.now() - start), cpuMicros: (user + system) / count };
	};
	await round();
	return round();
}

/** Kills one of three nodes, and then calls all its actors and as many new keys at once. */
async function crash(actors: number): Promise<Record<"ownMs" | "newMs", number>> {
	const seed = await startNode("a", store);
	const nodes = [seed, ...(await Promise.all(["b", "c"].map((one) => startNode(one, store, seed))))];
	return withProgram(nodes, async (runtime) => {
		while (runtime.nodes().length <= nodes.length) await sleep(10);
		const players = Array.from({ length: actors }, (_, key) => playerOf(key));
		await Promise.all(players.map((player) => player.playAndSave()));
		const hosts = await Promise.all(players.map(async (player) => (await player.read()).node));
		const victim = nodes.find((node) => node.name === hosts[0])!;
		const own = players.filter((_, at) => hosts[at] === victim.name);
		const fresh = own.map((_, at) => playerOf(actors + at));
		const start = performance.now();
		await victim.stop("SIGKILL");
		const timeOf = async (called: typeof players, expected: number): Promise<number> => {
			const responses = await Promise.all(called.map(readAfterCrash));
			if (responses.some(({ score }) => score !== expected)) throw new Error("a wrong score");
			return performance.now() - start;
		};
		const [ownMs, newMs] = await Promise.all([timeOf(own, 1), timeOf(fresh, 0)]);
		return { ownMs, newMs };
	});
}

/** A call that is sent before the program has noticed the crash is lost, and is made once more. */
async function readAfterCrash(player: ActorRef<Player>): Promise<{ readonly score: number }> {
	const first = player.read();
	return (await first.outcome()).status === "lost" ? player.read() : first;
}

function playerOf(key: number): ActorRef<Player> {
	return actorOf(Player, `player ${key}`);
}

async function forPlayers(from: number, to: number, call: (player: ActorRef<Player>) => unknown): Promise<void> {
	let next = from;
	const loop = async (): Promise<void> => {
		while (next < to) await call(playerOf(next++));
	};
	await Promise.all(Array.from({ length: IN_FLIGHT }, loop));
}
