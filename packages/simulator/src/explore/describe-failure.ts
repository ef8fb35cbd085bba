/** Adds to the error of a failed run how to repeat it, and what happened in it. */
import { errorMessage } from "@skein/kernel";

export interface FailureReport {
	/** The first one has the number 1. */
	readonly run: number;
	/** The total number of runs. Undefined if `SKEIN_TEST_SEED` has selected this one. */
	readonly runs: number | undefined;
	/** Undefined for the first run, which has no faults. */
	readonly seed: string | undefined;
	/** Whether a fault was injected into a node. */
	readonly hasFaults: boolean;
	readonly events: readonly string[];
	/** Whether it ended in the same way each time. */
	readonly isReproducible: boolean;
	/** What the program does in real time, and where: "uses a file in shop.ts:7". */
	readonly realWork: readonly string[];
}

/** Extends the message of the original error, so that test runners still show its class and the values of a failed assertion. */
export function describeFailure(thrown: unknown, run: FailureReport): Error {
	const error = thrown instanceof Error ? thrown : new Error(`the program threw ${String(thrown)}`, { cause: thrown });
	const before = error.message;
	const message = `${before}\n\n${formatReport(run)}`;
	try {
		const stack = error.stack ?? "";
		error.message = message;
		error.stack = stack.includes(before) ? stack.replace(before, () => message) : stack;
		return error;
	} catch {
		return new Error(message, { cause: thrown });
	}
}

/** The warning for a failure that does not count, because loading a module may have caused it. */
export const describeFlakyRun = (run: number, thrown: unknown): string =>
	`explore: run ${run} failed, but passed when it was repeated, so it counts as passed. Either a module was loaded in it, which takes real time, or a module keeps state between runs and hides a real failure. Import modules before explore(), and create the state inside the explored function. The error was: ${errorMessage(thrown)}`;

function formatReport({ run, runs, seed, hasFaults, events, isReproducible, realWork }: FailureReport): string {
	const which = runs === undefined ? "This run failed" : `Run ${run} of ${runs.toLocaleString("en")} failed`;
	const faultNote = seed === undefined ? ", in which no node was lost" : "";
	const lines = [`${which}${faultNote}.`, howToReproduce(seed)];
	if (realWork.length > 0)
		lines.push(`Another run may end differently, because the program ${realWork.join(", and ")}.`);
	else if (!isReproducible)
		lines.push(
			"The same seed gave a different result when it ran again: a module of the program keeps state between runs. Create that state inside the explored function.",
		);
	if (events.length > 0)
		lines.push("What happened:", ...events.map((line, at) => `${String(at + 1).padStart(3)}  ${line}`));
	if (hasFaults && isReproducible)
		lines.push(`Replay the same faults on real nodes: npx skein cluster chaos --replay ${seed}`);
	return lines.join("\n");
}

function howToReproduce(seed: string | undefined): string {
	const setting = seed === undefined ? "" : `SKEIN_TEST_SEED=${seed} `;
	const test = testCommand();
	if (test !== undefined) return `Run it again: ${setting}${test}`;
	return `Run it again with ${setting && `${setting}before `}the command that you gave.`;
}

interface Expect {
	getState?(): { readonly currentTestName?: string };
}

/** The command for the test that runs now. Undefined in a script, or with another test runner. */
function testCommand(): string | undefined {
	const realm = globalThis as unknown as Record<string | symbol, Expect | undefined>;
	const isVitest = process.env.VITEST !== undefined;
	const expect = isVitest ? realm[Symbol.for("expect-global")] : realm.expect;
	const name = expect?.getState?.().currentTestName;
	if (name === undefined) return undefined;
	// vitest names the test after its groups, with " > " between them, and filters by a string with spaces there.
	const pattern = name.replaceAll(" > ", " ").replace(/[.*+?^${}()|[\]\\]/g, "\\$&");
	return `npx ${isVitest ? "vitest" : "jest"} -t ${quote(pattern)}`;
}

/** Quotes a string for a shell. */
const quote = (text: string): string => (/[$`"\\!]/.test(text) ? `'${text.replaceAll("'", "'\\''")}'` : `"${text}"`);
