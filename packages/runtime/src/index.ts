export type { ClusterEvent, ClusterTable, KnownAddress, KnownNode, KnownState } from "@skein/cluster";
export { JoinError } from "@skein/kernel";
export type { HistoryView } from "./call/call-history.js";
export type { Durations, FunctionFigures } from "./call/call-statistics.js";
export type { FailureGroup, FunctionState } from "./call/function-state.js";
export type { EndedTask, TaskExplanation, TaskFilter, TaskList, TaskView } from "./call/list-tasks.js";
export type { AbortHandle, JoinHandle, Outcome, TaskStatus } from "./call/task-handle.js";
export { defineConfig, type SkeinConfig } from "./config/skein-config.js";
export {
	type ControlCertificate,
	type ControlServer,
	type HealthServer,
	type ObservedRuntime,
	provideControl,
	type ServeControl,
	type ServeHealth,
} from "./control.js";
export { createRuntime } from "./create-runtime.js";
export type { MapHandle, MapOptions, MapOutcome } from "./map/map-types.js";
export type { ListedMap } from "./map/progress-list.js";
export type { Placer } from "./place/placer.js";
export { Runtime } from "./runtime.js";
export type {
	CallDetails,
	DiagnosticSnapshot,
	FunctionDetails,
	NodeCallState,
	ThreadsState,
} from "./runtime-diagnostics.js";
export type { RuntimeMetrics } from "./runtime-metrics.js";
export type { LogSettings } from "./service/node-service.js";
export type { NodeService } from "./service/service.js";
export { place, spawnBlocking, spawnFn, spawnMap, spawnStream } from "./spawn.js";
export type { StreamHandle } from "./stream/stream-handle.js";
