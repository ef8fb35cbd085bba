/** Lets processes in other languages serve functions. Each opens one stream, and gets a node that represents it. */
import { type Duration, SkeinError } from "@skein/kernel";
import { Runtime } from "@skein/runtime";
import { type GatewaySettings, type ResolvedConfig, resolveConfig } from "@skein/runtime/config";
import { endGraceOn } from "@skein/runtime/seam";
import type { Client } from "../clients.js";
import {
	ServeFunctionsRequest as Request,
	ServeFunctionsResponse as Response,
	type ServeFunctionsRequest,
} from "../generated/skein/gateway/v1/gateway.js";
import type { DuplexHandler, GrpcCalls, ResponseStream } from "../grpc/grpc-calls.js";
import type { FindMemory } from "./exact-json.js";
import { ONE_CALL, PYTHON_TAINT } from "./python-function.js";
import { ServedProcess } from "./served-process.js";

export interface ServingOptions {
	/** The configuration of the gateway's own node. */
	readonly config: ResolvedConfig;
	/** The gateway's own node, which is the seed of the others. */
	readonly runtime: Pick<Runtime, "address" | "ready">;
	readonly settings: Pick<GatewaySettings, "maxBody">;
	readonly findMemory: FindMemory;
}

/** The size limit for one message from a process. */
export const maxResponseBytes = ({ maxBody }: Pick<GatewaySettings, "maxBody">): number =>
	Math.max(maxBody, 64 * 2 ** 20);

/** The description that a process sends in its first message. */
interface ProcessInfo {
	readonly functions: readonly string[];
	readonly calls: number;
	/** Clients older than 0.3.0 do not send this. */
	readonly readsMemory?: boolean;
	readonly node: NonNullable<Parameters<typeof resolveConfig>[0]["node"]>;
}

export interface Serving {
	/** Called when this process has released the memory of a shared value. */
	forget(id: string): void;
	/** Shuts down the nodes of all connected processes, and refuses new ones. Running calls get `grace` to finish. */
	close(grace: Duration): Promise<void>;
}

export function serveFunctions(calls: GrpcCalls, path: string, options: ServingOptions): Serving {
	const nodes = new Map<Promise<Runtime>, { process: ServedProcess; end(): void }>();
	let isClosing = false;
	const open = ({ send, end }: ResponseStream<Response>, client: Client): DuplexHandler<ServeFunctionsRequest> => {
		const process = new ServedProcess(send);
		let node: Promise<Runtime> | undefined;
		let onDisconnect = (): void => undefined;
		const disconnected = new Promise<void>((resolve) => {
			onDisconnect = resolve;
		});
		return {
			async receive(message) {
				if (node !== undefined) return process.receive(message);
				// A process reconnects as soon as its node has shut down, while others may still have running calls.
				if (isClosing) throw new SkeinError("SKEIN_RUNTIME_CLOSED", "the gateway is shutting down");
				node = startNode(message.process, process, client, options);
				nodes.set(node, { process, end });
				const started = await node;
				endGraceOn(started, disconnected);
				process.welcome(started.nodes()[0]!.name, maxResponseBytes(options.settings));
			},
			async close() {
				if (node === undefined) return;
				nodes.delete(node);
				onDisconnect();
				await node.then((runtime) => runtime.shutdown()).catch(() => undefined);
			},
		};
	};
	calls.duplex([path, Request, Response], open);
	return {
		forget(id) {
			for (const { process } of nodes.values()) process.forget(id);
		},
		async close(grace) {
			isClosing = true;
			const closing = [...nodes].map(async ([node, { end }]) => {
				await (await node).shutdown({ grace });
				end();
			});
			await Promise.allSettled(closing);
		},
	};
}

/** @throws SKEIN_ACCESS_DENIED, SKEIN_CONFIG_INVALID, SKEIN_CONFIG_UNKNOWN_KEY */
async function startNode(
	text: string,
	process: ServedProcess,
	client: Client,
	{ config, runtime, findMemory }: ServingOptions,
): Promise<Runtime> {
	const { functions, calls, node, readsMemory } = JSON.parse(text) as ProcessInfo;
	if (readsMemory === true) process.findMemory = findMemory;
	const denied = functions.find((id) => !client.mayServe(id));
	if (denied !== undefined) {
		const remedy =
			'list it in gateway.serve or --serve, as in --serve "vision/*", and allow it for the client\'s key, too';
		throw new SkeinError(
			"SKEIN_ACCESS_DENIED",
			`this gateway does not allow the process to serve ${denied}: ${remedy}`,
		);
	}
	const nodeOptions = {
		...node,
		taints: [PYTHON_TAINT],
		resources: { ...node.resources, python: calls * ONE_CALL.python },
	};
	await runtime.ready;
	const resolved = resolveConfig({ node: nodeOptions, pool: { threads: 0 } }, "skein.serve");
	const started = new Runtime({
		...config,
		control: undefined,
		localNodes: 0,
		listen: siblingAddress(config.listen),
		discovery: { ...config.discovery, static: [runtime.address, ...config.discovery.static] },
		node: resolved.node,
		pool: resolved.pool,
		services: process.services(functions),
	});
	await started.ready;
	return started;
}

let started = 0;

/** An address for another node in the process that listens at `address`. */
function siblingAddress(address = "memory://"): string {
	if (address.startsWith("tcp://")) return address.replace(/:\d+$/, ":0");
	started += 1;
	return address.startsWith("unix://") ? `${address}.${started}` : address;
}
