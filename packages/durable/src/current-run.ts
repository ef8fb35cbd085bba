/** What a workflow can do with its own run: bind its steps to it, publish a state and a stream, change its code, and continue as new. */
import { SkeinError } from "@skein/kernel";
import { boundToRun, offerBinding } from "./bind-to-run.js";
import { encodeArguments } from "./durable.js";
import { findJournal } from "./journal/find-journal.js";
import { OwnWork } from "./journal/own-work.js";
import type { TaskJournal } from "./journal/task-journal.js";
import { refusal } from "./refusal.js";
import type { Channel } from "./run-store.js";
import { requireJournal, sleep, sleepUntil, step, waitFor } from "./step.js";
import { valueBytes } from "./stored-record.js";

/** The run that is executing. Its functions stay bound to it, even if a library calls them in the async context of another run. */
export interface CurrentRun {
	/** The id of the run. */
	readonly id: string;
	/** The key of the run. Undefined if a program has started it without one. */
	readonly key: string | undefined;
	/** See {@link step}. */
	readonly step: typeof step;
	/** See {@link sleep}. */
	readonly sleep: typeof sleep;
	/** See {@link sleepUntil}. */
	readonly sleepUntil: typeof sleepUntil;
	/** See {@link waitFor}. */
	readonly waitFor: typeof waitFor;
	/**
	 * Stores the value that `DurableRun.state()` returns. A replay does not bring earlier values back.
	 * @throws SKEIN_CODEC_UNSENDABLE
	 */
	readonly setState: (value: unknown) => Promise<void>;
	/**
	 * Appends a value to the stream that `DurableRun.stream()` reads. A replay does not repeat it. In a step it resolves when the value
	 * is stored, or the task is aborted. Elsewhere it resolves at once, and the value is stored before the next step, child or signal.
	 * @throws SKEIN_CODEC_UNSENDABLE
	 */
	readonly write: (value: unknown) => Promise<void>;
}

/**
 * Returns the run of the workflow that is executing. Pass it to helpers that use a queue or a limiter which runs share.
 * @throws SKEIN_DURABLE_OUTSIDE
 * @example await currentRun().setState({ stage: "packed" });
 */
export function currentRun(): CurrentRun {
	const { run: id, execution } = requireJournal("currentRun()");
	const bind = boundToRun();
	const writeTo = (channel: Channel): CurrentRun["write"] =>
		bind((value) => OwnWork.inJournal(async () => findJournal()!.write(channel, valueBytes.ofResult(value))));
	return {
		...{ id, key: execution.facts.key, setState: writeTo("state"), write: writeTo("stream") },
		...{ step: bind(step), sleep: bind(sleep), sleepUntil: bind(sleepUntil), waitFor: bind(waitFor) },
	};
}

/**
 * Lets changed code serve the runs that began before it. Resolves with false in a run that had passed this point before the code
 * had the call, and with true in all others. A run always gets the same result for an id. Outside a workflow it is true.
 *
 * @throws SKEIN_FUNCTION_OPTIONS
 * @example if (await patched("fraud-check")) await step("check", () => check(order));
 */
export const patched = (id: string): Promise<boolean> =>
	OwnWork.inJournal(async () => {
		if (typeof id !== "string" || id === "") throw refusal("the id", "a non-empty string", id, "patched()");
		const journal = findJournal();
		return journal === undefined || ((await journal.patched(id)) as boolean);
	});

/**
 * Starts the function of this run again, with these arguments and an empty journal. The run keeps its id, its key, its state, its
 * stream and the signals that it has not taken. The promise never settles, so no `finally` around the call runs.
 *
 * @throws SKEIN_DURABLE_OUTSIDE, SKEIN_DURABLE_STEP in a step, SKEIN_CODEC_UNSENDABLE
 * @example if (month === 12) return continueAsNew(customer, 0);
 */
export const continueAsNew = (...args: unknown[]): Promise<never> =>
	OwnWork.inJournal(async () => outsideSteps(requireJournal("continueAsNew()")).continueAsNew(encodeArguments(args)));

offerBinding(currentRun, patched, continueAsNew);

function outsideSteps(journal: TaskJournal): TaskJournal {
	if (!journal.isInStep) return journal;
	throw new SkeinError("SKEIN_DURABLE_STEP", "continueAsNew(): call it in the workflow's function, and not in a step");
}
