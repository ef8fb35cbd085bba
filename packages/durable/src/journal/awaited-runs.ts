/** The runs whose ends a function waits for, with the times at which they have ended. */
import { isSkeinError, realDate } from "@skein/kernel";
import { spawnBlocking } from "@skein/runtime/seam";
import { durableCalls } from "../durable-calls.js";
import type { EndTime, RunEnd } from "../run-store.js";
import { isUnavailable, isUnusable, STORE_RETRY_DELAY_MS } from "./attempt-calls.js";
import { cancelledRun } from "./run-facts.js";
import { failure, type Named, type NewEntry, type Outcome } from "./stored-journal.js";
import type { WaitHost } from "./wait-host.js";

interface Awaited {
	readonly run: string;
	/** The name of its entry. */
	readonly name: string;
	readonly isInStep: boolean;
	/** The request in flight, or the delay before it is repeated. It would keep the process alive for a suspended run. */
	read?: { abort(): void } | undefined;
	outcome?: Outcome;
	/** When it has ended, in milliseconds since 1970. Unless `isExact`, it is when that was noticed. */
	at?: number;
	isExact?: true;
}

export class AwaitedRuns {
	readonly #execution: WaitHost;
	readonly #changed: () => void;
	readonly #open = new Set<Awaited>();
	readonly #ended = new Set<Awaited>();
	/** Those that may have ended before their ends were asked for. */
	readonly #unchecked = new Set<Awaited>();

	constructor(execution: WaitHost, changed: () => void) {
		this.#execution = execution;
		this.#changed = changed;
	}

	get size(): number {
		return this.#open.size;
	}

	ids(): readonly string[] {
		return [...this.#open].map(({ run }) => run);
	}

	add(run: string, name: string, isInStep: boolean): void {
		const awaited = { run, name, isInStep };
		this.#open.add(awaited);
		this.#read(awaited);
	}

	/** The runs about which the store must be asked before an event is chosen. */
	unknown(isAll: boolean): readonly string[] {
		return [...(isAll ? this.#open : this.#unchecked)].flatMap(({ run, isExact }) => (isExact ? [] : [run]));
	}

	learn(asked: readonly string[], ends: readonly EndTime[]): void {
		if (asked.length === 0) return;
		const ids = new Set(asked);
		for (const awaited of this.#unchecked) if (ids.has(awaited.run)) this.#unchecked.delete(awaited);
		const times = new Map(ends.map(({ id, at }) => [id, at]));
		if (times.size === 0) return;
		for (const awaited of this.#open) {
			const at = times.get(awaited.run);
			// Without a request, the run is parked, and the next attempt gets the result.
			if (at !== undefined && (awaited.read ?? awaited.outcome) !== undefined)
				this.#ended.add(Object.assign(awaited, { at, isExact: true }));
		}
	}

	earliest(): number {
		let first = Number.POSITIVE_INFINITY;
		for (const { at } of this.#ended) first = Math.min(first, at!);
		return first;
	}

	/** The outcomes of the runs that have ended until then, in their order, as far as they were read. */
	takeEnded(until: number): readonly NewEntry[] {
		const entries: NewEntry[] = [];
		for (const awaited of [...this.#ended].sort((one, other) => one.at! - other.at!)) {
			if (awaited.outcome === undefined || awaited.at! > until) break;
			this.#forget(awaited);
			entries.push({ group: "run", name: awaited.name, ...awaited.outcome });
		}
		return entries;
	}

	takeAll(isMeant: (named: Named) => boolean): readonly Named[] {
		return [...this.#open].flatMap((awaited) => {
			const named = { group: "run", name: awaited.name } as const;
			if (!isMeant(named)) return [];
			this.#forget(awaited);
			stopReading(awaited);
			return [named];
		});
	}

	stop(): void {
		for (const awaited of this.#open) stopReading(awaited);
	}

	resume(): void {
		for (const awaited of this.#open) if ((awaited.read ?? awaited.outcome) === undefined) this.#read(awaited);
	}

	#forget(awaited: Awaited): void {
		for (const set of [this.#open, this.#ended, this.#unchecked]) set.delete(awaited);
	}

	#read(awaited: Awaited): void {
		const execution = this.#execution;
		const { run, isInStep } = awaited;
		const read = execution.request(() =>
			spawnBlocking(durableCalls.end, run, false, isInStep ? execution.run : undefined),
		);
		awaited.read = read;
		this.#unchecked.add(awaited);
		const finish = (outcome: Outcome | undefined): void => {
			awaited.read = undefined;
			if (outcome === undefined) this.#ended.delete(awaited);
			else this.#ended.add(Object.assign(awaited, { outcome, at: awaited.at ?? realDate() }));
			this.#changed();
		};
		const failed = (error: unknown): void => {
			if (isUnusable(error)) execution.fail(error);
			else if (isUnavailable(error)) {
				const timer = execution.task.clock.schedule(STORE_RETRY_DELAY_MS, () => this.#read(awaited));
				awaited.read = { abort: () => timer.cancel() };
			} else finish(isOutcome(error) ? failure(error) : undefined);
		};
		read.then(
			(end) => awaited.read === read && finish(outcomeOfEnd(run, end)),
			(error: unknown) => awaited.read === read && failed(error),
		);
	}
}

function stopReading(awaited: Awaited): void {
	const { read } = awaited;
	awaited.read = undefined;
	read?.abort();
}

/** Other errors say only that this node stops. */
const isOutcome = (error: unknown): boolean => isSkeinError(error) && !/^SKEIN_(?:TASK|RUNTIME|NODE)_/.test(error.code);

function outcomeOfEnd(run: string, { status, bytes, function: name }: RunEnd): Outcome {
	if (status === "cancelled") return failure(cancelledRun(run, name));
	return status === "failed" ? { failed: true, bytes } : { bytes };
}
