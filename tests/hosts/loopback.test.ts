// Tests nodes whose addresses are valid only on their own machines. The machines are network namespaces of this one.
import { once } from "node:events";
import { mkdtempDisposableSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { findNatsServer } from "@skein/testkit";
import { expect, it, onTestFinished, type TestContext } from "vitest";
import { canMakeHosts, type Host, makeHosts } from "./make-hosts.mjs";
import { startNats, startProgram, stop, stopAll } from "./processes.mjs";

const LOCAL_SERVER = "nats://127.0.0.1:4222";

function setUp({ skip }: TestContext) {
	if (!canMakeHosts()) skip("needs network namespaces, so root and iproute2");
	if (findNatsServer() === undefined) skip("missing nats-server: not on PATH");
	const { hosts, remove } = makeHosts(2);
	const directory = mkdtempDisposableSync(join(tmpdir(), "skein-test-"));
	onTestFinished(async () => {
		await stopAll();
		remove();
		directory.remove();
	});
	return { one: hosts[0]!, two: hosts[1]!, directory: directory.path };
}

async function startNode(host: Host, ...args: string[]) {
	const child = startProgram(["steered-node.mjs", ...args], { NODE_NO_WARNINGS: "1" }, host);
	await once(child, "message");
	const run = async (step: string, argument?: unknown): Promise<unknown> => {
		child.send([step, argument]);
		return (await once(child, "message"))[0].result;
	};
	return { child, run };
}

/** Node a runs a task on node b, whose main thread is then blocked for longer than a link may be silent. */
async function blockPeer([hostOfA, serverOfA]: [Host, string], hostOfB: Host): Promise<unknown> {
	const b = await startNode(hostOfB, "b", LOCAL_SERVER);
	const a = await startNode(hostOfA, "a", serverOfA);
	await a.run("spawn", "b");
	await a.run("subscribed");
	await b.run("block", 3_000);
	return a.run("abort");
}

it("a busy node keeps its tasks if each machine has a NATS leaf node on loopback (W62, W192)", async (context) => {
	const { one, two, directory } = setUp(context);
	const [hub, leaf] = [join(directory, "hub.conf"), join(directory, "leaf.conf")];
	writeFileSync(hub, `listen: "${one.address}:4222"\nleafnodes { listen: "${one.address}:7422" }`);
	writeFileSync(leaf, `listen: "127.0.0.1:4222"\nleafnodes { remotes: [{ url: "nats://${one.address}:7422" }] }`);
	await startNats(one, "-c", hub);
	await Promise.all([one, two].map((host) => startNats(host, "-c", leaf)));
	expect(await blockPeer([one, LOCAL_SERVER], two)).toEqual({ status: "cancelled" });
});

it("a busy node keeps its tasks if it runs on the machine of the NATS server, and its peer does not (W192)", async (context) => {
	const { one, two } = setUp(context);
	await startNats(two, "-p", "4222");
	expect(await blockPeer([one, `nats://${two.address}:4222`], two)).toEqual({ status: "cancelled" });
});

// Below, node a dials node b, which listens on all interfaces. In a partition, neither side continues.
it.for([
	{ name: "a", scheme: "unix", how: "ended" },
	{ name: "a-starting", scheme: "tcp", how: "silent" },
])(
	"node $name with a local $scheme address on another machine does not count as crashed if its link is $how",
	async ({ name, scheme, how }, context) => {
		const { one, two, directory } = setUp(context);
		const socket = join(directory, "a.sock");
		const transport = scheme === "tcp" ? "tcp://127.0.0.1:7421" : `unix://${socket}`;
		const b = await startNode(one, "b", "tcp://0.0.0.0:7420");
		const a = await startNode(two, name, transport, `${one.address}:7420`);
		await b.run(name === "a" ? "meet" : "spawn", name);
		// Another machine does not have this file.
		rmSync(socket, { force: true });
		await a.run("cut", how);
		expect(await b.run("decide")).toBe("cut-off");
	},
);

it.for([
	{ name: "a", how: "ended" },
	{ name: "a", how: "silent" },
	{ name: "a-starting", how: "ended" },
])(
	"node $name with a socket on the same machine counts as crashed if it is killed and its link is $how",
	async ({ name, how }, context) => {
		const { one, directory } = setUp(context);
		const b = await startNode(one, "b", "tcp://0.0.0.0:7420");
		const port = await b.run("startProxy", 7420);
		const a = await startNode(one, name, `unix://${join(directory, "a.sock")}`, `127.0.0.1:${port}`);
		if (name === "a") await b.run("meet");
		await b.run("spawn", name);
		if (how === "silent") {
			await b.run("cut", how);
			await b.run("miss");
		}
		await stop(a.child, "SIGKILL");
		expect(await b.run("decide")).toBe("whole");
	},
);
