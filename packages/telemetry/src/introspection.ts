/**
 * Exports for inspecting the programs of other nodes. They are separate from the control address, because that loads an
 * HTTP server.
 */

export { askEach } from "./ask-each.js";
export type { Report } from "./diagnostic-queries.js";
export { describeInside, findChanges } from "./find-changes.js";
export { describeHealthy, findProblems } from "./find-problems.js";
export {
	askAll,
	askAround,
	IntrospectionService,
	inspectCluster,
	listKnown,
	type TaskSnapshot,
} from "./introspection-service.js";
export { LogService, readLogs } from "./log-service.js";
export { type ClusterMap, mergeMaps } from "./merge-reports.js";
