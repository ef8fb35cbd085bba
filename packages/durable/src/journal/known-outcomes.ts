/** Caches the outcomes that a function requests from its journal only once: results of runs, patches and links. */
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
	once(name: string, request: () => Promise<unknown>): Promise<unknown> {
		const known = this.#outcomes.get(name);
		if (known !== undefined) return known;
		const outcome = request();
		this.#outcomes.set(name, outcome);
		outcome.catch((error: unknown) => isCancelOf(this.#run, error) && this.#outcomes.delete(name));
		return outcome;
	}
}
