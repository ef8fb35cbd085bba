/** Reads the state and the stream of a run. */
import { spawnBlocking } from "@skein/runtime/seam";
import { durableCalls } from "./durable-calls.js";
import { awaitOtherRun } from "./journal/release-slot.js";
import { cancelledRun } from "./journal/run-facts.js";
import { unfinishedWrites } from "./journal/stored-journal.js";
import { refusal } from "./refusal.js";
import type { RunEnd } from "./run-store.js";
import { valueBytes } from "./stored-record.js";

/** An item of a run's stream: a value, or a mark that takes earlier values back. */
export type StreamItem<V = unknown> =
	| {
			/** The position in the stream, from 0 and without gaps. */
			readonly offset: number;
			/** What the run has written. */
			readonly value: V;
			/** The step that has written it. Absent if it was written outside of steps. */
			readonly step?: string;
			/** Only a mark has it. */
			readonly discardFrom?: undefined;
	  }
	| {
			/** A mark has a position of its own. */
			readonly offset: number;
			/** A mark has none. */
			readonly value?: undefined;
			/** The step whose items it takes back. */
			readonly step: string;
			/** An attempt of `step` has failed or was lost, or its items follow again. Discard the earlier items of that step from this offset on. */
			readonly discardFrom: number;
	  };

type Find = () => string | Promise<string>;

interface ReadOptions {
	readonly from?: number | undefined;
	/** Whether the error of a failed or cancelled run follows the last item. The gateway reports the end by itself. */
	readonly throwsFailure?: boolean;
	/** Gets the generation of the run before its items. */
	onGeneration?(generation: number): void;
}

/** The error of a run that has failed or was cancelled. */
export const failureOf = (id: string, end: RunEnd): unknown =>
	end.status === "failed" ? valueBytes.toValue(end.bytes) : cancelledRun(id, end.function);

export async function stateOf<S>(find: Find): Promise<S | undefined> {
	const last = await spawnBlocking(durableCalls.lastOutput, await find(), "state");
	return last && (valueBytes.toValue(last.bytes) as S);
}

/**
 * @param signal ends the wait for further items
 * @param known the generation of the run. Default: that of the run which has the id at the first read
 * @returns undefined if the run has completed, and otherwise the status with which its items have ended
 * @throws SKEIN_DURABLE_UNKNOWN, also if the run has expired and a later one has taken its id
 */
export async function* itemsOf<V>(
	find: Find,
	{ from = 0, throwsFailure = false, onGeneration }: ReadOptions = {},
	signal?: AbortSignal,
	known?: number,
): AsyncGenerator<StreamItem<V>, string | undefined> {
	if (!Number.isSafeInteger(from) || from < 0) throw refusal("from", "a whole number of 0 or more", from, "stream()");
	if (known !== undefined && !Number.isFinite(known)) throw refusal("generation", "a number", known, "stream()");
	const id = await find();
	for (let next = from, cursor = 0, generation = known, hasCompleted = false; ;) {
		signal?.throwIfAborted();
		const call = spawnBlocking(durableCalls.output, id, next, cursor, generation);
		const abort = (): void => call.abort();
		signal?.addEventListener("abort", abort);
		const page = await awaitOtherRun(call).finally(() => signal?.removeEventListener("abort", abort));
		if (page === undefined) {
			if (hasCompleted) return undefined;
			const status = await spawnBlocking(durableCalls.status, id, generation);
			hasCompleted = status === "completed";
			// The end that the read has found may have been a failure, and a retry may have written more.
			if (hasCompleted) continue;
			if (!throwsFailure) {
				yield* missingMarks(id, next);
				return status;
			}
			const end = await awaitOtherRun(spawnBlocking(durableCalls.end, id, false));
			// The run was retried meanwhile, and may have written more.
			if (end.status === "completed") continue;
			yield* missingMarks(id, next);
			throw failureOf(id, end);
		}
		cursor = page.cursor;
		generation ??= page.generation;
		onGeneration?.(generation);
		for (const { offset, step, discardFrom, bytes } of page.items) {
			next = offset + 1;
			if (discardFrom !== undefined) yield { offset, step: step!, discardFrom };
			else yield { offset, value: valueBytes.toValue(bytes) as V, ...(step === undefined ? {} : { step }) };
		}
	}
}

/** An attempt that was cancelled, timed out or crashed could not store its marks. A retry of the run stores them at these offsets. */
async function* missingMarks(id: string, from: number): AsyncGenerator<StreamItem<never>, void> {
	if (from === 0) return;
	const journal = await spawnBlocking(durableCalls.journal, id, true);
	let offset = (await spawnBlocking(durableCalls.lastOutput, id, "stream"))?.offset ?? from;
	// The run was retried meanwhile.
	if (offset >= from) return;
	const end = offset;
	for (const [step, discardFrom] of unfinishedWrites(journal))
		if (discardFrom <= end && ++offset >= from) yield { offset, step, discardFrom };
}
