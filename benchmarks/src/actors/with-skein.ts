/** The workloads on the installed release of Skein. Options: `workload`, which may also be `lone`, and `threads`. */
import { type ActorRef, createRuntime, type Runtime } from "skein";
import type { Contestant, ContestantOptions } from "../harness/contestant.js";
import { add, fib, growStep, halveStep, lastStep, makeStep, Peer, shiftStep, sumInActor } from "./skein-work.js";
import { type Batch, FIB_OF, LEAVES, RING_SIZE, repeatBatch, type Workload } from "./workloads.js";

export async function open({ workload, threads }: ContestantOptions): Promise<Contestant> {
	const runtime = await createRuntime({ pool: { threads: Number(threads) } });
	const close = (): Promise<void> => runtime.shutdown();
	if (workload === "lone")
		return { kind: "calls", call: () => runtime.spawnFn(add, 1, 2), accepts: (response) => response === 3, close };
	return repeatBatch(workload as Workload, await BATCHES[workload as Workload](runtime, Number(threads)), close);
}

const BATCHES: Record<Workload, (runtime: Runtime, threads: number) => Batch | Promise<Batch>> = {
	async pingPong(runtime, threads) {
		const ring = await createRing(runtime, 2, threads);
		return () => ring[0]!.ping();
	},
	async ring(runtime, threads) {
		const ring = await createRing(runtime, RING_SIZE, threads);
		return () => ring[0]!.circle();
	},
	skynet: (runtime) => () => runtime.run(() => sumInActor(0, LEAVES)),
	fib: (runtime) => () => runtime.spawnFn(fib, FIB_OF),
	chain: (runtime) => () => runChain(runtime, false),
	zeroedChain: (runtime) => () => runChain(runtime, true),
};

async function runChain(runtime: Runtime, zeroed: boolean): Promise<number> {
	await using made = runtime.spawnFn(makeStep, zeroed).keep();
	await using grown = runtime.spawnFn(growStep, made, zeroed).keep();
	await using shifted = runtime.spawnFn(shiftStep, grown, zeroed).keep();
	await using halved = runtime.spawnFn(halveStep, shifted, zeroed).keep();
	return await runtime.spawnFn(lastStep, halved);
}

const MAX_BATCHES = 200;

/** With several threads, every hop goes to another one. A program cannot choose a thread, so this spawns until each has enough. */
async function createRing(runtime: Runtime, size: number, threads: number): Promise<ActorRef<Peer>[]> {
	const byThread = new Map<number, ActorRef<Peer>[]>();
	const full = (): ActorRef<Peer>[][] => [...byThread.values()].filter(({ length }) => length >= size / threads);
	for (let batch = 0; full().length < threads; batch += 1) {
		if (batch === MAX_BATCHES) throw new Error(`the actors did not spread over ${threads} threads`);
		const peers = Array.from({ length: 20 }, () => runtime.place().spawnActor(Peer));
		for (const [i, thread] of (await Promise.all(peers.map((peer) => peer.thread()))).entries())
			byThread.set(thread, [...(byThread.get(thread) ?? []), peers[i]!]);
	}
	const ring = Array.from({ length: size }, (_, i) => full()[i % threads]![Math.floor(i / threads)]!);
	await Promise.all(ring.map((peer, i) => peer.link(ring[(i + 1) % size]!)));
	return ring;
}
