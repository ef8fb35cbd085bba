/** Warns of mistakes that do not stop a run: a step that nobody awaits, and a journal that keeps growing. */
import type { Execution } from "./execution.js";
import { isNote } from "./stored-journal.js";

/** How many outcomes a journal may have without a warning. */
const LONG_JOURNAL = 20_000;

/** The functions of this thread that have left a step behind. */
const warned = new Set<string>();

export class RunWarnings {
	readonly #execution: Execution;
	/** The promises that the function has got for its open steps, with their names. */
	readonly #open = new Map<Promise<unknown>, string>();
	#outcomes: number | undefined;

	constructor(execution: Execution) {
		this.#execution = execution;
	}

	/** Returns a function to call when the step has ended. */
	begins(name: string, result: Promise<unknown>): () => void {
		this.#open.set(result, name);
		return () => void this.#open.delete(result);
	}

	/** Called when the function has returned. The loser of a race was awaited. */
	returned(): void {
		const { own, task, run } = this.#execution;
		for (const [result, name] of this.#open) {
			if (warned.has(task.function) || own?.wasIgnored(result) !== true) continue;
			warned.add(task.function);
			warn(
				`${task.function} has returned without awaiting the step ${JSON.stringify(name)}, so that step may not run, or may be cut off, in ${run}; add await`,
			);
		}
	}

	/** Called with each new outcome. */
	stored(): void {
		const { journal, task, run } = this.#execution;
		this.#outcomes = (this.#outcomes ?? journal.entries!.filter((entry) => !isNote(entry)).length) + 1;
		if (this.#outcomes === LONG_JOURNAL)
			warn(
				`the journal of the run ${run} of ${task.function} has ${LONG_JOURNAL} events, and each replay reads them all; restart it with continueAsNew()`,
			);
	}
}

const warn = (message: string): void =>
	process.emitWarning(`workflows: ${message}`, { type: "SkeinWarning", code: "SKEIN_DURABLE_STEP" });
