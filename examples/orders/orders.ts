/**
 * Sends invoices although a node is killed while it writes them. The program starts two nodes, stores a call for each
 * order, and kills the node that begins first.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { createRuntime } from "skein";
import { durable } from "skein/durable";
import { type Order, sendInvoice } from "./send-invoice.js";

const orders: Order[] = [
	{ id: "1001", customer: "Ann", euros: 20 },
	{ id: "1002", customer: "Bob", euros: 35 },
	{ id: "1003", customer: "Cleo", euros: 50 },
];

const store = `file:${mkdtempSync(join(tmpdir(), "orders-"))}`;
/** The nodes do not know this program. They only use the same directory. */
const command = join(dirname(createRequire(import.meta.url).resolve("skein/package.json")), "bin/skein.js");
const entry = fileURLToPath(new URL("send-invoice.ts", import.meta.url));
const environment = { ...process.env, SKEIN_DURABLE_STORE: store, SKEIN_DURABLE_LEASE: "2s" };
const startNode = (name: string): ChildProcess =>
	spawn(process.execPath, [command, "node", "--quiet", "--name", name, "--entry", entry], {
		env: environment,
		stdio: ["ignore", "pipe", "inherit"],
	});
const nodes = { east: startNode("east"), west: startNode("west") };
const exits = Object.entries(nodes).map(async ([name, node]) => {
	process.once("exit", () => node.kill());
	await once(node, "exit");
	if (!node.killed) throw new Error(`the node ${name} has exited unexpectedly`);
});

const runtime = await createRuntime({ durable: { store, lease: "2s" }, pool: { threads: 0 } });
await runtime.run(async () => {
	const runs = [];
	for (const order of orders) runs.push(await durable({ key: order.id, retries: 5 }).spawnFn(sendInvoice, order));
	console.log(`${runs.length} orders are stored`);

	let wasKilled = false;
	for (const [name, node] of Object.entries(nodes)) {
		node.stdout!.setEncoding("utf8").on("data", (text: string) => {
			process.stdout.write(text);
			if (wasKilled) return;
			wasKilled = true;
			node.kill("SIGKILL");
			console.log(`${name} is killed`);
		});
	}
	for (const run of runs) console.log(await run.result());

	const again = await durable({ key: "1001" }).spawnFn(sendInvoice, orders[0]!);
	console.log(`asked again: ${await again.result()}`);
});

await runtime.shutdown();
for (const node of Object.values(nodes)) node.kill();
await Promise.all(exits);
rmSync(store.slice("file:".length), { recursive: true });
