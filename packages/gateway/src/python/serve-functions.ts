/** Lets processes in other languages serve functions: each opens one stream, and gets a node that stands for it. */
import { type Duration, SkeinError } from "@skein/kernel";
import { Runtime } from "@skein/runtime";
import { type GatewaySettings, type ResolvedConfig, resolveConfig } from "@skein/runtime/config";
import type { Client } from "../clients.js";
import {
	ServeFunctionsRequest as Request,
	ServeFunctionsResponse as Response,
	type ServeFunctionsRequest,
} from "../generated/skein/gateway/v1/gateway.js";
import type { Answers, Exchange, GrpcCalls } from "../grpc/grpc-calls.js";
import type { FindMemory } from "./exact-json.js";
import { ONE_CALL, PYTHON_TAINT } from "./python-function.js";
import { ServedProcess } from "./served-process.js";

export interface ServingOptions {
	/** The configuration of the gateway's own node. */
	readonly config: ResolvedConfig;
	/** The gateway's own node, from which the others learn of the cluster. */
	readonly runtime: Pick<Runtime, "address" | "ready">;
	readonly settings: Pick<GatewaySettings, "maxBody">;
	readonly findMemory: FindMemory;
}

/** The most bytes that a process may send in one message. */
export const longestAnswer = ({ maxBody }: Pick<GatewaySettings, "maxBody">): number => Math.max(maxBody, 64 * 2 ** 20);

/** What a process tells of itself. */
interface Described {
	readonly functions: readonly string[];
	readonly calls: number;
	/** Clients older than 0.3.0 do not. */
	readonly readsMemory?: boolean;
	readonly node: NonNullable<Parameters<typeof resolveConfig>[0]["node"]>;
}

export interface Serving {
	/** Called when the memory of a shared value has left this process. */
	forget(id: string): void;
	/** Ends the nodes of all processes that are there. Running calls may finish for `grace`. */
	close(grace: Duration): Promise<void>;
}

export function serveFunctions(calls: GrpcCalls, path: string, options: ServingOptions): Serving {
	const nodes = new Map<Promise<Runtime>, { process: ServedProcess; end(): void }>();
	const open = ({ send, end }: Answers<Response>, client: Client): Exchange<ServeFunctionsRequest> => {
		const process = new ServedProcess(send);
		let node: Promise<Runtime> | undefined;
		return {
			async receive(message) {
				if (node !== undefined) return process.receive(message);
				node = startNode(message.process, process, client, options);
				nodes.set(node, { process, end });
				process.welcome((await node).nodes()[0]!.name, longestAnswer(options.settings));
			},
			async close() {
				if (node === undefined) return;
				nodes.delete(node);
				await node.then((runtime) => runtime.shutdown()).catch(() => undefined);
			},
		};
	};
	calls.exchange([path, Request, Response], open);
	return {
		forget(id) {
			for (const { process } of nodes.values()) process.forget(id);
		},
		async close(grace) {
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
	const { functions, calls, node, readsMemory } = JSON.parse(text) as Described;
	if (readsMemory === true) process.findMemory = findMemory;
	const refused = functions.find((id) => !client.mayServe(id));
	if (refused !== undefined) {
		const remedy =
			'list it in gateway.serve or --serve, as in --serve "vision/*", and allow it for the client\'s key, too';
		throw new SkeinError(
			"SKEIN_ACCESS_DENIED",
			`this gateway does not allow the process to serve ${refused}: ${remedy}`,
		);
	}
	const own = { ...node, taints: [PYTHON_TAINT], resources: { ...node.resources, python: calls * ONE_CALL.python } };
	await runtime.ready;
	const described = resolveConfig({ node: own, pool: { threads: 0 } }, "skein.serve");
	const started = new Runtime({
		...config,
		control: undefined,
		localNodes: 0,
		listen: beside(config.listen),
		discovery: { ...config.discovery, static: [runtime.address, ...config.discovery.static] },
		node: described.node,
		pool: described.pool,
		services: process.services(functions),
	});
	await started.ready;
	return started;
}

let started = 0;

/** An address for a further node beside one that listens at `address`. */
function beside(address = "memory://"): string {
	if (address.startsWith("tcp://")) return address.replace(/:\d+$/, ":0");
	started += 1;
	return address.startsWith("unix://") ? `${address}.${started}` : address;
}
