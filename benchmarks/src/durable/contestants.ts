/** The contestants of the benchmark. Each has its own program and its own store. */
import type { ChildProcess } from "node:child_process";
import { rmSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { freePort } from "@skein/testkit";
import { createProject } from "../harness/earlier-commit.js";
import { missingPeers, missingQueuePeers } from "../peers/installed.js";
import { fillStore } from "./fill-store.js";
import { cpuMicros, startProcess, stopProcess, waitFor } from "./processes.js";
import type { TurnReport, TurnRequest } from "./serve-turns.js";
import { type Server, startNats, startPostgres, startRedis } from "./servers.js";

export interface Contestant {
	readonly name: string;
	/** Why it cannot be measured. */
	readonly missing?: string | undefined;
	/** @param directory an empty directory for its data */
	start(directory: string): Promise<Started>;
}

export interface Started {
	turn(request: TurnRequest): Promise<Turn>;
	stop(): Promise<void>;
}

export interface Turn extends TurnReport {
	/** Of the program, the worker and the server together. */
	readonly cpuMicros: number;
}

export type Store = "directory" | "PostgreSQL" | "NATS";

export interface SkeinSettings {
	/** `durable.concurrency` */
	readonly concurrency?: number;
	/** How many finished runs the store has at the start, and how many sleeping ones. */
	readonly filled?: number;
	/** Returns a project in which 0.3.0 is installed. Default: the work in progress is measured. */
	readonly earlier?: () => string;
}

const beside = (name: string): string => fileURLToPath(new URL(name, import.meta.url));

export function skein(store: Store, { concurrency, filled, earlier }: SkeinSettings = {}): Contestant {
	const words = [earlier === undefined ? "Skein" : "0.3.0", store];
	if (concurrency !== undefined) words.push(`concurrency ${concurrency}`);
	if (filled !== undefined) words.push(`2 × ${filled.toLocaleString("en")} runs`);
	return {
		name: words.join(", "),
		async start(directory) {
			const files = ["skein.js", "functions.js", "serve-turns.js"].map(beside);
			const project = createProject(earlier?.() ?? beside("../../.."), files);
			process.once("exit", () => rmSync(project, { recursive: true, force: true }));
			const server =
				store === "directory" ? undefined : await (store === "NATS" ? startNats : startPostgres)(directory);
			const address = server?.address ?? `file:${directory}`;
			const args = ["skein.js", address, String(concurrency ?? 0)];
			if (filled !== undefined) {
				await (await startProgram(args, undefined, project)).stop();
				fillStore(address, filled);
			}
			return startProgram(args, server, project);
		},
	};
}

export const bullmq = (concurrency: number): Contestant =>
	peer(`BullMQ, concurrency ${concurrency}`, "bullmq.js", startRedis, concurrency);

export const dbos = (connections: number): Contestant => ({
	...peer(`DBOS, ${connections} connections`, "dbos.js", startPostgres, connections),
	missing: missingQueuePeers,
});

export const graphile = (concurrency: number): Contestant => ({
	...peer(`Graphile Worker, batches, concurrency ${concurrency}`, "graphile.js", startPostgres, concurrency),
	missing: missingQueuePeers,
});

export const temporal = (concurrency: number): Contestant => ({
	name: "Temporal, development server",
	missing: missingPeers,
	start: async (directory) => startProgram([beside("temporal.js"), directory, `${await freePort()}`, `${concurrency}`]),
});

function peer(name: string, file: string, serve: (directory: string) => Promise<Server>, setting: number): Contestant {
	return {
		name,
		async start(directory) {
			const server = await serve(directory);
			return startProgram([beside(file), server.address, String(setting)], server);
		},
	};
}

async function startProgram(args: readonly string[], server?: Server, cwd?: string): Promise<Started> {
	// The standard output is for the table.
	const program = startProcess(process.execPath, args, { cwd, stdio: ["ignore", 2, 2, "ipc"] });
	const all: ChildProcess[] = server === undefined ? [program] : [program, server.child];
	const response = (): Promise<TurnReport> => waitFor(program, (done) => program.once("message", done));
	await response();
	return {
		async turn(request) {
			const before = cpuMicros(all);
			program.send(request);
			return { ...(await response()), cpuMicros: cpuMicros(all) - before };
		},
		async stop() {
			for (const child of all) await stopProcess(child);
		},
	};
}
