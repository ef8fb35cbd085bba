export { type DurableLimit, type DurableOptions, type DurableSpawns, durable } from "./durable.js";
export { type DurableRun, durableRun } from "./durable-run.js";
export type { JournalLine } from "./journal/stored-journal.js";
export type { RunStatus } from "./run-records.js";
export { type StepOptions, signalLink, sleep, sleepUntil, step, waitFor } from "./step.js";
