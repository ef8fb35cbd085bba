/** Decides `patched`: true unless an earlier attempt has come past that point without asking. */
import { valueBytes } from "../stored-record.js";
import type { Execution } from "./execution.js";
import type { RunWarnings } from "./run-warnings.js";
import { isNote } from "./stored-journal.js";

export class RunPatches {
	/** Whether this attempt has stored an outcome. No earlier one has got it. */
	hasNewOutcome = false;
	readonly #execution: Execution;
	readonly #warnings: RunWarnings;

	constructor(execution: Execution, warnings: RunWarnings) {
		this.#execution = execution;
		this.#warnings = warnings;
	}

	/** The journal must be loaded. @param name of the step that records the result */
	applies(name: string): boolean {
		const { journal, task } = this.#execution;
		const entries = journal.entries!;
		if (entries.some((entry) => entry.group === "step" && entry.name === name) || this.#isAhead()) return true;
		const hasLater = entries.some((entry) => !isNote(entry) && entry.number > journal.progress.number);
		if (task.attempt > 0 && !hasLater) this.#warnings.guessesPatch(name);
		return false;
	}

	/** False if an earlier attempt has recorded something inside the step `outer` without asking. */
	appliesIn(outer: string, place: string, name: string): boolean {
		const inside = this.#execution.journal.entries!.filter(
			(entry) => entry.outer === outer || `${entry.name}`.includes(place),
		);
		return inside.length === 0 || inside.some((entry) => entry.name === name);
	}

	/** Called when the function has thrown. If it had asked for nothing since its last outcome, its retry may rely on that. */
	threw(error: unknown): void {
		const { journal, task } = this.#execution;
		if (journal.entries === undefined || journal.hasOpenRequests || !this.#isAhead()) return;
		if ((journal.errors.noteToRetry(error) ?? journal.errors.findHandled(error)) === undefined)
			void journal.store({ group: "threw", name: task.attempt, bytes: valueBytes.ofResult(journal.progress.outcomes) });
	}

	/** Whether no earlier attempt has asked for anything after this point. */
	#isAhead(): boolean {
		const { journal, facts, task } = this.#execution;
		const last = journal.entries!.findLast(({ group }) => group !== "attempt");
		if (this.hasNewOutcome || (last === undefined && facts.hasRun !== true)) return true;
		if (last?.group !== "threw" || last.name !== task.attempt - 1) return false;
		return valueBytes.toValue(last.bytes) === journal.progress.outcomes;
	}
}
