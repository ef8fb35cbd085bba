/** The errors that say why a call cannot run anywhere. */
import type { Member } from "@skein/cluster";
import { isSkeinError, type Placement, SkeinError } from "@skein/kernel";
import type { OutgoingCall } from "./outgoing-call.js";

export type FailedPlacement = Extract<Placement, { ok: false }>;

/** An address that does not respond, with its last error. */
export interface MissingSeed {
	readonly uri: string;
	readonly error: unknown;
}

/** The error for a call that no present node could ever take. Only nodes that are not connected yet could. */
export function permanentFailure(
	call: OutgoingCall,
	placement: FailedPlacement,
	peers: readonly Member[],
	missing: readonly MissingSeed[],
): SkeinError {
	const { id, contract } = call.entry;
	const { node } = call.plan.request;
	if (node !== undefined && !Object.hasOwn(placement.reasons, node)) {
		return noNode(id, node, Object.keys(placement.reasons), missing);
	}
	// A function without a contract fits all types.
	const unfit = contract === "" ? [] : peers.filter((peer) => peer.isUnfit(id));
	if (unfit.length === 0 || peers.some((peer) => peer.functions?.has(id))) {
		return unschedulable(call, placement, missing);
	}
	const who = unfit.map((peer) => `${peer.name} has ${peer.contractOf(id)}`).join(", ");
	return new SkeinError(
		"SKEIN_CONTRACT_MISMATCH",
		`${id}: this program was built with the contract ${contract}, and no node is compatible with it: ${who}; start nodes with this version, or see what changed with \`skein check\``,
		{ details: { id, contract, nodes: Object.fromEntries(unfit.map((peer) => [peer.name, peer.contractOf(id)])) } },
	);
}

/** An error lists at most this many names of nodes. */
const MAX_NAMES = 20;

/** The error for a call whose only permitted node is absent. @param others the nodes that are there */
export function noNode(
	id: string,
	name: string,
	others: readonly string[],
	missing: readonly MissingSeed[] = [],
): SkeinError {
	// Links come up in any order. The names are sorted, so that the same cluster always gives the same message.
	const sorted = others.toSorted((one, other) => one.localeCompare(other, "en", { numeric: true }));
	const known = [...sorted.slice(0, MAX_NAMES), ...(others.length > MAX_NAMES ? ["…"] : [])].join(", ");
	const message = `${id}: there is no node ${name}, or it is gone; available nodes: ${known || "none"}${notReached(missing)}`;
	return new SkeinError("SKEIN_UNSCHEDULABLE", message, { details: { node: name } });
}

/** The call is pinned to one node, and that node cannot be reached. */
export function unreached(id: string, name: string): SkeinError {
	const message = `${id}: node ${name} cannot be reached, although other nodes report that it is alive`;
	return new SkeinError("SKEIN_UNSCHEDULABLE", message, { details: { node: name } });
}

function unschedulable(call: OutgoingCall, placement: FailedPlacement, missing: readonly MissingSeed[]): SkeinError {
	const { summary, remedy } = placement.explain();
	const change = remedy === undefined ? "" : `; ${remedy}`;
	// An earlier attempt may have been lost with its node.
	const details = { reasons: placement.reasons, ...(call.extras.mayHaveRun && { mayHaveRun: true }) };
	const message = `${call.entry.id}: ${summary}${change}${notReached(missing)}`;
	return new SkeinError("SKEIN_UNSCHEDULABLE", message, { details });
}

function notReached(missing: readonly MissingSeed[]): string {
	const away = missing.map(({ uri, error }) => `${uri} (${error instanceof Error ? error.message : "no response"})`);
	return away.length === 0 ? "" : `; not reached: ${away.join(", ")}`;
}

export const noThreads = (call: OutgoingCall, shared: boolean): SkeinError => {
	const [why, remedy] = shared
		? ["a SharedArrayBuffer is shared with threads of this node only", "send a copy of its bytes"]
		: ["spawnBlocking runs on this node's threads", "use spawnFn"];
	const message = `${call.entry.id}: ${why}, and pool.threads is 0; give it threads, or ${remedy}`;
	return new SkeinError("SKEIN_UNSCHEDULABLE", message);
};

export const overloaded = (waiting: number): SkeinError =>
	new SkeinError(
		"SKEIN_OVERLOADED",
		`${waiting} calls are already waiting; await some before spawning more, or add nodes`,
	);

export function tookTooLong(call: OutgoingCall, milliseconds: number): SkeinError {
	const { summary, remedy } = call.extras.waiting?.() ?? {
		summary: "nodes rejected it, because other calls took their capacity first",
	};
	const change = remedy === undefined ? "" : `; ${remedy}`;
	const message = `${call.entry.id}: no node accepted it within ${milliseconds} ms: ${summary}${change}`;
	return new SkeinError("SKEIN_PENDING_TIMEOUT", message);
}

/** These reasons of a node do not apply to other nodes. */
const OWN: ReadonlySet<string> = new Set(["SKEIN_NODE_OVERLOADED", "SKEIN_NODE_DRAINING", "SKEIN_TASK_EVICTED"]);

/**
 * Whether a call that its node refused for this reason may go to another one. If the module could not be loaded there,
 * it tries one more node.
 */
export const mayGoElsewhere = ({ isBound, extras }: OutgoingCall, error: Error): boolean =>
	!isBound &&
	isSkeinError(error) &&
	(OWN.has(error.code) || (error.code === "SKEIN_FUNCTION_LOAD" && extras.refusals === 0));

/** Whether the call fails unless a node joins that can run it. */
export const needsOtherNode = ({ plan }: OutgoingCall, { code }: FailedPlacement): boolean =>
	code === "SKEIN_UNSCHEDULABLE" && !plan.waitForNodes;
