/** Asks the scheduler for the node of a new actor. */
import { type Clock, isSkeinError, SkeinError } from "@skein/kernel";
import type { RegisteredFunction } from "@skein/registry";
import type { JoinHandle, Outcome, Runtime } from "@skein/runtime";
import { type PlacerOptions, withOptions } from "@skein/runtime/seam";
import { type ActorEntry, describeLastNode } from "./actor-call.js";
import { isLastNode } from "./identity/node-names.js";
import { knowsMethods } from "./identity/outdated-nodes.js";

/** How often a pending actor checks whether it should go on waiting. */
export const PENDING_POLL_MS = 100;
/** How many nodes or threads may disappear while they load the class of a spawned actor. */
const MAX_ATTEMPTS = 3;

interface Home {
	readonly runtime: Runtime;
	readonly clock: Clock;
	/** The name of its node. */
	readonly home: string;
}

/**
 * Resolves with the name of the node, once a thread there has loaded the class. The call does not move to an idle node.
 * Actors stay for long, so a node that is busy for a moment must still get its share of them.
 * @param needsMethods whether the caller calls methods by their own ids, which a node that has only learned of the class does not offer
 */
export function chooseNode(
	runtime: Runtime,
	{ id, fn }: RegisteredFunction,
	placement: PlacerOptions,
	needsMethods = knowsMethods(id),
): JoinHandle<unknown> {
	let where: PlacerOptions = { ...placement, isPinned: true };
	if (needsMethods) where = { ...where, methodsOf: id };
	// The scheduler takes it for granted that this node has what it asks for.
	if (needsMethods && !knowsMethods(id))
		where = { ...where, exclude: [...(where.exclude ?? []), runtime.nodes()[0]!.name] };
	return withOptions(runtime.place(), where).spawnFn(fn as ActorEntry, ["locate"]);
}

/** Resolves with the outcome of `chooseNode`. Aborts that call and rejects if `findError` returns an error meanwhile. */
export function waitForNode<T>(
	clock: Clock,
	located: Pick<JoinHandle<T>, "outcome" | "abort">,
	findError: () => Error | undefined,
): Promise<Outcome<T>> {
	return new Promise((resolve, reject) => {
		const check = (): void => {
			const error = findError();
			if (error === undefined) timer = clock.schedule(PENDING_POLL_MS, check);
			else {
				reject(error);
				located.abort();
			}
		};
		let timer = clock.schedule(PENDING_POLL_MS, check);
		void located.outcome().then((outcome) => {
			timer.cancel();
			resolve(outcome);
		});
	});
}

/** Chooses the node of an actor for its home. If all nodes are stopping, that fails unless a node has the request already. */
export async function chooseSpawnNode(
	from: Home,
	entry: RegisteredFunction,
	placement: PlacerOptions,
	attempts = MAX_ATTEMPTS,
): Promise<string> {
	const { runtime, clock, home } = from;
	const findError = (): SkeinError | undefined =>
		placement.local !== true && placement.waitForNodes !== true && isLastNode(runtime)
			? new SkeinError("SKEIN_NODE_DRAINING", `the actor ${entry.id} cannot start: ${describeLastNode(home)}`)
			: undefined;
	const refusal = findError();
	if (refusal !== undefined) throw refusal;
	// The timeout is meant for calls. A node that responds late must not end the actor, so here it limits only the wait for capacity.
	const { timeout = 0, ...where } = placement;
	try {
		const located = chooseNode(runtime, entry, timeout === 0 ? where : { pendingTimeout: timeout, ...where });
		await waitForNode(clock, located, () => (located.status === "pending" ? findError() : undefined));
		return (await located) as string;
	} catch (error) {
		if (isSkeinError(error, "SKEIN_PENDING_TIMEOUT") && timeout !== 0 && where.pendingTimeout === undefined)
			throw new SkeinError("SKEIN_TASK_DEADLINE", error.message, { cause: error });
		// No code of the actor has run, so the request can be retried.
		if (isSkeinError(error, "SKEIN_TASK_LOST") && attempts > 1)
			return chooseSpawnNode(from, entry, placement, attempts - 1);
		throw error;
	}
}
