/**
 * Starts two nodes and a program that only makes calls, over one transport. Every test of the matrix uses the same
 * ones.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startNatsServer } from "@skein/testkit";
import { createRuntime, type Runtime, type SkeinConfig } from "skein";
import { vi } from "vitest";
import { type NodeProcess, startNode } from "./start-node.js";

export type TransportName = "memory" | "unix" | "tcp" | "nats";
export const TRANSPORTS: readonly TransportName[] = ["memory", "unix", "tcp", "nats"];

export interface TestCluster {
	/** The reason for skipping the test if there is no cluster. */
	readonly missing: string | undefined;
	readonly program: Runtime;
	/** Empty for memory, because these nodes are in this process. */
	readonly processes: readonly NodeProcess[];
	close(): Promise<void>;
}

let clusters = 0;

export interface NodeOptions {
	/** The devices that each node has. */
	readonly gpus?: readonly { model: string; memory: string }[];
	/** Further flags of `skein node`. Nodes in this process, over memory, do not get them. */
	readonly flags?: readonly string[];
	/** Whether the process of b has a as its seed. By default only the program has seeds. */
	readonly isSeeded?: boolean;
}

export async function clusterOf(
	transport: TransportName,
	config: SkeinConfig = {},
	{ gpus, flags = [], isSeeded = false }: NodeOptions = {},
): Promise<TestCluster> {
	clusters += 1;
	const directory = mkdtempSync(join(tmpdir(), "skein-test-"));
	const server = transport === "nats" ? await startNatsServer() : undefined;
	if (server?.missing !== undefined) return createAbsent(server.missing);
	const address = {
		memory: (n: string) => `memory://t${clusters}-${n}`,
		unix: (n: string) => `unix://${join(directory, n)}.sock`,
		tcp: () => "tcp://127.0.0.1:0",
		nats: () => server!.uri,
	}[transport];
	const devices = gpus?.map(({ model, memory }) => `${model}/${memory}`).join();
	const all = { SKEIN_NODE_RESOURCES: "slots=2", ...(devices && { SKEIN_NODE_GPUS: devices }) };
	const processes: NodeProcess[] = [];
	const locals: Runtime[] = [];
	for (const [name, zone] of [
		["a", "eu-1"],
		["b", "eu-2"],
	] as const) {
		if (transport === "memory") {
			const node = { name, labels: { zone }, resources: { slots: 2 }, ...(gpus && { gpus }) };
			locals.push(await createRuntime({ transport: address(name), node, pool: { threads: 1 } }));
		} else {
			const seed = isSeeded ? processes.flatMap((node) => ["--seed", node.address]) : [];
			processes.push(
				await within(all, () => startNode(name, address(name), "--label", `zone=${zone}`, ...seed, ...flags)),
			);
		}
	}
	const seeds = [...processes.map((node) => node.address), ...locals.map((node) => node.address)];
	const program = await createRuntime({
		node: { name: "program" },
		pool: { threads: 0 },
		// On a server, the program finds the nodes by itself.
		...(server === undefined ? { discovery: { static: seeds } } : { transport: server.uri }),
		...config,
	});
	// A runtime waits only a second for further nodes once it has met one.
	await vi.waitUntil(() => ["a", "b"].every((name) => program.nodes().some((node) => node.name === name)), 60_000);
	return {
		missing: undefined,
		program,
		processes,
		async close() {
			await program.shutdown();
			await Promise.all(locals.map((node) => node.shutdown()));
			await Promise.all(processes.map((node) => node.stop()));
			await server?.stop();
			rmSync(directory, { recursive: true, force: true });
		},
	};
}

/** Calls `make` with further variables of this process. */
async function within<T>(environment: Readonly<Record<string, string>>, make: () => Promise<T>): Promise<T> {
	Object.assign(process.env, environment);
	try {
		return await make();
	} finally {
		for (const key of Object.keys(environment)) delete process.env[key];
	}
}

function createAbsent(missing: string): TestCluster {
	return { missing, program: undefined as unknown as Runtime, processes: [], close: async () => {} };
}
