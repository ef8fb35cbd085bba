/** Reports the outcomes of actors that start together, each as soon as it is known. */
import { afterMicrotasks } from "@skein/kernel";
import { startFailure } from "./actor-call.js";
import { sendableError } from "./cell-errors.js";
import type { ActorAddress } from "./home-actor.js";

/** Actors with the same outcome share one record. */
export interface StartOutcome {
	readonly indexes: number[];
	readonly outcome: ActorAddress | Error;
}

export function outcomesOf(starts: readonly Promise<ActorAddress>[]): AsyncGenerator<StartOutcome[], void, never> {
	const known: StartOutcome[] = [];
	let left = starts.length;
	let wake = (): void => undefined;
	const add = (index: number, outcome: StartOutcome["outcome"]): void => {
		if (known.length === 0) afterMicrotasks(() => wake());
		const last = known.at(-1);
		if (last !== undefined && isSame(last.outcome, outcome)) last.indexes.push(index);
		else known.push({ indexes: [index], outcome });
		left -= 1;
	};
	for (const [index, start] of starts.entries())
		start.then(
			(address) => add(index, address),
			(error: unknown) => add(index, startFailure(sendableError(error))),
		);
	return (async function* () {
		while (left > 0 || known.length > 0) {
			if (known.length > 0) yield known.splice(0);
			else
				await new Promise<void>((resolve) => {
					wake = resolve;
				});
		}
	})();
}

const isSame = (a: StartOutcome["outcome"], b: StartOutcome["outcome"]): boolean =>
	a instanceof Error || b instanceof Error
		? a === b
		: a.node === b.node && a.key === b.key && a.generation === b.generation;
