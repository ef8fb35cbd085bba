/** What a function of a service can ask about the call that it handles on the node's main thread. */
import { type ResourceAmounts, SkeinError, type ThreadState } from "@skein/kernel";
import type { CallerAccess } from "@skein/node";
import type { WorkerPool } from "@skein/pool";
import { findCurrentTask } from "@skein/pool/thread";
import type { ServiceOf } from "./node-service.js";

interface Served {
	readonly service: ServiceOf<never>;
	/** The runtime of the node. */
	readonly runtime: unknown;
	/** The caller's access rights under the node's rules. Undefined if everything is allowed. */
	readonly accessOf: (call: number) => CallerAccess | undefined;
	readonly workers: WorkerPool;
}

/** Undefined outside the functions of services. */
export const findServed = (): Served | undefined => findCurrentTask()?.owner as Served | undefined;

/**
 * Returns the service whose function is running. For services on the main thread.
 * @throws SKEIN_TASK_NONE elsewhere
 */
export function currentService<S extends ServiceOf<never>>(): S {
	const served = findServed();
	if (served !== undefined) return served.service as S;
	throw new SkeinError("SKEIN_TASK_NONE", "currentService() was called outside a service function");
}

/**
 * Returns the resources that the current call to a service holds: `cpu` in cores, `memory` in bytes, and custom ones.
 * Empty outside a service.
 */
export const currentAmounts = (): ResourceAmounts => findCurrentTask()?.amounts ?? {};

/** The worker threads of the node whose service is running, by the keys of their calls. Empty outside a service. */
export const currentThreads = (): readonly (ThreadState | undefined)[] => findServed()?.workers.threadsByKey() ?? [];

/** Makes the keys of that node that have no calls leave a thread that they share, if another one is free. They lose their state. */
export const separateKeys = (): void => findServed()?.workers.separateKeys();

const ANYBODY: CallerAccess = { checkCall() {}, checkPart() {}, mayUsePart: () => true };

/**
 * Returns the access rights of the caller of a service on the main thread. A service that runs a function on its
 * caller's behalf must check them first, because its own calls have the node's rights.
 *
 * @example currentCaller().checkCall(job.work);
 */
export const currentCaller = (): CallerAccess => findServed()?.accessOf(findCurrentTask()!.call) ?? ANYBODY;
