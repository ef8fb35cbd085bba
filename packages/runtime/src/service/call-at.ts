/** Makes calls for one address: a node, or a key on that node. */
import type { CallAddress } from "@skein/kernel";
import { Address, LateAddress } from "../call/address.js";
import type { PlanOverrides } from "../call/merge-options.js";
import { type AddressedSpawns, findSpawns } from "../place/placer.js";
import { currentSpawner } from "../spawn.js";

/**
 * Returns spawn functions that are pinned to one node, regardless of its taints and load. The calls fail if the node is
 * absent. With a key, they run in order on one thread; if that thread ends, all are lost and none is retried. Reuse the
 * result for further calls.
 *
 * With `pool.recycle`, the thread of a key may be replaced whenever no call with that key is in flight.
 *
 * @param options with `background`, the process may end while the call runs, so that a held object does not keep a
 * program alive
 * @param by the placer whose runtime makes the calls; default: the current one
 * @example const room = callAt({ node: "b", key: 17 }); await room.spawnFn(say, "hello");
 */
export function callAt(
	to: CallAddress | LateAddress,
	options?: Pick<
		PlanOverrides,
		"timeout" | "runTimeout" | "countsWaiting" | "oneWay" | "stopGrace" | "logs" | "background"
	>,
	by?: object,
): AddressedSpawns {
	const spawns = (by && findSpawns(by)) ?? currentSpawner();
	return spawns.at(to instanceof LateAddress || to instanceof Address ? to : new Address(to), options);
}

/**
 * Calls that this node handles itself: those of its services, from any caller.
 *
 * @param by the placer whose runtime calls; default: the current one
 * @param options with `background`, the process may end while the call runs
 */
export const callHere = (by?: object, { background = false } = {}): AddressedSpawns =>
	((by && findSpawns(by)) ?? currentSpawner()).at(undefined, background ? HELD : LOCAL);

const LOCAL = { local: true };
const HELD = { local: true, background: true };
