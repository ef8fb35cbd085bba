/** Calls actors and functions through a gateway, and receives events. It runs in browsers, and loads no other part of Skein. */
export {
	type ActorClient,
	type Client,
	ClientError,
	type ConnectOptions,
	connect,
	type EventOptions,
	type EventStream,
	type RunClient,
	type RunItem,
	type RunStream,
	type RunStreamOptions,
} from "@skein/client";
