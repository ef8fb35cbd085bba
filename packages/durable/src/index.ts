export { type DurableSpawns, durable } from "./durable.js";
export type { ListedRun, RunFilter } from "./durable-list.js";
export type { DurableLimit, DurableOptions } from "./durable-options.js";
export { type DurableRun, durableRun, type KeyedRun, type SignalOptions } from "./durable-run.js";
export type { JournalLine } from "./journal/stored-journal.js";
export type { RunStatus } from "./run-records.js";
export { type StepOptions, signalLink, sleep, sleepUntil, step, waitFor } from "./step.js";
export type { DurableTransaction } from "./user-transaction.js";
