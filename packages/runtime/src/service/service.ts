/** The type of a service as capabilities write it. */
import type { Runtime } from "../runtime.js";
import type { ServiceOf } from "./node-service.js";

/**
 * A service of a node: functions that run on its main thread or on a dedicated one, with hooks for start, drain and
 * close.
 */
export interface NodeService extends ServiceOf<Runtime> {}
