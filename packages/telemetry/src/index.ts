export { recordDay } from "./day-metrics.js";
export { nodeChanges, nodeQueries, type QueryHandler } from "./node-queries.js";
export { serveHealth } from "./probe-responses.js";
export type { FunctionHandler } from "./serve-control.js";
export { type ControlPages, serveControl } from "./serve-control.js";
export { version } from "./version.js";
