/**
 * Calls the method of a reminder that is due, and decides what is stored afterwards. A method that throws is retried with exponential backoff.
 * If it was not reached, its actor cannot start, or a shutdown has interrupted it, it is retried forever.
 */
import { existsSync } from "node:fs";
import { posix, sep } from "node:path";
import { pathToFileURL } from "node:url";
import { isDeepStrictEqual } from "node:util";
import { errorMessage, findExecutable, isSkeinError, realDate, SkeinError } from "@skein/kernel";
import { findFunctionById, type RegisteredFunction } from "@skein/registry";
import type { JoinHandle, Runtime } from "@skein/runtime";
import type { CallAddress } from "@skein/runtime/seam";
import { learnClass } from "../actor-call.js";
import type { RemoteOptions } from "../actor-refs.js";
import type { ActorAddress } from "../home-actor.js";
import { IdentityActor } from "../identity/actor-of.js";
import { identityOf } from "../identity/identity.js";
import type { CallLimits } from "../message-limits.js";
import { decodeState } from "../state/state-record.js";
import { nextDue } from "./next-due.js";
import type { StoredReminder } from "./reminder-record.js";
import type { StoredReminders } from "./stored-reminders.js";
import { chainOfReminder, isWithdrawn, withdrawnError } from "./withdrawn-reminders.js";

/** Milliseconds until the next attempt if the store or the actor was not reached. */
export const RETRY_DELAY_MS = 5_000;
/** The delay after the first error of a method. It is four times as long after each further one: 6 hours together. */
const INITIAL_BACKOFF_MS = 1_000;
const MAX_FAILURES = 8;
/** Further failures to start the actor use up no retry, and the delay stays at 17 minutes. */
const MAX_COUNTED_STARTS = 5;
/** Actors are out of reach for a moment in each restart, so a warning comes only after this time. */
const MISSED_WARNING_MS = 60_000;

/** The errors after which the method may not have started. */
const NOT_REACHED_CODES =
	/^SKEIN_(ACTOR_GONE|CLUSTER_SPLIT|FUNCTION_UNKNOWN|LINK_.*|NODE_DRAINING|RUNTIME_CLOSED|TASK_EVICTED|TASK_LOST|UNSCHEDULABLE)$/;

/** The error of a call that the method has made to an actor that has ended is an error of the method. */
const wasNotReached = (error: unknown, actor: string): boolean =>
	isSkeinError(error) && NOT_REACHED_CODES.test(error.code) && (error.details.actor ?? actor) === actor;

/** The method may also throw such an error, from a call of its own. */
const wasInterrupted = (call: JoinHandle<unknown> | undefined, error: unknown): boolean =>
	call?.status === "cancelled" && isSkeinError(error) && isSkeinError(error.cause, "SKEIN_RUNTIME_CLOSED");

/** The same error may come from a call that the method has made. */
const lacksMethod = (error: unknown, entry: string, method: string): boolean =>
	isSkeinError(error, "SKEIN_ACTOR_METHOD") && error.details.class === entry && error.details.method === method;

/** A reference that sends its calls to an activation only if `check` resolves after that was located. */
class CheckedActor extends IdentityActor {
	readonly #check: () => Promise<void>;

	constructor(options: RemoteOptions, check: () => Promise<void>) {
		super(options);
		this.#check = check;
	}

	override async find(left: CallAddress, error: unknown): Promise<ActorAddress> {
		const found = await super.find(left, error);
		await this.#check();
		return found;
	}
}

export class ReminderDelivery {
	/** `lateSeconds` is the sum of the times by which attempts started after they were due. */
	readonly counts = { attempts: 0, failures: 0, lateSeconds: 0 };
	readonly #runtime: Runtime;
	readonly #stored: StoredReminders;
	/** The classes and methods that were reported as missing. */
	readonly #missing = new Set<string>();
	/** By class, the first and the last of the attempts in a row that have not reached an actor. */
	readonly #misses = new Map<string, { readonly first: number; readonly last: number }>();

	constructor(runtime: Runtime, stored: StoredReminders) {
		this.#runtime = runtime;
		this.#stored = stored;
	}

	/**
	 * Resolves with the reminder for the next call, or with undefined if there is none.
	 * @param isStored resolves with false if the reminder has been replaced or cancelled
	 */
	async deliver(stored: StoredReminder, isStored: () => Promise<boolean>): Promise<StoredReminder | undefined> {
		let reminder = stored;
		const { actor: id, method, args, due, failures = 0 } = reminder;
		const { entry, key } = identityOf(id)!;
		this.counts.attempts += 1;
		this.counts.lateSeconds += Math.max(0, realDate() - due) / 1_000;
		let call: JoinHandle<unknown> | undefined;
		try {
			const actor = await this.#findActor(reminder, () => this.#refuseIfWithdrawn(stored, isStored));
			const { limits } = actor;
			reminder = { ...reminder, limits };
			// The error or the timeout of a call does not say whether its method has started.
			if (failures >= MAX_COUNTED_STARTS) await actor.calls.spawnFn(actor.entry, ["started", id]);
			const calls = limits?.reentrant?.includes(method) === true ? actor.others : actor.calls;
			const head = ["call", id, method, chainOfReminder(reminder.number)] as const;
			call = calls.spawnFn(actor.entryOf(method), head, ...(decodeState(args) as unknown[]));
			await call;
		} catch (error) {
			if (isWithdrawn(error)) return undefined;
			this.counts.failures += 1;
			if (wasNotReached(error, id) || wasInterrupted(call, error)) {
				this.#noteMiss(entry, error);
				return postponed(reminder, RETRY_DELAY_MS, failures);
			}
			// Without a node, the actor could not start.
			const counted = call?.node === undefined ? Math.min(failures, MAX_COUNTED_STARTS) : failures;
			const retry =
				counted < MAX_FAILURES ? postponed(reminder, INITIAL_BACKOFF_MS * 4 ** counted, counted + 1) : undefined;
			const regular = repeated(reminder);
			const next = retry === undefined || (regular !== undefined && regular.due <= retry.due) ? regular : retry;
			if (regular !== undefined && lacksMethod(error, entry, method)) {
				this.#warnOnce(`${entry}#${method}`, describeRemoved(entry, key, method));
				return next;
			}
			let then = next === undefined ? "it will not be retried" : "it will be retried later";
			if (next !== undefined && !(await isStored()))
				then = "it will not be retried, because it has been replaced or cancelled";
			warn(`${entry} ${JSON.stringify(key)}: the reminder for ${method} failed: ${errorMessage(error)}; ${then}`);
			return next;
		}
		return repeated(reminder);
	}

	/** If the store cannot be read, the call is made, because a reminder comes at least once. */
	async #refuseIfWithdrawn({ actor, method, number }: StoredReminder, isStored: () => Promise<boolean>): Promise<void> {
		if (await isStored()) return;
		const keepsCall = (one: StoredReminder): boolean => one.method === method && one.withdraws !== true;
		const now = await this.#stored.list(actor).catch(() => undefined);
		if (now?.some(keepsCall) === false) throw withdrawnError(number);
	}

	/** A repeating reminder outlives the release that set it, so it asks for the current limits. Only threads load the class. */
	async #findActor(reminder: StoredReminder, check: () => Promise<void>): Promise<IdentityActor> {
		const { actor: id, module, limits, repeat } = reminder;
		const { fn } = this.#findClass(identityOf(id)!.entry, module);
		const options = { id, entry: fn, streams: [], limits, by: this.#runtime.place() };
		const actor = new CheckedActor(options, check);
		if (repeat === undefined) return actor;
		const current = (await actor.calls.spawnFn(actor.entry, ["limits"])) as CallLimits | undefined;
		if (current === undefined || isDeepStrictEqual(current, limits ?? {})) return actor;
		return new CheckedActor({ ...options, limits: current }, check);
	}

	/** A class is learned only once, so it must not be learned from a file that does not exist. */
	#findClass(entry: string, module: string | undefined): RegisteredFunction {
		const known = findFunctionById(entry);
		if (known !== undefined) return known;
		const url = module === undefined ? undefined : new URL(module, workingDirectory());
		if (url?.protocol === "file:" && existsSync(url)) return learnClass(entry, url.href);
		if (this.#runtime.nodes().some(({ functions }) => functions?.has(entry) === true)) return learnClass(entry);
		const message = `reminders of ${entry} are due, but no node has that class; they wait until a node has its module as an entry`;
		this.#warnOnce(entry, message);
		throw new SkeinError("SKEIN_FUNCTION_UNKNOWN", message);
	}

	#noteMiss(entry: string, error: unknown): void {
		const last = this.#runtime.clock.now();
		const before = this.#misses.get(entry);
		const first = before !== undefined && last - before.last < MISSED_WARNING_MS / 2 ? before.first : last;
		this.#misses.set(entry, { first, last });
		if (last - first < MISSED_WARNING_MS) return;
		const what = `reminders of ${entry} have not reached their actors for a minute, and are retried`;
		this.#warnOnce(entry, `${what}: ${errorMessage(error)}`);
	}

	#warnOnce(missing: string, message: string): void {
		if (!this.#missing.has(missing)) warn(message);
		this.#missing.add(missing);
	}
}

const describeRemoved = (entry: string, key: string, method: string): string =>
	`${entry} has no public method "${method}", but ${JSON.stringify(key)} and perhaps other keys have a repeating reminder for it. Such reminders stay in case the method comes back, and this node does not warn again. To delete one, let its actor find it in currentActor().reminders() and call its cancel(), for example in onStart`;

/** Makes the URL of a module relative to the working directory, so that it stays valid when the project moves. */
export function relativeModule(module: string | undefined): string | undefined {
	if (!module?.startsWith("file:")) return undefined;
	const { pathname, search } = new URL(module);
	// The query of a test runner has another absolute URL.
	return `./${posix.relative(workingDirectory().pathname, pathname)}${search.includes("skein-by=") ? "" : search}`;
}

/** A path from the working directory of an executable would lead its next build to the old code. */
const workingDirectory = (): URL => pathToFileURL((findExecutable()?.project ?? process.cwd()) + sep);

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
