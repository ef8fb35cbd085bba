/**
 * Prints failed calls that are not awaited, after a delay or when the process exits.
 *
 * A program may await a handle long after its call has failed, for example in a loop over many handles.
 */
import { inspectValue, realClock, type Timer } from "@skein/kernel";

export interface FailedCall {
	readonly awaited: boolean;
	readonly detached: boolean;
	readonly value: unknown;
	readonly entry: { readonly id: string };
}

/** How long a handle may exist before it is awaited. */
const AWAIT_GRACE_MS = 2_000;

let failed: FailedCall[] = [];
let timer: Timer | undefined;

/** Taken before a test can replace it, because a simulated machine may end before this time is over. */
const { schedule } = realClock;

export const unawaitedFailures = {
	note(call: FailedCall): void {
		if (failed.length === 0) process.once("exit", report);
		failed.push(call);
		timer ??= schedule(AWAIT_GRACE_MS, report);
	},
};

function report(): void {
	const calls = failed.filter(({ awaited, detached }) => !awaited && !detached);
	timer?.cancel();
	timer = undefined;
	failed = [];
	process.removeListener("exit", report);
	const counts = new Map<string, number>();
	for (const { value, entry } of calls) {
		const text = `${textOf(value)}\n    from ${entry.id}, a call that nobody awaits`;
		counts.set(text, (counts.get(text) ?? 0) + 1);
	}
	for (const [text, count] of counts) process.stderr.write(`${text}${count === 1 ? "" : `, ${count} times`}\n`);
}

/** The first line of a stack. */
const textOf = (value: unknown): string =>
	value instanceof Error ? `${value.name}: ${value.message}` : `Error: ${inspectValue(value)}`;
