/**
 * Handles errors that nobody catches in a worker thread, for example from a promise that a task did not await, from a
 * timer or from an emitter. Node would end the thread together with all other tasks in it.
 *
 * E1  the task that caused the error fails with it. If that task has ended already, its heir gets the error; if it has none, a warning
 *     names its function.
 * E2  an error that belongs to no task, for example from a connection that a module opened, leaves the module in an
 *     unknown state. Another thread replaces this one, which ends when its tasks have ended.
 *     If the thread is creating a `threadLocal` value or importing a module, these may never finish, and they fail with the error.
 * E3  if a program listens for such errors itself, or has configured Node only to warn, nothing is changed.
 */
import { inspect } from "node:util";
import { parentPort } from "node:worker_threads";
import { errorMessage, nextTurn, realClock, type Timer } from "@skein/kernel";
import { LEAVES } from "../channel-messages.js";
import { warnAtOnce } from "../disposal.js";
import { failCreation } from "./local-values.js";
import { noteLostWrite } from "./pending-writes.js";
import { currentTaskStore } from "./running-task.js";
import type { Import } from "./task-store.js";

const ONLY_WARNS = /--unhandled-rejections[= ](warn|none)/;

export function outliveErrors(): void {
	const outlive = (event: "unhandledRejection" | "uncaughtException"): void => {
		process.on(event as "uncaughtException", (error: unknown) => {
			if (process.listenerCount(event) === 1) settle(error);
		});
	};
	outlive("uncaughtException");
	if (!ONLY_WARNS.test([process.env.NODE_OPTIONS, ...process.execArgv].join(" "))) outlive("unhandledRejection");
}

function settle(error: unknown): void {
	const task = currentTaskStore.getStore();
	if (task?.fail(error) === true) return;
	if (task?.heir !== undefined) {
		task.heir.inherit(error);
		return;
	}
	// An abort cuts off the writes of its task on purpose.
	if (task?.aborted !== true) noteLostWrite(error);
	const whose = task === undefined ? "outside of any task" : `in ${task.function}, whose task ${task.id} had finished`;
	warnAtOnce("SKEIN_TASK_UNAWAITED", `unhandled error ${whose}: ${errorMessage(error)}`, inspect(error));
	if (task !== undefined) return;
	failCreation(error);
	if (importing === undefined) leave();
	else importing(error);
}

const leave = (): void => parentPort?.postMessage(LEAVES);

/** How long an import may continue after an error that belongs to no task. The error may be unrelated to the import. */
const IMPORT_GRACE_MS = 3_000;

/** Receives errors that belong to no task while the thread imports a module. */
let importing: ((error: unknown) => void) | undefined;

/**
 * Rejects if an error that belongs to no task occurs and the import does not finish soon. Until then the thread is not replaced: its call
 * would go to the next thread, where the same would happen.
 */
export function watchImport<T>(start: () => Promise<T>): Promise<T> {
	let timer: Timer | undefined;
	const current: Import = { isImport: true, startedAt: performance.timeOrigin + realClock.now() };
	const imported = currentTaskStore.runImport(current, start);
	const failed = new Promise<never>((_, reject) => {
		importing = (error) => {
			timer ??= realClock.schedule(IMPORT_GRACE_MS, () => reject(error));
		};
	});
	return Promise.race([imported, failed]).finally(() => {
		importing = undefined;
		current.end = realClock.now();
		timer?.cancel();
		// By then the call that waits for the module has started.
		if (timer !== undefined) nextTurn(leave);
	});
}

/** Ends the thread because of an error in Skein's own code, after which the thread could not continue. */
export function endThread(error: unknown): never {
	process.removeAllListeners("uncaughtException");
	throw error;
}
