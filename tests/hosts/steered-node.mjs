// A node that a test steers with messages. Each names a step and its argument, and is answered with the step's result.
// The arguments are its name, its transport, and the `host:port` of a seed, which it dials through a proxy.
import { setTimeout as delay } from "node:timers/promises";
import { connect } from "@nats-io/transport-node";
import { createRuntime } from "skein";
import { callAt } from "skein/extend";
import { untilStopped } from "../e2e/fixtures/plain-tasks.mjs";
import { startCutProxy } from "../support/cut-proxy.ts";

const [, , name, transport, seed] = process.argv;
// This keeps a node in the state in which it starts, before it has announced its heartbeat port.
if (name === "a-starting") process.on("worker", (worker) => worker.threadName === "skein-beat" && worker.terminate());
const [host, port] = seed?.split(":") ?? [];
let proxy = seed && (await startCutProxy({ host, port: Number(port) }));
const runtime = await createRuntime({
	node: { name },
	transport,
	discovery: { static: proxy ? [`tcp://127.0.0.1:${proxy.port}`] : [] },
	secret: "the secret of this test",
	pool: { threads: 1 },
	limits: { pingInterval: "200ms", idleTimeout: "2s" },
	cluster: { split: { strategy: "down-all" } },
});

async function until(isTrue) {
	while (!(await isTrue())) await delay(10);
}

let task;
let outcome;
const steps = {
	/** Waits until the peer has announced its heartbeat port. */
	meet: () => until(() => runtime.nodes()[1]?.beatPort !== undefined),
	/** Waits until the peer has not responded to two pings. */
	miss: () => until(() => runtime.nodes()[1]?.busy ?? true),
	/** Waits until this node's server lists the subscriptions of both heartbeat threads. A leaf node lists remote ones, too. */
	async subscribed() {
		const client = await connect({ servers: new URL(transport).host });
		await until(async () => {
			const text = (await client.request("$SYS.REQ.ACCOUNT.PING.CONNZ", '{"subscriptions":true}')).string();
			return text.includes(client.info.server_id) && text.match(/skein\.beat\./g)?.length === 2;
		});
		await client.close();
	},
	async spawn(node) {
		task = runtime.run(() => callAt({ node }).spawnFn(untilStopped));
		// In some tests the task is lost, which must not be reported as unhandled.
		outcome = task.outcome();
		await until(() => task.status === "running");
	},
	abort() {
		task.abort();
		return outcome;
	},
	block: (milliseconds) => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, milliseconds),
	async startProxy(target) {
		proxy = await startCutProxy(target);
		return proxy.port;
	},
	cut: (how) => proxy.cut(how),
	/** Waits until the peer is lost, and this node has decided whether it continues. */
	async decide() {
		await until(() => runtime.nodes().length === 1 && runtime.nodes()[0].standing !== "unsure");
		return runtime.nodes()[0].standing;
	},
};
process.on("message", async ([step, argument]) => process.send({ result: await steps[step](argument) }));
process.send({});
