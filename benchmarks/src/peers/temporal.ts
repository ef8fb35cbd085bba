/**
 * Temporal for the measurement of durable calls: its development server with a file, and a worker in a process of its own, which
 * runs this file. A call is a workflow with one activity, because only an activity may do what a durable function does.
 */
import { fork, spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { PEERS } from "./installed.js";

const fromPeers = createRequire(join(PEERS, "package.json"));
const taskQueue = "bench";
const WORKFLOW = `const { proxyActivities } = require("@temporalio/workflow");
exports.call = (value) => proxyActivities({ startToCloseTimeout: "1m" }).addOne(value);
`;

/** Returns a function that runs a workflow, which adds 1 to its argument. */
export async function startTemporal(
	directory: string,
	port: number,
	concurrency: number,
): Promise<(value: number) => Promise<number>> {
	const address = `127.0.0.1:${port}`;
	const place = ["--ip", "127.0.0.1", "--port", String(port), "--db-filename", join(directory, "temporal.db")];
	const server = spawn(join(PEERS, "bin/temporal"), ["server", "start-dev", "--headless", ...place], {
		env: { ...process.env, TEMPORAL_VERSION_CHECK_DISABLED: "1", VERSION_CHECK_DISABLED: "1" },
		stdio: ["ignore", "pipe", "ignore"],
	});
	for await (const line of createInterface({ input: server.stdout })) if (line.includes(String(port))) break;
	server.stdout.resume();
	const worker = fork(fileURLToPath(import.meta.url), [address, String(concurrency)]);
	await once(worker, "message");
	const { Client, Connection } = fromPeers("@temporalio/client");
	const client = new Client({ connection: await Connection.connect({ address }) });
	return (value) => client.workflow.execute("call", { taskQueue, workflowId: randomUUID(), args: [value] });
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
	const { DefaultLogger, NativeConnection, Runtime, Worker } = fromPeers("@temporalio/worker");
	Runtime.install({ logger: new DefaultLogger("ERROR") });
	const workflowsPath = join(PEERS, "workflow.js");
	writeFileSync(workflowsPath, WORKFLOW);
	const worker = await Worker.create({
		connection: await NativeConnection.connect({ address: process.argv[2] }),
		taskQueue,
		workflowsPath,
		activities: { addOne: async (value: number) => value + 1 },
		maxConcurrentActivityTaskExecutions: Number(process.argv[3]),
	});
	process.send?.("ready");
	await worker.run();
}
