/** Keeps functions with their run. Queues and limiters call a job in the async context of the job before, which may be another run's. */
import { AsyncResource } from "node:async_hooks";
import { findCurrentTask, type RunningTask } from "@skein/runtime/seam";
import { OwnWork } from "./journal/own-work.js";

type AnyFunction = (...args: never[]) => unknown;
type Bind = <F extends AnyFunction>(fn: F) => F;

const firstTask = (): RunningTask | undefined => {
	const task = findCurrentTask();
	return task?.first ?? task;
};

/** Returns a function that binds functions to the current task. Outside a workflow they stay as they are. */
export function boundToRun(): Bind {
	const task = firstTask();
	if (task?.fence === undefined) return (fn) => fn;
	const context = new AsyncResource("workflow");
	// Code of the same run keeps its context, which says whether it is in a step.
	return (fn) =>
		((...args) =>
			firstTask() === task
				? fn(...args)
				: context.runInAsyncScope(() => OwnWork.runJob(() => fn(...args)))) as typeof fn;
}

/** The macro passes each callback through this that may be the job of a limiter. */
function bindJob(job: () => unknown): () => unknown {
	const bound = boundToRun()(job);
	if (bound === job) return job;
	// Some libraries count the parameters of a callback, ask whether it is `async`, or send its source text elsewhere.
	if (Symbol.toStringTag in job) Object.setPrototypeOf(bound, Object.getPrototypeOf(job));
	if (job.length > 0) Object.defineProperty(bound, "length", { value: job.length });
	return Object.assign(bound, { toString: () => String(job) });
}

Object.defineProperty(globalThis, "__skein_job", { value: bindJob, configurable: true });

/** The macro calls this method at the top of a distributed function that uses one of these in a callback. */
const BIND = "__skein_bind";

export function offerBinding(...functions: readonly AnyFunction[]): void {
	for (const fn of functions) Object.defineProperty(fn, BIND, { value: () => boundToRun()(fn) });
}

/** The same for a function that returns an object, whose methods are bound. */
export function offerBindingOfMethods(fn: (...args: never[]) => object): void {
	const value = (): AnyFunction => {
		const bind = boundToRun();
		return (...args) =>
			Object.fromEntries(
				Object.entries(fn(...args)).map(([name, one]) => [name, typeof one === "function" ? bind(one) : one]),
			);
	};
	Object.defineProperty(fn, BIND, { value });
}
