/** Asks the scheduler for the node of a new actor. */
import type { RegisteredFunction } from "@skein/registry";
import type { JoinHandle, Runtime } from "@skein/runtime";
import { type PlacerOptions, withOptions } from "@skein/runtime/seam";
import type { ActorEntry } from "./actor-call.js";

/**
 * Resolves with the name of the node, once a thread there has loaded the class. The call does not move to an idle node.
 * Actors stay for long, so a node that is busy for a moment must still get its share of them.
 */
export const chooseNode = (
	runtime: Runtime,
	{ fn }: RegisteredFunction,
	placement: PlacerOptions,
): JoinHandle<unknown> =>
	withOptions(runtime.place(), { ...placement, isPinned: true }).spawnFn(fn as ActorEntry, ["locate"]);
