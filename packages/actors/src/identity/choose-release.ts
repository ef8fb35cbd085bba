/**
 * Chooses the nodes on which a keyed actor may be activated while releases of the program are mixed, or while nodes stop.
 *
 * R1  an activation avoids outdated nodes, unless no other takes it in time.
 * R2  a node whose release is earlier than the stored state refuses the actor, and the other nodes are tried.
 * R3  an actor on an outdated node moves when a caller needs a method that the node lacks.
 * R4  a node that stops and has no other node does not wait for one on behalf of its own actors and tasks.
 */
import { isSkeinError, SkeinError } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import { type PlacerWords, withOptions } from "@skein/runtime/seam";
import { entryOf, identityOf } from "./identity.js";
import { type IdentityAnswers, moveIdentity, type Wanted } from "./identity-calls.js";
import type { NodeNames } from "./node-names.js";
import { outdatedNodes } from "./outdated-nodes.js";

interface Cluster {
	readonly runtime: Runtime;
	readonly nodes: NodeNames;
}

/** How long an actor waits for capacity on the nodes that are left after some were excluded. */
const PENDING_TIMEOUT_MS = 2_000;

/** Returns the name of the node that has refused an actor with this error, because its release is too early for the state. */
export function findEarlierNode(error: unknown): string | undefined {
	if (!isSkeinError(error, "SKEIN_ACTOR_STATE_FORMAT")) return undefined;
	const { stored = 0, expected = 0, node } = error.details as { stored?: number; expected?: number; node?: string };
	return stored > expected ? node : undefined;
}

/** Calls `activate` with `words`, and with further nodes to exclude. */
export async function activateOnNewest<T>(
	{ runtime, nodes }: Cluster,
	{ wanted, words }: { readonly wanted: Wanted; readonly words: PlacerWords },
	activate: (words: PlacerWords) => Promise<T>,
): Promise<T> {
	const { entry, key } = identityOf(wanted.id)!;
	const all = runtime.nodes();
	// Requests of other nodes and programs name their members. Those can wait for the successor of this node.
	if (all[0]!.draining && wanted.members === undefined && !nodes.hasOthers) {
		const why = `node ${all[0]!.name} is shutting down, and there is no other node`;
		throw new SkeinError("SKEIN_NODE_DRAINING", `the actor ${entry} "${key}" cannot be activated: ${why}`);
	}
	let outdated = outdatedNodes(all, entry);
	const refusals = new Map<string, unknown>();
	for (;;) {
		const avoided = [...outdated, ...refusals.keys()];
		const exclude = [...(words.exclude ?? []), ...avoided];
		try {
			return await activate(avoided.length === 0 ? words : { ...words, exclude, pendingTimeout: PENDING_TIMEOUT_MS });
		} catch (error) {
			const earlier = findEarlierNode(error);
			const isUnplaced = isSkeinError(error, "SKEIN_PENDING_TIMEOUT") || isSkeinError(error, "SKEIN_UNSCHEDULABLE");
			if (earlier !== undefined && !refusals.has(earlier)) refusals.set(earlier, error);
			else if (!isUnplaced || avoided.length === 0) throw error;
			else if (outdated.length === 0) throw refusals.values().next().value;
			else outdated = [];
		}
	}
}

interface Mover extends Cluster {
	readonly here: Pick<IdentityAnswers, "find" | "move">;
	readonly ownerOf: (id: string) => string;
}

/** Moves an active actor off an outdated node, if it can move and a newer node takes it. */
export async function moveToNewest({ runtime, nodes, here, ownerOf }: Mover, wanted: Wanted): Promise<void> {
	const { id, module } = wanted;
	const address = await here.find({ ...wanted, isSought: true });
	const outdated = outdatedNodes(runtime.nodes(), identityOf(id)!.entry);
	if (address === undefined || !outdated.includes(address.node)) return;
	const words = { exclude: [...outdated, ...nodes.others()], pendingTimeout: PENDING_TIMEOUT_MS };
	const located = withOptions(runtime.place(), words).spawnFn(entryOf(id), ["locate"]);
	if ((await located.outcome()).status !== "ok") return;
	const from = { host: nodes.instanceOf(address.node), key: address.key };
	const move = { id, module, from, to: nodes.instanceOf(located.node!) };
	const owner = ownerOf(id);
	await (owner === nodes.self ? here.move(move) : nodes.at(owner).spawnFn(moveIdentity, move));
}
