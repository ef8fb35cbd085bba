/** Decides about the result of a task that has read its signal, and so may have returned early. */
import { warnOnce } from "@skein/kernel";
import type { RunningTask } from "./running-task.js";

/** A workflow must not store such a result. Other functions may return early on purpose, so theirs stands, with a warning. */
export function discardsPartialResult({
	function: id,
	isForRun,
	isInterrupted,
	aborted,
	isOver,
}: RunningTask): boolean {
	if (isForRun) return isInterrupted;
	if (!isInterrupted || aborted || isOver || id.startsWith("skein/")) return false;
	warnOnce(
		`${id} returned after its abort signal had fired for the shutdown of its node, so its caller gets a result that may be partial; if the function stops early, throw with signal.throwIfAborted()`,
	);
	return false;
}
