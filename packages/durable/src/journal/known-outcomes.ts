/** What a function asks its journal for once, and gets again at each later call: results of runs, patches and links. */
import { isCancelOf } from "./run-facts.js";

export class KnownOutcomes {
	readonly #run: string;
	readonly #outcomes = new Map<string, Promise<unknown>>();

	constructor(run: string) {
		this.#run = run;
	}

	find(name: string): Promise<unknown> | undefined {
		return this.#outcomes.get(name);
	}

	/** The error of the run's own cancel is thrown only once, so the next call asks again. */
	once(name: string, ask: () => Promise<unknown>): Promise<unknown> {
		const known = this.#outcomes.get(name);
		if (known !== undefined) return known;
		const outcome = ask();
		this.#outcomes.set(name, outcome);
		outcome.catch((error: unknown) => isCancelOf(this.#run, error) && this.#outcomes.delete(name));
		return outcome;
	}
}
