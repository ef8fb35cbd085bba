/**
 * Finds the stored call that a replayed function means, although its branches may reach their calls in another order. Before a call
 * is created, a note says what its position is for.
 *
 * M1  a call takes the oldest position with its function and its arguments.
 * M2  failing that, it takes the oldest with its function, once the replay cannot advance otherwise. So arguments may have a time.
 *     A step need not be deterministic, so there a call with a key takes no other.
 * M3  calls that earlier releases have stored have no notes, and are matched by their order.
 */
import { wait, warnOnce } from "@skein/kernel";
import { valueBytes } from "../stored-record.js";
import type { Execution } from "./execution.js";
import { turn } from "./journal-writer.js";
import { findOrder, type JournalEntry, type NewEntry, type Purpose, readPurpose } from "./stored-journal.js";

/** How long another branch that works outside of steps may take to reach the call. */
const GRACE_MS = 5_000;
const POLL_MS = 50;

export type Position = number | string;

export interface Call {
	/** The id of the function, and then its earlier ones. */
	readonly functions: readonly string[];
	/** Of the key and the arguments. */
	readonly hash: string;
	readonly hasKey: boolean;
	/** Calls are numbered for each of these. They are the parts of a position before and after the number. */
	readonly prefix: string;
	readonly place: string;
}

/** @param note must be stored before the call is made, unless it is undefined */
type Placed = (position: Position, note: NewEntry | undefined) => void;

interface Noted extends Purpose {
	readonly position: Position;
	/** False if it may have followed from an error that somebody has removed. */
	readonly isOrdered: boolean;
}

export class ChildCalls {
	readonly #execution: Execution;
	/** The positions with a note that no call has taken yet, by their scope and function, and by that and their hash. */
	readonly #free = new Map<string, Set<Noted>>();
	readonly #unnoted = new Set<Position>();
	/** The function of each position that is stored or taken. */
	readonly #used = new Map<Position, string>();
	/** For each scope, how many calls were made, and the lowest number that may be unused. */
	readonly #counts = new Map<string, { asked: number; next: number }>();
	readonly #deferred: { readonly call: Call; readonly placed: Placed }[] = [];
	#hasGuessed = false;
	#matching: Promise<void> | undefined;

	constructor(execution: Execution, entries: readonly JournalEntry[]) {
		this.#execution = execution;
		const isOrdered = findOrder(entries);
		for (const entry of entries) {
			const position = entry.name;
			if (entry.group === "call" && !this.#used.has(position)) {
				this.#unnoted.add(position);
				this.#used.set(position, "");
			}
			if (entry.group !== "child") continue;
			const noted = { ...readPurpose(entry), position, isOrdered: isOrdered(entry) };
			this.#used.set(position, noted.function);
			for (const key of keysOf(noted)) this.#free.set(key, (this.#free.get(key) ?? new Set()).add(noted));
		}
	}

	/** Empty if it is not known. */
	functionAt(position: Position): string {
		return this.#used.get(position) ?? "";
	}

	/** Calls `placed` at once, unless M2 applies. */
	place(call: Call, placed: Placed): void {
		const byOrder = positionOf(call, this.#countOf(call).asked++);
		if (this.#unnoted.delete(byOrder)) placed(byOrder, undefined);
		else if (!this.#placeSurely(call, placed)) {
			this.#deferred.push({ call, placed });
			this.#matching ??= this.#matchDeferred();
		}
	}

	/** Called when the function has ended, and will make no further call. */
	finish(): void {
		while (this.#deferred.length > 0) this.#guess();
	}

	#placeSurely(call: Call, placed: Placed): boolean {
		const exact = this.#find(call, ` ${call.hash}`);
		if (exact !== undefined) placed(this.#take(exact), undefined);
		else if (!(call.hasKey && call.place !== "") && this.#find(call) !== undefined) return false;
		else {
			const count = this.#countOf(call);
			while (this.#used.has(positionOf(call, count.next))) count.next += 1;
			const position = positionOf(call, count.next);
			const purpose: Purpose = { function: call.functions[0]!, hash: call.hash };
			this.#used.set(position, purpose.function);
			placed(position, {
				group: "child",
				name: position,
				bytes: valueBytes.ofResult([purpose.function, purpose.hash]),
			});
		}
		return true;
	}

	async #matchDeferred(): Promise<void> {
		const { journal, own, task } = this.#execution;
		for (let waited = 0; this.#deferred.length > 0 && !journal.writer.isClosed;) {
			await turn();
			const [first] = this.#deferred;
			if (first === undefined || (journal.isReplaying && journal.replayer.blocking === undefined)) continue;
			const mayBeSlow = !this.#hasGuessed && (first.call.place !== "" || own?.isWorking !== false);
			if (this.#find(first.call) === undefined || !mayBeSlow || waited >= GRACE_MS) this.#guess();
			else waited += await wait(task.clock, POLL_MS).then(() => POLL_MS);
		}
		this.#matching = undefined;
	}

	#guess(): void {
		const { call, placed } = this.#deferred.shift()!;
		if (this.#placeSurely(call, placed)) return;
		this.#hasGuessed = true;
		const pair = `${this.#execution.task.function} calls ${call.functions[0]}`;
		warnOnce(
			`workflows: in a replay, ${pair} with other arguments than before, and gets the earlier call; compute values such as times in a step, or concurrent branches may get each other's results`,
			"SKEIN_DURABLE_CHANGED",
		);
		placed(this.#take(this.#find(call)!), undefined);
	}

	#find({ functions, prefix, place }: Call, hash = ""): Noted | undefined {
		for (const name of functions)
			for (const noted of this.#free.get(`${prefix}${place} ${name}${hash}`) ?? [])
				if (hash !== "" || noted.isOrdered) return noted;
		return undefined;
	}

	#take(noted: Noted): Position {
		for (const key of keysOf(noted)) this.#free.get(key)!.delete(noted);
		return noted.position;
	}

	#countOf({ prefix, place }: Call): { asked: number; next: number } {
		const count = this.#counts.get(prefix + place) ?? { asked: 0, next: 0 };
		this.#counts.set(prefix + place, count);
		return count;
	}
}

const positionOf = ({ prefix, place }: Call, number: number): Position =>
	prefix + place === "" ? number : `${prefix}${number}${place}`;

function keysOf({ position, function: name, hash }: Noted): readonly string[] {
	const scope = String(position).replace(/\d+/, "");
	return [`${scope} ${name}`, `${scope} ${name} ${hash}`];
}
