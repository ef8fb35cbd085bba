/** What capabilities may add to `place()`: methods, scores, and kinds of calls that users cannot spawn. */

import { type Fence, globalSlot } from "@skein/kernel";
import { createScheduler, type NodeScore } from "@skein/scheduler";
import type { JoinHandle } from "../call/task-handle.js";
import { findSpawns, type Placer, type Spawnable, verbs, withOptions } from "./placer.js";
import type { PlaceVerbs } from "./verbs.js";

/**
 * `verb` is called with the placer, and therefore with everything that was chosen on it before. What it spawns through
 * that placer runs where the user wants.
 * @example addPlaceVerb("spawnRoom", (placer, name: string) => placer.spawnFn(openRoom, name));
 */
export function addPlaceVerb<K extends keyof PlaceVerbs & string>(
	name: K,
	verb: (placer: Placer, ...args: never[]) => unknown,
): void {
	Object.defineProperty(verbs, name, {
		configurable: true,
		get(this: Placer) {
			return (...args: never[]) => verb(this, ...args);
		},
	});
}

/**
 * Explains a call of a method whose entry was not imported. TypeScript removes an import of which the program uses no
 * value, as in `import { spawnProcess } from "skein/process"` before `place().spawnProcess(…)`.
 */
export function explainPlaceVerb(name: string, entry: string): void {
	if (name in verbs) return;
	Object.defineProperty(verbs, name, {
		configurable: true,
		value: () => {
			throw new TypeError(
				`place().${name} needs a side-effect import, which TypeScript does not remove: import "${entry}"`,
			);
		},
	});
}

const table: Map<string, NodeScore> = globalSlot("skein.scores", () => new Map());

/**
 * Runtimes that start from now on use the score. One with the same name is replaced.
 * @throws SKEIN_SCHEDULER_INVALID
 */
export function addScore(score: NodeScore): void {
	// This refuses what no scheduler could use, where it is written.
	createScheduler({ scores: [score] });
	table.set(score.name, score);
}

/** The scores that were added to those of the scheduler. The process has one table, because programs do not create every node. */
export const addedScores = (): readonly NodeScore[] => [...table.values()];

/**
 * Returns a placer with the same options whose calls do not keep the process alive, like an unreferenced timer. They
 * end with the process.
 */
export const inBackground = (placer: Placer): Placer => withOptions(placer, { background: true });

/**
 * Spawns one attempt at a durable run. The task can read which attempt it is, and the runtime makes no further attempt
 * by itself. The thread ends a function that works for longer than its own time limit, which does not include the time
 * before it starts.
 * @param by a placer without any options
 * @param fence with the milliseconds after which the call is aborted; 0 for never
 */
export const spawnFenced = <A extends unknown[], R>(
	by: Placer,
	fence: Fence & { readonly timeout: number },
	fn: Spawnable<A, R>,
	...args: A
): JoinHandle<Awaited<R>> => findSpawns(by)!.value({ fence, retries: 0, timeout: fence.timeout }, fn, args);
