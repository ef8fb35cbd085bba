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
		`${id} returned after the shutdown of its node had fired its signal, and its caller gets that result as a success; if the function stops early, let it throw with signal.throwIfAborted()`,
	);
	return false;
}
