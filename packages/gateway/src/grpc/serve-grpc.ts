/** Serves the functions over gRPC: the generic service, a service with a method for each function, health and reflection. */
import type * as Grpc from "@grpc/grpc-js";
import { SkeinError, untilAborted } from "@skein/kernel";
import type { HttpAddress } from "@skein/kernel/http";
import type { Runtime } from "@skein/runtime";
import type { GatewaySettings, ResolvedConfig } from "@skein/runtime/config";
import type { Clients } from "../clients.js";
import { closeServer } from "../close-server.js";
import { HealthCheckRequest, HealthCheckResponse } from "../generated/grpc/health/v1/health.js";
import { ServerReflectionRequest, ServerReflectionResponse } from "../generated/grpc/reflection/v1/reflection.js";
import { CallLimits } from "../http/call-limits.js";
import type { FindMemory } from "../python/exact-json.js";
import { maxResponseBytes, serveFunctions } from "../python/serve-functions.js";
import { addFunctions, addNodes, addService, GENERIC_SERVICE, type Sharing } from "./add-functions.js";
import { functionServices } from "./function-services.js";
import { GrpcCalls, type ResponseStream } from "./grpc-calls.js";
import { ReflectionService } from "./reflection-service.js";
import { fileDescriptor } from "./service-definitions.js";

const HEALTH = "grpc.health.v1.Health";
/** Older and newer tools use different names for this service, but the same messages. */
const REFLECTION = ["grpc.reflection.v1.ServerReflection", "grpc.reflection.v1alpha.ServerReflection"];

const MAX_PEERS = 1_000;
/** The states of a service in the health service. */
const [SERVING, NOT_SERVING, SERVICE_UNKNOWN] = [1, 2, 3] as const;

export interface GrpcGateway {
	/** Such as `127.0.0.1:8081`. */
	readonly address: string;
	/** Stops accepting calls, and waits for those in flight. Processes that serve functions get `graceMs` to finish. */
	close(graceMs: number): Promise<void>;
}

export interface GrpcOptions {
	/** The gRPC library, which is an optional peer dependency. */
	readonly grpc: typeof Grpc;
	readonly clients: Clients;
	readonly runtime: Pick<Runtime, "nodes" | "address" | "ready" | "run">;
	/** The configuration of that runtime. */
	readonly config: ResolvedConfig;
	readonly settings: GatewaySettings;
	/** The package for shared values, which this one may not import. */
	readonly objects: Pick<Sharing, "share"> & { watchMemory(onGone: (id: string) => void): FindMemory };
	readonly listenAt: HttpAddress;
}

/** The port opens when the types are known. @throws SKEIN_GATEWAY_TYPES, SKEIN_TRANSPORT_ADDRESS */
export async function serveGrpc(options: GrpcOptions): Promise<GrpcGateway> {
	const { grpc, clients, runtime, settings, objects, listenAt } = options;
	const server = new grpc.Server({
		// Keep-alive detects a client whose machine has died, which may have been serving functions.
		"grpc.keepalive_time_ms": 10_000,
		"grpc.keepalive_timeout_ms": 10_000,
		// An oversized message ends its whole stream, so responses from Python processes get a higher limit than requests.
		"grpc.max_receive_message_length": maxResponseBytes(settings),
		"grpc.max_send_message_length": -1,
	});
	const calls = new GrpcCalls(grpc, server, { limits: new CallLimits(settings), clients, maxBytes: settings.maxBody });
	const services = functionServices(await clients.unrestricted.functions.all());
	const closing = new AbortController();
	const findMemory = objects.watchMemory((id) => serving.forget(id));
	addFunctions(calls, {
		runtime,
		share: objects.share,
		findMemory,
		maxValues: settings.maxCalls,
		closing: closing.signal,
	});
	addNodes(calls, runtime);
	const serving = serveFunctions(calls, `/${GENERIC_SERVICE}/ServeFunctions`, { ...options, findMemory });
	/** The peers that have fetched the definitions through reflection, and so have the current ones. */
	const reflectedPeers = new Set<string>();
	for (const { name, strictName, methods } of services) {
		addService(calls, { name, methods }, ({ peer }) => settings.strictNumbers || reflectedPeers.has(peer));
		addService(calls, { name: strictName, methods }, () => true);
	}
	const names = [GENERIC_SERVICE, HEALTH, REFLECTION[0]!, ...services.flatMap((one) => [one.name, one.strictName])];
	// Health checks need no API key.
	const noAuthentication = { find: () => clients.unrestricted };
	addHealth(
		new GrpcCalls(grpc, server, {
			limits: new CallLimits(settings),
			clients: noAuthentication,
			maxBytes: settings.maxBody,
		}),
		names,
		closing.signal,
	);
	const reflection = new ReflectionService(services.map(fileDescriptor), names);
	for (const name of REFLECTION)
		calls.duplex(
			[`/${name}/ServerReflectionInfo`, ServerReflectionRequest, ServerReflectionResponse],
			({ send }: ResponseStream<ServerReflectionResponse>, _client, peer) => ({
				async receive(request: ServerReflectionRequest) {
					if (reflectedPeers.size >= MAX_PEERS) reflectedPeers.delete(reflectedPeers.values().next().value!);
					if (request.messageRequest?.$case !== "listServices") reflectedPeers.add(peer);
					send(reflection.respond(request));
				},
				close: async () => {},
			}),
		);
	const address = await listen(grpc, server, listenAt);
	return {
		address,
		async close(graceMs) {
			closing.abort();
			const closed = serving.close(graceMs).then(() => new Promise((done) => server.tryShutdown(done)));
			await closeServer(closed, graceMs, () => server.forceShutdown());
		},
	};
}

/** Every known service is reported as serving until the gateway closes. */
function addHealth(calls: GrpcCalls, names: readonly string[], closing: AbortSignal): void {
	const isKnown = (service: string): boolean => service === "" || names.includes(service);
	calls.unary([`/${HEALTH}/Check`, HealthCheckRequest, HealthCheckResponse], async ({ service }) => {
		if (isKnown(service)) return { status: closing.aborted ? NOT_SERVING : SERVING };
		throw new SkeinError("SKEIN_GATEWAY_UNKNOWN", `unknown service ${service}`);
	});
	calls.stream(
		[`/${HEALTH}/Watch`, HealthCheckRequest, HealthCheckResponse],
		async function* ({ service }, { cancelled }) {
			if (!closing.aborted) yield { status: isKnown(service) ? SERVING : SERVICE_UNKNOWN };
			// The watch must end on close, because the gateway waits for all calls.
			await untilAborted(AbortSignal.any([cancelled, closing]));
			if (isKnown(service) && !cancelled.aborted) yield { status: NOT_SERVING };
		},
	);
}

async function listen(grpc: typeof Grpc, server: Grpc.Server, listenAt: HttpAddress): Promise<string> {
	const host = listenAt.host.includes(":") ? `[${listenAt.host}]` : listenAt.host;
	const port = await new Promise<number>((resolve, reject) => {
		server.bindAsync(`${host}:${listenAt.port}`, grpc.ServerCredentials.createInsecure(), (cause, bound) => {
			if (cause === null) return resolve(bound);
			const message = `${listenAt.name} ${listenAt.written} cannot be used: ${cause.message}`;
			return reject(new SkeinError("SKEIN_TRANSPORT_ADDRESS", message, { cause }));
		});
	});
	return `${host}:${port}`;
}
