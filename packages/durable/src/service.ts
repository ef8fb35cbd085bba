export { drainRuns } from "./drain-runs.js";
export { durableCalls } from "./durable-calls.js";
export { DurableService } from "./durable-service.js";
export { changeRun, functionOf, hasLink, listRuns } from "./inspect-runs.js";
export { isRefusal } from "./is-refusal.js";
export { stepWatch } from "./journal/step-watch.js";
export {
	awaitedSignal,
	findOrder,
	type JournalEntry,
	type JournalLine,
	journalLines,
	LOOKUP,
	linkStep,
	nameEffectsAfter,
	readPurpose,
	splitEntries,
} from "./journal/stored-journal.js";
export { type MoveReport, moveRuns, type UseStore } from "./move-runs.js";
export { hasRuns, openStore } from "./open-store.js";
export { schemaOf, schemaSql } from "./postgres/schema.js";
export { itemsOf, stateOf } from "./read-output.js";
export { lastError, requireRun, runsWith } from "./run-lists.js";
export { isRunId, runId } from "./run-records.js";
export type { FoundRun, RunQuery, RunStore } from "./run-store.js";
export { RunMemory, type StoreRoad } from "./sqlite/run-memory.js";
export { valueBytes } from "./stored-record.js";
