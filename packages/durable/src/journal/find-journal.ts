/** Begins or continues the function of each attempt in this thread, and finds the journal of the running code. */
import { platform, SkeinError, type Timer, waitWatch } from "@skein/kernel";
import { findCurrentTask, type RunningTask } from "@skein/runtime/seam";
import { StepAttempt } from "../step-attempt.js";
import { createAttached, shortLived } from "./attached.js";
import { OwnWork } from "./own-work.js";
import { takeResident } from "./residents.js";
import { readFacts } from "./run-facts.js";
import { noteUnrecordedCall } from "./run-warnings.js";
import { watchForStall } from "./stall-watch.js";
import { TaskJournal } from "./task-journal.js";

/** All three by the task that has begun the function. */
const journals = createAttached<RunningTask, TaskJournal>();
const ownWorks = createAttached<RunningTask, OwnWork>();
const stallWatches = createAttached<RunningTask, Timer>();
/** By the id of a function: whether it has ever used a journal here. Absent until that is known. Plain jobs are not followed. */
const usesJournal = new Map<string, boolean>();

/** A function that has run this long without using its journal counts as a plain job. */
const PLAIN_JOB_AFTER_MS = 1_000;

waitWatch.call = (abort) => OwnWork.beginCall() ?? StepAttempt.find()?.beginCall(abort);

waitWatch.effect = (id) => {
	const isOutsideSteps = waitWatch.durableWaits?.() !== undefined;
	if (isOutsideSteps) noteUnrecordedCall(findCurrentTask()!, id);
};

waitWatch.attempt = (attempt, body) => {
	const task = attempt as RunningTask;
	const resident = takeResident(task);
	const resumed = resident?.resume(task);
	if (resumed !== undefined) return resumed;
	resident?.evict();
	const getsCancel = readFacts(task.fence!).onCancel !== undefined;
	const result = usesJournal.get(task.function) === false && !getsCancel ? body() : follow(task, body, getsCancel);
	// Only a promise has an end at which the journal can finish its work.
	return journals.get(task) !== undefined ? Promise.resolve(result) : result;
};

/**
 * The function may begin work of its own before it uses its journal.
 * @param getsCancel whether a cancel is thrown in it. Then it is followed even as a plain job (O7 of `OwnWork`)
 */
function follow(task: RunningTask, body: () => unknown, getsCancel: boolean): unknown {
	if (platform.isBun)
		throw new SkeinError(
			"SKEIN_CONFIG_INVALID",
			"workflows need promise hooks, which Bun lacks; run them with Node.js",
			{ details: { isFaultOfNode: true } },
		);
	const own = new OwnWork({ hasLimit: !getsCancel });
	ownWorks.set(task, own);
	const stallWatch = watchForStall(task, own, () => journals.get(task)?.execution);
	stallWatches.set(task, stallWatch);
	const stopFollowing = (): void => {
		if (usesJournal.get(task.function) === true) return;
		usesJournal.set(task.function, false);
		stallWatch.cancel();
		if (!getsCancel) own.giveUp();
	};
	const mayBeJob = usesJournal.get(task.function) !== true;
	// A timeout would count the waits of a function that is not followed.
	const timer = mayBeJob ? task.clock.schedule(PLAIN_JOB_AFTER_MS, () => task.workTime ?? stopFollowing()) : undefined;
	task.ended = shortLived(() => {
		timer?.cancel();
		stallWatch.cancel();
		stopFollowing();
		own.close();
	});
	return own.enter(body);
}

/** That of the current task. Undefined if it does not belong to a durable run. */
export function findJournal(): TaskJournal | undefined {
	const current = findCurrentTask();
	if (current?.fence === undefined) return undefined;
	const task = current.first ?? current;
	const known = journals.get(task);
	if (known !== undefined) return known;
	// The function has got an error that its replay will not get, so nothing that follows may be recorded.
	if (current.hasInterruptedCall) throw current.ownSignal.reason;
	if (current.fence.run === "") {
		const message = "the node that took this run has an older release that does not support steps; update it";
		throw new SkeinError("SKEIN_DURABLE_FORMAT", message);
	}
	usesJournal.set(task.function, true);
	const journal = OwnWork.outside(() => new TaskJournal(task, ownWorks.get(task)));
	journal.execution.stallWatch = stallWatches.get(task);
	journals.set(task, journal);
	return journal;
}
