/**
 * The program of Skein, and its node with one thread. It is copied into a project, so that 0.3.0 can run it, too.
 * Usage: `node skein.js STORE CONCURRENCY`, with 0 for the default.
 */
import { spawn } from "node:child_process";
import { createRuntime } from "skein";
import { durable } from "skein/durable";
import { threeSteps, trivial } from "./functions.js";
import { serveTurns } from "./serve-turns.js";

const [address = "", concurrency = "0"] = process.argv.slice(2);
const isServer = address.startsWith("nats:");
process.env[isServer ? "SKEIN_DURABLE_SERVER" : "SKEIN_DURABLE_STORE"] = address;
if (concurrency !== "0") process.env.SKEIN_DURABLE_CONCURRENCY = concurrency;

const flags = ["node", "--threads", "1", "--entry", "functions.js"];
const node = spawn(process.execPath, ["node_modules/skein/bin/skein.js", ...flags], { stdio: [0, "ignore", 2] });
node.once("exit", () => process.exit(1));
process.once("exit", () => node.kill("SIGKILL"));

const runtime = await createRuntime({
	pool: { threads: 0 },
	durable: isServer ? { server: address } : { store: address },
});
// Each store gets a sleeping and a finished run, which `fill-store.ts` copies.
await runtime.run(async () => {
	await durable({ delay: "30d" }).spawnFn(trivial, 0);
	await (await durable().spawnFn(trivial, 0)).result();
});
serveTurns((steps, value) =>
	runtime.run(async () =>
		(await (steps === 0 ? durable().spawnFn(trivial, value) : durable().spawnFn(threeSteps, value))).result(),
	),
);
