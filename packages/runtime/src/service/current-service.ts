/** What a function of a service can ask about the call that it answers on the node's main loop. */
import { type ResourceAmounts, SkeinError } from "@skein/kernel";
import type { CallerAccess } from "@skein/node";
import { findCurrentTask } from "@skein/pool/thread";
import type { ServiceOf } from "./node-service.js";

interface Served {
	readonly service: ServiceOf<never>;
	/** The runtime of the node. */
	readonly runtime: unknown;
	/** What the rules of the node say of who made a call. Undefined: they allow everything. */
	readonly accessOf: (call: number) => CallerAccess | undefined;
}

/** Undefined outside the functions of services. */
export const findServed = (): Served | undefined => findCurrentTask()?.owner as Served | undefined;

/**
 * Inside a function of a service that runs on the main loop, this returns the service as it was started on the node.
 * @throws SKEIN_TASK_NONE elsewhere
 */
export function currentService<S extends ServiceOf<never>>(): S {
	const served = findServed();
	if (served !== undefined) return served.service as S;
	throw new SkeinError("SKEIN_TASK_NONE", "currentService() was called outside a service function");
}

/**
 * The resources that a call to a service holds on its node.
 * Inside a function of a service: `cpu` in cores, `memory` in bytes, and everything else that the caller asked for.
 * Empty elsewhere.
 */
export const currentAmounts = (): ResourceAmounts => findCurrentTask()?.amounts ?? {};

const ANYBODY: CallerAccess = { checkCall() {}, checkPart() {}, mayUsePart: () => true };

/**
 * Who asks a service for something, as far as the rules of the node go.
 * Inside a function of a service that runs on the main loop. A service that runs a function for its caller, by the
 * function's id, must ask this first, because the call that the service makes is the node's own.
 *
 * @example currentCaller().checkCall(job.work);
 */
export const currentCaller = (): CallerAccess => findServed()?.accessOf(findCurrentTask()!.call) ?? ANYBODY;
