/** Warns of mistakes that do not stop a run: a step that nobody awaits, work that an eviction cuts off, and a journal that keeps growing. */
import type { Execution } from "./execution.js";
import { isNote } from "./stored-journal.js";

/** How many outcomes a journal may have without a warning. */
const LONG_JOURNAL = 20_000;

/** The functions of this thread that have left a step behind. */
const warned = new Set<string>();
/** Those that were evicted with a pending promise. */
const evicted = new Set<string>();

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

	cutOff(): void {
		const { task, run } = this.#execution;
		if (evicted.has(task.function)) return;
		evicted.add(task.function);
		warn(
			`the sleeping run ${run} of ${task.function} leaves memory with a promise of its own pending. If it waits inside a queue or a lock, that stays taken, and its replay may hang there; wait outside of them, and put other work into a step`,
		);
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
