/** The calls of `waitFor` in one execution of a function. */
import { SkeinError } from "@skein/kernel";
import { spawnBlocking } from "@skein/runtime/seam";
import { durableCalls } from "../durable-calls.js";
import type { StepAttempt } from "../step-attempt.js";
import { valueBytes } from "../stored-record.js";
import { whenAvailable } from "./attempt-calls.js";
import type { Execution } from "./execution.js";
import type { OpenTimer } from "./open-waits.js";
import type { RunWarnings } from "./run-warnings.js";
import { awaitedSignal, failure, type JournalEntry, NOTHING } from "./stored-journal.js";
import type { StoredTimes } from "./stored-times.js";
import { UnreadSignals } from "./unread-signals.js";
import type { WaitUse } from "./wait-use.js";

interface Wait {
	readonly signal: string;
	/** The name of its entry. */
	readonly name: string;
	/** When it ends without a signal, in milliseconds since 1970. */
	readonly time: number | undefined;
	readonly use: WaitUse;
	/** Undefined outside of steps. */
	readonly attempt: StepAttempt | undefined;
}

interface OrderedWait extends Wait {
	/** See `SignalWait.order`. It counts from 1. */
	readonly order: number;
	/** Set unless its outcome was stored by an earlier attempt. */
	isOpened?: true;
}

type Taken = Wait & { readonly value: unknown };

/** The same for a wait in all attempts of its step. */
const withoutRetry = (name: string | number): string => String(name).replace(/ \(retry [\d.]+\)$/, "");

const isUnread = ({ use }: Pick<Wait, "use">): boolean => use.isIgnored;

export class SignalWaits {
	readonly #execution: Execution;
	readonly #times: StoredTimes;
	readonly #warnings: RunWarnings;
	/** The waits in steps that have got a signal in this execution. */
	readonly #resolved = new Set<string>();
	/** The name of the wait that a step is using again at this moment. */
	#polled: string | undefined;
	/** The waits in steps that have an unseen signal of which the journal has no note. */
	readonly #unseenInSteps = new Set<Wait>();
	/** By the name of the signal: the last stored entry that has one. Undefined until the replay needs that. */
	#lastStored: Map<string, JournalEntry> | undefined;
	#hasRestored = false;
	#requestCount = 0;
	#unread: readonly Taken[] = [];
	readonly #maybeLost: UnreadSignals;
	/** The outcomes that were still being stored when the function ended. */
	readonly #late: JournalEntry[] = [];

	constructor(execution: Execution, times: StoredTimes, warnings: RunWarnings) {
		this.#execution = execution;
		this.#times = times;
		this.#warnings = warnings;
		this.#maybeLost = new UnreadSignals(execution, (signal) => warnings.mayLoseSignal(signal));
	}

	/** Called with each outcome that this attempt has stored. */
	stored(entry: JournalEntry): void {
		if (this.#execution.journal.isOver) this.#late.push(entry);
	}

	/** Sends the run those signals again that its function has taken and never inspected. */
	async requeueUnread(keyOf: (wait: string) => string): Promise<void> {
		const execution = this.#execution;
		this.#restoreUnseen();
		this.#maybeLost.report((wait) => !isUnread(wait));
		const unseen = [...execution.waits.signals.unseen].map(([signal, { wait, bytes }]) => ({
			signal,
			name: wait,
			bytes,
		}));
		const unread = this.#unread.filter(isUnread).map((one) => ({ ...one, bytes: valueBytes.ofResult(one.value) }));
		for (const { signal, name, bytes } of [...unseen, ...unread, ...this.#findUndelivered()]) {
			await whenAvailable(execution.task, async () =>
				execution.request(() => spawnBlocking(durableCalls.signal, execution.run, signal, bytes, keyOf(name))),
			);
		}
	}

	/** Called before the outcome of a step is stored. A replay will skip the step, and would not know what that has not seen. */
	noteUnseenOfSteps(): undefined {
		const { journal, waits } = this.#execution;
		this.#maybeLost.report(({ attempt }) => attempt?.isOver === true);
		for (const wait of this.#unseenInSteps) {
			if (!wait.attempt!.isOver) continue;
			this.#unseenInSteps.delete(wait);
			const unseen = waits.signals.unseen.get(wait.signal);
			if (unseen?.wait !== wait.name) continue;
			waits.signals.unseen.set(wait.signal, { ...unseen, order: 0 });
			void journal.store({ group: "unseen", name: wait.name, bytes: NOTHING });
			waits.scheduleCheck();
		}
	}

	request(asked: Wait): Promise<unknown> {
		const wait: OrderedWait = { ...asked, order: ++this.#requestCount };
		if (wait.attempt !== undefined) return this.#requestInStep(wait);
		const outcome = this.#execution.journal.request("signal", wait.name, () => this.#open(wait));
		const note = (value: unknown): void => {
			this.#noteSignal(wait, value);
			if (wait.use.isIgnored) this.#unread = [...this.#unread.filter(isUnread), { ...wait, value }];
		};
		// The caller gets the error.
		outcome.then(note, () => undefined);
		return outcome;
	}

	/**
	 * A step gets its signal while the entry is being stored, or a plain timer could win its race meanwhile. The entry precedes all
	 * that the step stores later. If it is lost, the signal is still queued, and the step runs again.
	 */
	#requestInStep(wait: OrderedWait): Promise<unknown> {
		return new Promise((resolve, reject) => {
			let delivered: Promise<unknown> | undefined;
			wait.use.takeNow = () => {
				this.#polled = wait.name;
				this.#execution.waits.takeNow(wait.name);
				this.#polled = undefined;
				return delivered;
			};
			const deliver = (value: unknown): void => {
				if (delivered === undefined && this.#polled !== wait.name) this.#noteSignal(wait, value);
				delivered ??= Promise.resolve(value);
				this.#resolved.add(withoutRetry(wait.name));
				resolve(value);
			};
			const taken = (bytes: Uint8Array): void => {
				try {
					deliver(valueBytes.toValue(bytes));
				} catch {
					// The journal decodes the stored entry, too, and ends the attempt with this error.
				}
			};
			this.#execution.journal.request("signal", wait.name, () => this.#open(wait, taken)).then(deliver, reject);
		});
	}

	#noteSignal(wait: OrderedWait, value: unknown): void {
		const { signal, name, order, use } = wait;
		const { journal, waits } = this.#execution;
		const { unseen } = waits.signals;
		const forget = (): boolean => unseen.get(signal)?.wait === name && unseen.delete(signal);
		let wasTaken = false;
		// A step that runs again may have got it from its own note.
		forget();
		if (!use.missesSignal(() => (wasTaken ? this.#warnings.seesSignalTwice(signal) : forget()))) {
			this.#maybeLost.add(wait);
			return;
		}
		// The stored entries say where it has gone, also if a step has taken it that the replay skips.
		const stored = wait.isOpened === true ? undefined : this.#findLastStored().get(signal);
		if (stored !== undefined && stored.name !== name) {
			use.release();
			return;
		}
		const onTaken = (): void => {
			wasTaken = true;
			use.release();
		};
		unseen.set(signal, { wait: name, order, bytes: valueBytes.ofResult(value), onTaken });
		if (wait.attempt !== undefined) this.#unseenInSteps.add(wait);
		if (journal.isLive) waits.scheduleCheck();
	}

	/** The signals that the journal has taken for waits outside of steps, but that came too late for the function. */
	#findUndelivered(): readonly (Pick<Wait, "signal" | "name"> & Pick<JournalEntry, "bytes">)[] {
		const { entries = [], progress } = this.#execution.journal;
		return [...entries, ...this.#late]
			.filter(
				({ group, failed, isInner, number }) => group === "signal" && !failed && !isInner && number > progress.number,
			)
			.map((entry) => ({ signal: awaitedSignal(entry), name: String(entry.name), bytes: entry.bytes }));
	}

	#findLastStored(): ReadonlyMap<string, JournalEntry> {
		const { entries = [] } = this.#execution.journal;
		this.#lastStored ??= new Map(
			entries.flatMap((entry) => (entry.group === "signal" && !entry.failed ? [[awaitedSignal(entry), entry]] : [])),
		);
		return this.#lastStored;
	}

	/** Takes up the signals that finished steps have not seen. */
	#restoreUnseen(): void {
		if (this.#hasRestored) return;
		this.#hasRestored = true;
		const { journal, waits } = this.#execution;
		for (const note of journal.entries ?? []) {
			if (note.group !== "unseen" || this.#resolved.has(withoutRetry(note.name))) continue;
			const { name, bytes } = this.#findLastStored().get(awaitedSignal(note))!;
			if (name === note.name) waits.signals.unseen.set(awaitedSignal(note), { wait: String(name), order: 0, bytes });
		}
	}

	#open(wait: OrderedWait, taken?: (bytes: Uint8Array) => void): void {
		const { signal, name, order, time, use, attempt } = wait;
		const { journal, waits } = this.#execution;
		wait.isOpened = true;
		// Without a new outcome, an earlier attempt has come this far, and has known better what the steps have read.
		if (journal.progress.token === Number.POSITIVE_INFINITY || attempt !== undefined)
			this.#maybeLost.report((earlier) => earlier.signal === signal);
		this.#restoreUnseen();
		if (attempt !== undefined && attempt.attempt > 0 && this.#wasResolved(withoutRetry(name)))
			this.#warnings.waitsAgain(attempt.name, signal);
		use.onChange = () => waits.scheduleCheck();
		waits.signals.add(signal, {
			wait: name,
			order,
			hasLost: () => attempt?.isOver === true || (this.#polled !== name && use.hasLost),
			takes: (bytes) => {
				if (this.#polled !== name && use.isInLostBranch) this.#warnings.lostBranchTakes(signal);
				taken?.(bytes);
			},
		});
		waits.scheduleCheck();
		if (time === undefined) return;
		const timer: OpenTimer = {
			group: "signal",
			name,
			due: this.#times.dueOf(name, time),
			fire: () => {
				if (waits.signals.hasCome(signal, timer.due)) return waits.postpone(timer);
				waits.signals.remove(signal, name);
				return failure(
					new SkeinError("SKEIN_DURABLE_TIMEOUT", `timed out waiting for the signal ${JSON.stringify(signal)}`),
				);
			},
		};
		waits.addTimer(timer);
	}

	#wasResolved(wait: string): boolean {
		const { entries = [] } = this.#execution.journal;
		return (
			this.#resolved.has(wait) ||
			entries.some(({ signal, name }) => signal !== undefined && withoutRetry(name) === wait)
		);
	}
}
