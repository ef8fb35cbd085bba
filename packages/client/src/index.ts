export { ClientError } from "./client-error.js";
export type {
	ActorClient,
	Client,
	ConnectOptions,
	EventOptions,
	EventStream,
	RunClient,
	RunItem,
	RunStream,
	RunStreamOptions,
} from "./client-types.js";
export { connect } from "./connect.js";
