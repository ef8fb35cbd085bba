export { AdmittedCall, type CallerAccess, CallIndex, type ReplySink } from "./admitted-call.js";
export { createNode } from "./create-node.js";
export { Ledger } from "./ledger.js";
export type { Node, NodeOptions } from "./node.js";
