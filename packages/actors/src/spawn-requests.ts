/**
 * Asks the home to start actors. A thread that spawns many sends those of one turn in one call.
 *
 * S1  the home gets the requests of a thread in order, before the reply of their task, and before any other request about these actors.
 * S2  a reference does not wait for the other actors of its batch.
 */
import { atTurnEnd, type Clock, waitWatch } from "@skein/kernel";
import type { Placer } from "@skein/runtime";
import { callHere, findCurrentTask, type RunningTask } from "@skein/runtime/seam";
import { startFailure } from "./actor-call.js";
import { findRemote, type RemoteActor } from "./actor-refs.js";
import { ByClock } from "./by-clock.js";
import type { ActorRequest } from "./home-actor.js";
import { makeActor, makeActors } from "./home-calls.js";
import { MAX_BURST_GAP_MS } from "./thread-choice.js";

/** The first spawns of a burst are sent at once, so that these actors start even if their task keeps computing. */
const MAX_UNBATCHED_SPAWNS = 16;
export const MAX_BATCH_SIZE = 256;
/** Together with MAX_BATCH_SIZE, this bounds the size of a call. */
const MAX_STRING_LENGTH = 1_024;

interface Spawn {
	readonly remote: RemoteActor;
	readonly args: readonly unknown[];
	readonly endWait: (() => void) | undefined;
}

interface Batch {
	readonly by: Placer;
	readonly request: ActorRequest;
	readonly task: RunningTask;
	readonly spawns: Spawn[];
}

let batch: Batch | undefined;
/** By the clocks of their nodes, because simulated nodes share a thread. */
const bursts = new ByClock<{ count: number; at: number }>();

/** Settles the address of `remote` when the actor has started, or has failed to. */
export function requestSpawn(by: Placer, remote: RemoteActor, request: ActorRequest, args: readonly unknown[]): void {
	const task = findCurrentTask();
	if (task === undefined || !mayDefer(task) || !isInBurst(task.clock) || !args.every(isImmutable)) {
		flushSpawns();
		remote.settleBy(callHere(by).spawnFn(makeActor, request, ...args));
		return;
	}
	if (batch?.by !== by || batch.request.entry !== request.entry || batch.spawns.length === MAX_BATCH_SIZE) {
		flushSpawns();
		batch = { by, request, task, spawns: [] };
		atTurnEnd(flushSpawns);
	}
	task.ended = flushSpawns;
	batch.spawns.push({ remote, args, endWait: waitWatch.begin?.() });
}

/** Sends the requests that wait for the end of the turn (S1). */
export function flushSpawns(): void {
	const full = batch;
	batch = undefined;
	// The abort of one task must not fail the actors of others.
	void full?.task.detached(() => send(full));
}

const mayDefer = (task: RunningTask): boolean =>
	task.thread !== undefined &&
	!task.aborted &&
	task.fence === undefined &&
	(task.ended === undefined || task.ended === flushSpawns);

/** Counts a request. Returns true if many have come shortly before it. */
export function isInBurst(clock: Clock): boolean {
	const now = clock.now();
	let burst = bursts.get(clock);
	if (burst === undefined || now - burst.at > MAX_BURST_GAP_MS) {
		burst = { count: 0, at: now };
		bursts.set(clock, burst);
	}
	burst.at = now;
	burst.count += 1;
	return burst.count > MAX_UNBATCHED_SPAWNS;
}

/** Such a value can be encoded later, and that neither fails nor waits. */
function isImmutable(value: unknown): boolean {
	if (typeof value === "string") return value.length <= MAX_STRING_LENGTH;
	if (typeof value === "object") return value === null || findRemote(value)?.address.open !== undefined;
	return typeof value === "number" || typeof value === "boolean" || value === undefined;
}

async function send({ by, request, spawns }: Batch): Promise<void> {
	const open: (Spawn | undefined)[] = [...spawns];
	const settle = (at: number, address: Parameters<RemoteActor["settle"]>[0]): void => {
		open[at]?.remote.settle(address);
		open[at]?.endWait?.();
		open[at] = undefined;
	};
	try {
		// A stream costs more than a call.
		if (spawns.length === 1) return settle(0, await callHere(by).spawnFn(makeActor, request, ...spawns[0]!.args));
		const actors = spawns.map(({ remote, args }) => [remote.id, ...args] as const);
		for await (const outcomes of callHere(by).spawnStream(makeActors, request, actors))
			for (const { indexes, outcome } of outcomes) for (const at of indexes) settle(at, outcome);
	} catch (error) {
		for (const at of open.keys()) settle(at, startFailure(error));
	}
}
