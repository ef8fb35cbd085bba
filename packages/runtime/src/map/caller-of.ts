/** Lets a capability that paces its own calls learn the number of threads, and list its progress among the maps. */
import type { Caller } from "../caller.js";

const callers = new WeakMap<object, Caller>();

/** @param placer what `place()` has returned, without further options */
export const callerOf = (placer: object): Caller => callers.get(placer)!;

export const setCallerOf = (placer: object, caller: Caller): void => void callers.set(placer, caller);
