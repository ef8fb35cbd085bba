export { type CurrentRun, continueAsNew, currentRun, patched } from "./current-run.js";
export { type DurableSpawns, durable } from "./durable.js";
export type { ListedRun, RunFilter } from "./durable-list.js";
export type { DurableLimit, DurableOptions } from "./durable-options.js";
export {
	type DurableRun,
	durableRun,
	type KeyedRun,
	type RunStream,
	type SignalOptions,
	type StreamOptions,
} from "./durable-run.js";
export type { JournalLine } from "./journal/stored-journal.js";
export type { StreamItem } from "./read-output.js";
export type { RunStatus } from "./run-records.js";
export { signalLink, sleep, sleepUntil, step, waitFor } from "./step.js";
export { type CurrentStep, currentStep } from "./step-attempt.js";
export { NonRetryableError, RetryAfterError, type StepOptions } from "./step-policy.js";
export type { DurableTransaction } from "./user-transaction.js";
