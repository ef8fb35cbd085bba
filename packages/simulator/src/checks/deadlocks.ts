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
	/** Such as `waits for the lock "stock", which sell has`. */
	text(): string;
	isOpen(): boolean;
	readonly call?: WatchedCall;
}

interface Holder extends Initiator {
	readonly permit: WatchedPermit;
}

export const idOf = ({ task, machine }: Initiator): string => task?.id ?? machine?.name ?? "";

export class Deadlocks {
	readonly #calls: ProgramCalls;
	readonly #clock: Clock;
	readonly #lasts: (text: string) => void;
	/** Those for locks and for actors. */
	#waits: Wait[] = [];
	readonly #holders = new Map<string | object, Holder[]>();
	readonly #circles: { readonly waits: readonly Wait[]; readonly text: string }[] = [];

	/** @param lasts is called with the description of a cycle that does not end */
	constructor(calls: ProgramCalls, clock: Clock, lasts: (text: string) => void) {
		this.#calls = calls;
		this.#clock = clock;
		this.#lasts = lasts;
	}

	/** Called when a task asks for a lock. */
	locks(lock: string | object, permit: Promise<WatchedPermit>): void {
		const by = currentInitiator();
		const holders = (): Holder[] =>
			(this.#holders.get(lock) ?? []).filter(
				(one) => isAlive(one) && one.permit.numPermits() > 0 && one.permit.lost?.aborted !== true,
			);
		let isOpen = true;
		const end = (held?: WatchedPermit): void => {
			isOpen = false;
			if (held === undefined) return;
			this.#holders.set(lock, [...holders(), { ...by, permit: held }]);
			// The lock's waiters now wait for another task.
			this.#search(by);
		};
		permit.then(end, () => end());
		const name = typeof lock === "string" ? `the lock ${JSON.stringify(lock)}` : "a lock";
		const names = (): string[] => holders().map((one) => this.#calls.nameOf(one));
		this.begin({
			by,
			targets: () => holders().map(idOf),
			text: () => `waits for ${name}, which is held by ${names().join(" and ")}`,
			isOpen: () => isOpen,
		});
	}

	begin(wait: Wait): void {
		this.#waits = [...this.#waits.filter((one) => one.isOpen()), wait];
		if (wait.targets().length > 0) this.#search(wait.by);
	}

	/** Describes a cycle that a timeout has ended. */
	findEnded(): string | undefined {
		const isLate = ({ call }: Wait): boolean => isSkeinError(call?.value, "SKEIN_TASK_DEADLINE");
		return this.#circles.find(({ waits }) => waits.some(isLate))?.text;
	}

	#search(from: Initiator): void {
		const waits = findCycle(idOf(from), this.#waitsByTask());
		if (waits === undefined) return;
		const text = `a deadlock: ${waits.map((wait) => `${this.#calls.nameOf(wait.by)} ${wait.text()}`).join("; ")}`;
		this.#circles.push({ waits, text });
		this.#clock.schedule(DEADLOCK_AFTER_MS, () => {
			if (waits.every((wait) => wait.isOpen() && isAlive(wait.by))) this.#lasts(text);
		});
	}

	#waitsByTask(): ReadonlyMap<string, readonly Wait[]> {
		const calls = this.#calls;
		const forCalls = [...calls.open].map(
			(made): Wait => ({
				by: made,
				call: made.call,
				targets: () => [made.call.id],
				text: () => `waits for its call of ${calls.calledBy(made)}`,
				isOpen: () => made.call.awaited && calls.open.has(made),
			}),
		);
		const found = new Map<string, Wait[]>();
		for (const wait of [...this.#waits, ...forCalls]) {
			if (!wait.isOpen() || !isAlive(wait.by)) continue;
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
