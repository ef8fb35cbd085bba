/** Checks the log of a chaos run against the promises of docs/SEMANTICS.md. Returns a line for each broken promise. */
import type { ChaosEvent } from "./chaos-log.js";

/** The number of attempts of a function with `retries: 2`. */
const ATTEMPTS = 3;
/** The number of values in each stream. */
const VALUES = 100;

type Of<E extends ChaosEvent["event"]> = Extract<ChaosEvent, { event: E }>;

interface Call {
	readonly made: Of<"made">;
	aborted: boolean;
	readonly settled: Of<"settled">[];
	readonly began: Of<"began">[];
	readonly values: number[];
}

type Promised = (call: Call) => boolean;

/** The promises by the names that the manual uses. */
const PROMISES: Readonly<Record<string, Promised>> = {
	"at most once": ({ made, began }) => made.kind === "careful" || began.length <= 1,
	"retries: each attempt once, and no more than were asked for": ({ made, began }) =>
		made.kind !== "careful" ||
		(began.length <= ATTEMPTS && new Set(began.map(({ attempt }) => attempt)).size === began.length),
	"`ok`: the function returned, and this is its value": ({ made, settled, began, values }) =>
		settled.every(
			({ status, detail }) =>
				status !== "ok" ||
				(began.length > 0 &&
					(made.kind === "numbers" ? values.length === VALUES : detail === made.id && made.kind !== "fails")),
		),
	"`threw`: the task's own error": ({ made, settled }) =>
		settled.every(
			({ status, detail }) => status !== "threw" || (made.kind === "fails" && detail === `RangeError: ${made.id}`),
		),
	"`cancelled`: aborted, or its timeout passed": ({ made, aborted, settled }) =>
		settled.every(({ status }) => status !== "cancelled" || aborted || made.timeout > 0),
	"a deadline is never early": ({ made, aborted, settled }) =>
		settled.every(({ status, after }) => status !== "cancelled" || aborted || after >= made.timeout),
	"`mayHaveRun` is false only of a call that did not begin": ({ settled, began }) =>
		settled.every(({ mayHaveRun }) => mayHaveRun !== false || began.length === 0),
	"values of a stream come in order, without a gap": ({ values }) => values.every((value, index) => value === index),
};

/** @param survivors the beginnings of the ids of callers that were not killed */
export function checkPromises(events: readonly ChaosEvent[], survivors: readonly string[]): string[] {
	const breaches: string[] = [];
	const calls = gather(events);
	for (const call of calls.values()) {
		const { id } = call.made;
		const description = JSON.stringify(call);
		for (const [promise, holds] of Object.entries(PROMISES))
			if (!holds(call)) breaches.push(`${promise}: ${description}`);
		const mustSettle = survivors.some((caller) => id.startsWith(caller));
		if (call.settled.length > 1 || (mustSettle && call.settled.length === 0))
			breaches.push(`a handle settles exactly once: ${description}`);
	}
	for (const event of events) {
		if (event.event === "finished" && event.pending > 0)
			breaches.push(`${event.caller} has heard of all its calls, and ${event.pending} are pending`);
	}
	return breaches;
}

function gather(events: readonly ChaosEvent[]): Map<string, Call> {
	const calls = new Map<string, Call>();
	for (const made of events) {
		if (made.event === "made") calls.set(made.id, { made, aborted: false, settled: [], began: [], values: [] });
	}
	for (const event of events) {
		const call = "id" in event ? calls.get(event.id) : undefined;
		if (call === undefined) continue;
		if (event.event === "aborted") call.aborted = true;
		else if (event.event === "settled") call.settled.push(event);
		else if (event.event === "began") call.began.push(event);
		else if (event.event === "value") call.values.push(event.value);
	}
	return calls;
}
