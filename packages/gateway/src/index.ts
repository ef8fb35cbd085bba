export { Clients } from "./clients.js";
export { findTypes, type TypedFunction } from "./find-types.js";
export { type GrpcGateway, serveGrpc } from "./grpc/serve-grpc.js";
export type { StoredRuns } from "./http/handle-signal.js";
export { type FunctionHandler, openFunctionHandler } from "./http/open-function-handler.js";
export { type HttpGateway, serveHttp } from "./http/serve-http.js";
export { readArguments } from "./json/read-arguments.js";
export { closeAgentOutput, openAgentOutput, serveAgent } from "./mcp/serve-agent.js";
