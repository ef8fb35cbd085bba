export { type EnforcedSelection, matchesNode } from "./affinity.js";
export type {
	AffinityOf,
	ClusterSchema,
	GpuModelOf,
	GpuRequestOf,
	LabelKeyOf,
	LabelValueOf,
	NodeLabelsOf,
	RequestOf,
	ResourcesOf,
	TolerationOf,
	TolerationTextOf,
	TopologySpreadOf,
	ZoneOf,
} from "./cluster-schema.js";
export { type Cluster, defineCluster } from "./cluster-schema.js";
export type { NodeCheck, NodeFilter, PreparedRequest, Refusal, Shortage } from "./filter/node-filter.js";
export type { GpuNeed } from "./gpus.js";
export { type LabelSelector, matchesLabels, parseSelector } from "./label/parse-selector.js";
export { validateRequirement } from "./label/requirement.js";
export type { ClusterState } from "./live/live-state.js";
export { createClusterState } from "./live/live-state.js";
export { MIN_INDEXED_NODES } from "./live/state-indexes.js";
export { type BatchOptions, type BatchScheduler, createScheduler } from "./placement/create-scheduler.js";
export type { SchedulerOptions } from "./placement/scheduler-options.js";
export type { Need } from "./resources.js";
export type { NodeScore, RateNode } from "./score/node-score.js";
export { formatTaint, parseTaint, sameTaint, validateTaint } from "./taints/taints.js";
export {
	coversToleration,
	evictionDelay,
	mergeTolerations,
	parseToleration,
	type TolerationOptions,
	tolerates,
	validateToleration,
} from "./taints/tolerations.js";
export {
	type CallQueue,
	createCallQueue,
	type NextCall,
	type QueuedCall,
	type QueueOptions,
	type SkippedCall,
} from "./tenant/call-queue.js";
export { quotasOf, type TenantOptions } from "./tenant/fair-share.js";
export { PriorityQueue } from "./tenant/priority-queue.js";
