/**
 * Exports for looking at the programs of other nodes. They are separate from the control address, because that loads an
 * HTTP server.
 */

export { askEach } from "./ask-each.js";
export type { Report } from "./cause-questions.js";
export { findChanges, sayInside } from "./find-changes.js";
export { findTroubles, sayCalm } from "./find-troubles.js";
export { LogService, readLogs } from "./log-service.js";
export { type ClusterMap, mergeMaps } from "./merge-answers.js";
export { askAll, askAround, listKnown, lookAround, type Sight, SightService } from "./sight-service.js";
