/**
 * Detects deadlocks: cycles of tasks that wait for calls, for an actor's current message, or for locks.
 *
 * D1  a task may do other work while it waits, so a cycle alone is not a deadlock. It is one if it persists, or if only the timeout of one
 *     of its calls ends it.
 */
import { type Clock, isSkeinError, type WatchedCall, type WatchedPermit } from "@skein/kernel";
import { currentInitiator, type Initiator, isAlive, type ProgramCalls } from "./program-calls.js";

/** In simulated milliseconds. */
const DEADLOCK_AFTER_MS = 300_000;

export interface Wait {
	readonly by: Initiator;
	/** The ids of the tasks. The wait can end if one of them makes progress. */
	targets(): readonly string[];
	/** Such as `waits for the lock "stock", which is held by sell`. */
	describe(): string;
	isPending(): boolean;
	readonly call?: WatchedCall;
}

interface Holder extends Initiator {
	readonly permit: WatchedPermit;
}

export const idOf = ({ task, machine }: Initiator): string => task?.id ?? machine?.name ?? "";

export class Deadlocks {
	readonly #calls: ProgramCalls;
	readonly #clock: Clock;
	readonly #onDeadlock: (text: string) => void;
	/** The waits for locks and for mailboxes. Waits for calls are derived from `ProgramCalls`. */
	#waits: Wait[] = [];
	readonly #holders = new Map<string | object, Holder[]>();
	readonly #cycles: { readonly waits: readonly Wait[]; readonly text: string }[] = [];

	/** @param onDeadlock is called with the description of a cycle that does not end */
	constructor(calls: ProgramCalls, clock: Clock, onDeadlock: (text: string) => void) {
		this.#calls = calls;
		this.#clock = clock;
		this.#onDeadlock = onDeadlock;
	}

	/** Called when a task asks for a lock. */
	onLockRequest(lock: string | object, permit: Promise<WatchedPermit>): void {
		const by = currentInitiator();
		const holders = (): Holder[] =>
			(this.#holders.get(lock) ?? []).filter(
				(one) => isAlive(one) && one.permit.numPermits() > 0 && one.permit.lost?.aborted !== true,
			);
		let isPending = true;
		const end = (held?: WatchedPermit): void => {
			isPending = false;
			if (held === undefined) return;
			this.#holders.set(lock, [...holders(), { ...by, permit: held }]);
			// The lock's waiters now wait for another task.
			this.#search(by);
		};
		permit.then(end, () => end());
		const name = typeof lock === "string" ? `the lock ${JSON.stringify(lock)}` : "a lock";
		const names = (): string[] => holders().map((one) => this.#calls.nameOf(one));
		this.addWait({
			by,
			targets: () => holders().map(idOf),
			describe: () => `waits for ${name}, which is held by ${names().join(" and ")}`,
			isPending: () => isPending,
		});
	}

	addWait(wait: Wait): void {
		this.#waits = [...this.#waits.filter((one) => one.isPending()), wait];
		if (wait.targets().length > 0) this.#search(wait.by);
	}

	/** Describes a cycle that a timeout has ended. */
	findTimedOut(): string | undefined {
		const hasTimedOut = ({ call }: Wait): boolean => isSkeinError(call?.value, "SKEIN_TASK_DEADLINE");
		return this.#cycles.find(({ waits }) => waits.some(hasTimedOut))?.text;
	}

	#search(from: Initiator): void {
		const waits = findCycle(idOf(from), this.#waitsByTask());
		if (waits === undefined) return;
		const text = `a deadlock: ${waits.map((wait) => `${this.#calls.nameOf(wait.by)} ${wait.describe()}`).join("; ")}`;
		this.#cycles.push({ waits, text });
		this.#clock.schedule(DEADLOCK_AFTER_MS, () => {
			if (waits.every((wait) => wait.isPending() && isAlive(wait.by))) this.#onDeadlock(text);
		});
	}

	#waitsByTask(): ReadonlyMap<string, readonly Wait[]> {
		const calls = this.#calls;
		const forCalls = [...calls.pending].map(
			(tracked): Wait => ({
				by: tracked,
				call: tracked.call,
				targets: () => [tracked.call.id],
				describe: () => `waits for its call of ${calls.calleeOf(tracked)}`,
				isPending: () => tracked.call.awaited && calls.pending.has(tracked),
			}),
		);
		const found = new Map<string, Wait[]>();
		for (const wait of [...this.#waits, ...forCalls]) {
			if (!wait.isPending() || !isAlive(wait.by)) continue;
			const id = idOf(wait.by);
			if (found.get(id)?.push(wait) === undefined) found.set(id, [wait]);
		}
		return found;
	}
}

/** Returns the waits that lead from the task into a cycle. Undefined if it can make progress. */
function findCycle(first: string, waits: ReadonlyMap<string, readonly Wait[]>): readonly Wait[] | undefined {
	/** Empty for a task that is being visited. */
	const known = new Map<string, readonly Wait[] | undefined>();
	const visit = (task: string): readonly Wait[] | undefined => {
		if (known.has(task)) return known.get(task);
		known.set(task, []);
		let path: readonly Wait[] | undefined;
		for (const wait of waits.get(task) ?? []) {
			const paths = wait.targets().map(visit);
			if (paths.length === 0 || paths.includes(undefined)) continue;
			path = [wait, ...paths[0]!];
			break;
		}
		known.set(task, path);
		return path;
	};
	return visit(first);
}
