/**
 * Calls the method of a reminder that is due, and decides what is stored afterwards. A method that throws is retried with exponential backoff.
 * If it was not reached, it is retried for ever.
 */
import { existsSync } from "node:fs";
import { posix, sep } from "node:path";
import { pathToFileURL } from "node:url";
import { errorMessage, isSkeinError, realDate, SkeinError } from "@skein/kernel";
import { findFunctionById, type RegisteredFunction } from "@skein/registry";
import type { Runtime } from "@skein/runtime";
import { learnClass } from "../actor-call.js";
import { createRef } from "../actor-refs.js";
import { IdentityActor } from "../identity/actor-of.js";
import { identityOf } from "../identity/identity.js";
import { decodeState } from "../state/state-record.js";
import { nextDue } from "./next-due.js";
import type { StoredReminder } from "./reminder-record.js";

/** Milliseconds until the next attempt if the store or the actor was not reached. */
export const RETRY_MS = 5_000;
/** The delay after the first error of a method. It is four times as long after each further one: 6 hours together. */
const BACKOFF_MS = 1_000;
const MAX_FAILURES = 8;

/** The errors after which the method may not have started. */
const NOT_REACHED =
	/^SKEIN_(ACTOR_GONE|CLUSTER_SPLIT|FUNCTION_UNKNOWN|LINK_.*|RUNTIME_CLOSED|TASK_EVICTED|TASK_LOST|UNSCHEDULABLE)$/;

type AnyActor = Readonly<Record<string, (...args: unknown[]) => PromiseLike<unknown>>>;

export class ReminderDelivery {
	/** `lateSeconds` is the sum of the times by which attempts started after they were due. */
	readonly counts = { attempts: 0, failures: 0, lateSeconds: 0 };
	readonly #runtime: Runtime;
	/** The classes that were reported as missing. */
	readonly #missing = new Set<string>();

	constructor(runtime: Runtime) {
		this.#runtime = runtime;
	}

	/** Resolves with the reminder for the next call, or with undefined if there is none. */
	async deliver(reminder: StoredReminder): Promise<StoredReminder | undefined> {
		const { actor: id, method, module, limits, args, due, failures = 0 } = reminder;
		const { entry, key } = identityOf(id)!;
		this.counts.attempts += 1;
		this.counts.lateSeconds += Math.max(0, realDate() - due) / 1_000;
		try {
			const options = { id, entry: this.#findClass(entry, module).fn, streams: [], limits, by: this.#runtime.place() };
			await (createRef(new IdentityActor(options)) as AnyActor)[method]!(...(decodeState(args) as unknown[]));
		} catch (error) {
			this.counts.failures += 1;
			if (isSkeinError(error) && NOT_REACHED.test(error.code)) return postponed(reminder, RETRY_MS, failures);
			const retry = failures < MAX_FAILURES ? postponed(reminder, BACKOFF_MS * 4 ** failures, failures + 1) : undefined;
			const regular = repeated(reminder);
			const next = retry === undefined || (regular !== undefined && regular.due <= retry.due) ? regular : retry;
			const then = next === undefined ? "it will not be retried" : "it will be retried later";
			warn(`${entry} ${JSON.stringify(key)}: the reminder for ${method} failed: ${errorMessage(error)}; ${then}`);
			return next;
		}
		return repeated(reminder);
	}

	/** A class is learned only once, so it must not be learned from a file that does not exist. */
	#findClass(entry: string, module: string | undefined): RegisteredFunction {
		const known = findFunctionById(entry);
		if (known !== undefined) return known;
		const url = module === undefined ? undefined : new URL(module, workingDirectory());
		if (url?.protocol === "file:" && existsSync(url)) return learnClass(entry, url.href);
		if (this.#runtime.nodes().some(({ functions }) => functions?.has(entry) === true)) return learnClass(entry);
		const message = `reminders of ${entry} are due, but no node has that class; they wait until a node has its module as an entry`;
		if (!this.#missing.has(entry)) warn(message);
		this.#missing.add(entry);
		throw new SkeinError("SKEIN_FUNCTION_UNKNOWN", message);
	}
}

/** Makes the URL of a module relative to the working directory, so that it stays valid when the project moves. */
export function relativeModule(module: string | undefined): string | undefined {
	if (!module?.startsWith("file:")) return undefined;
	const { pathname, search } = new URL(module);
	// The query of a test runner has another absolute URL.
	return `./${posix.relative(workingDirectory().pathname, pathname)}${search.includes("skein-by=") ? "" : search}`;
}

const workingDirectory = (): URL => pathToFileURL(process.cwd() + sep);

export const postponed = (reminder: StoredReminder, delay: number, failures = 0): StoredReminder => ({
	...reminder,
	due: realDate() + delay,
	failures,
	call: undefined,
});

/** Times of the schedule that have passed meanwhile are skipped. Undefined for a reminder that does not repeat. */
function repeated(reminder: StoredReminder): StoredReminder | undefined {
	const { repeat, due } = reminder;
	return repeat && { ...reminder, due: nextDue(repeat, Math.max(due, realDate())), failures: 0, call: undefined };
}

export const warn = (message: string): void => process.emitWarning(message, { type: "SkeinWarning" });
