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
import { failure } from "./stored-journal.js";
import type { StoredTimes } from "./stored-times.js";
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

type Taken = Wait & { readonly value: unknown };

/** The same for a wait in all attempts of its step. */
const withoutRetry = (name: string | number): string => String(name).replace(/ \(retry [\d.]+\)$/, "");

const isUnread = ({ use }: Wait): boolean => use.isIgnored;

export class SignalWaits {
	readonly #execution: Execution;
	readonly #times: StoredTimes;
	readonly #warnings: RunWarnings;
	/** The waits in steps that have got a signal in this execution. */
	readonly #answered = new Set<string>();
	/** The name of the wait that a step is using again at this moment. */
	#polled: string | undefined;
	/** By the name of the signal: the last wait whose poll has taken one without showing it. */
	readonly #unseen = new Map<string, WaitUse>();
	#unread: readonly Taken[] = [];

	constructor(execution: Execution, times: StoredTimes, warnings: RunWarnings) {
		this.#execution = execution;
		this.#times = times;
		this.#warnings = warnings;
	}

	/** Sends the run those signals again that its function has taken and never looked at. */
	async requeueUnread(keyOf: (wait: string) => string): Promise<void> {
		const execution = this.#execution;
		for (const { signal, name, value } of this.#unread.filter(isUnread)) {
			const bytes = valueBytes.ofResult(value);
			await whenAvailable(execution.task, async () =>
				execution.ask(() => spawnBlocking(durableCalls.signal, execution.run, signal, bytes, keyOf(name))),
			);
		}
	}

	ask(wait: Wait): Promise<unknown> {
		if (this.#unseen.get(wait.signal)?.hasUnseenSignal) this.#warnings.pollHoldsSignal(wait.signal);
		this.#unseen.delete(wait.signal);
		if (wait.attempt !== undefined) return this.#askInStep(wait);
		const outcome = this.#execution.journal.ask("signal", wait.name, () => this.#open(wait));
		const note = (value: unknown): void => {
			this.#noteSignal(wait);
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
	#askInStep(wait: Wait): Promise<unknown> {
		return new Promise((resolve, reject) => {
			let answered: Promise<unknown> | undefined;
			wait.use.takeNow = () => {
				this.#polled = wait.name;
				this.#execution.waits.takeNow(wait.name);
				this.#polled = undefined;
				return answered;
			};
			const answer = (value: unknown): void => {
				if (answered === undefined && this.#polled !== wait.name) this.#noteSignal(wait);
				answered ??= Promise.resolve(value);
				this.#answered.add(withoutRetry(wait.name));
				resolve(value);
			};
			const taken = (bytes: Uint8Array): void => {
				try {
					answer(valueBytes.toValue(bytes));
				} catch {
					// The journal decodes the stored entry, too, and ends the attempt with this error.
				}
			};
			this.#execution.journal.ask("signal", wait.name, () => this.#open(wait, taken)).then(answer, reject);
		});
	}

	#noteSignal({ signal, use }: Wait): void {
		use.noteSignal();
		if (use.hasUnseenSignal) this.#unseen.set(signal, use);
	}

	#open({ signal, name, time, use, attempt }: Wait, taken?: (bytes: Uint8Array) => void): void {
		const { waits } = this.#execution;
		if (attempt !== undefined && attempt.attempt > 0 && this.#wasAnswered(withoutRetry(name)))
			this.#warnings.waitsAgain(attempt.name, signal);
		use.onChange = () => waits.look();
		waits.signals.add(signal, {
			wait: name,
			hasLost: () => attempt?.isOver === true || (this.#polled !== name && use.hasLost),
			takes: (bytes) => {
				if (this.#polled !== name && use.isInLostBranch) this.#warnings.lostBranchTakes(signal);
				taken?.(bytes);
			},
		});
		waits.look();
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

	#wasAnswered(wait: string): boolean {
		const { entries = [] } = this.#execution.journal;
		return (
			this.#answered.has(wait) ||
			entries.some(({ signal, name }) => signal !== undefined && withoutRetry(name) === wait)
		);
	}
}
