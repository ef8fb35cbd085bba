/** Serves actors, workflow runs and functions from the program's own HTTP server. */
import "./index.js";

export type { Gateway } from "@skein/gateway";
export type { GatewayRequest, GatewayTarget } from "@skein/runtime/config";
export { createGateway, type GatewayOptions } from "./internal/create-gateway.js";
