/** Asks the scheduler for the node of a new actor. */
import { type Clock, type Explanation, warnOnce } from "@skein/kernel";
import type { RegisteredFunction } from "@skein/registry";
import type { JoinHandle, Outcome, Runtime } from "@skein/runtime";
import { type PlacerOptions, withOptions } from "@skein/runtime/seam";
import type { ActorEntry } from "./actor-call.js";
import { knowsMethods } from "./identity/outdated-nodes.js";

/** How often a pending actor checks whether it should go on waiting. */
export const PENDING_POLL_MS = 100;
/** After this time a pending actor causes a warning. It goes on waiting, because a node may still come. */
const WARN_AFTER_MS = 30_000;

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

/**
 * Resolves with the outcome of `chooseNode`. Aborts that call and rejects if `findError` returns an error meanwhile.
 * @param entry the id of the class
 */
export function waitForNode<T>(
	clock: Clock,
	entry: string,
	located: Pick<JoinHandle<T>, "outcome" | "abort" | "status" | "explain">,
	findError: () => Error | undefined,
): Promise<Outcome<T>> {
	return new Promise((resolve, reject) => {
		let warnAt = clock.now() + WARN_AFTER_MS;
		const check = (): void => {
			if (clock.now() >= warnAt && located.status === "pending") {
				warnAt = Number.POSITIVE_INFINITY;
				warnOfWait(entry, located.explain());
			}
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

function warnOfWait(entry: string, { summary, remedy }: Explanation): void {
	const why = remedy === undefined ? summary : `${summary}; ${remedy}`;
	const advice = "Its messages wait, too. Limit the wait with place().withPendingTimeout(), or end it with killActor()";
	const message = `an actor of ${entry} has waited for a node for ${WARN_AFTER_MS / 1_000} s: ${why}. ${advice}`;
	warnOnce(message, "SKEIN_UNSCHEDULABLE", `pending ${entry}`);
}
