/** Sends the stops of one turn to the home in one call, if a thread stops many actors that were spawned on its node. */
import { atTurnEnd, waitWatch } from "@skein/kernel";
import { callHere, findCurrentTask, type RunningTask } from "@skein/runtime/seam";
import type { RemoteActor } from "./actor-refs.js";
import { stopActors } from "./home-calls.js";
import { identityOf } from "./identity/identity.js";
import { isInBurst, MAX_BATCH_SIZE } from "./spawn-requests.js";

interface Batch {
	readonly task: RunningTask;
	readonly ids: string[];
	/** Resolves with the ids of the actors that are not known to have ended. */
	readonly left: Promise<ReadonlySet<string>>;
	send(): void;
}

let batch: Batch | undefined;

/**
 * Resolves soon, with true if the actor has ended. Otherwise, or if this returns undefined, the caller has to ask the home itself. That
 * request has the deadline of the caller's task, and reports any error.
 */
export function stopInBatch({ id, home }: RemoteActor): Promise<boolean> | undefined {
	const task = findCurrentTask();
	if (task?.thread === undefined || task.aborted || task.fence !== undefined || home !== task.node) return undefined;
	if (identityOf(id) !== undefined || !isInBurst(task.clock)) return undefined;
	if (batch?.task.thread !== task.thread || batch.ids.length === MAX_BATCH_SIZE) {
		flushStops();
		batch = openBatch(task);
		atTurnEnd(flushStops);
	}
	batch.ids.push(id);
	const endWait = waitWatch.begin?.();
	return batch.left.then((left) => {
		endWait?.();
		return !left.has(id);
	});
}

function flushStops(): void {
	batch?.send();
	batch = undefined;
}

function openBatch(task: RunningTask): Batch {
	const ids: string[] = [];
	const ask = async (): Promise<ReadonlySet<string>> => {
		const outcome = await callHere().spawnFn(stopActors, ids).outcome();
		return new Set(outcome.status === "ok" ? outcome.value : ids);
	};
	let send!: () => void;
	const left = new Promise<ReadonlySet<string>>((resolve) => {
		send = () => resolve(task.detached(ask));
	});
	return { task, ids, left, send };
}
