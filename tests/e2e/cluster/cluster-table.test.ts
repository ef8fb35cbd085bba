// Tests what a node knows of its cluster, and that `/ready`, the metrics, `skein nodes` and the first calls go by it.
import { mkdtempSync, rmSync } from "node:fs";
import { connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { type ClusterEvent, createRuntime, type Runtime, type SkeinConfig } from "skein";
import { afterAll, expect, it, onTestFinished, vi } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { CLI, startNode } from "../../support/start-node.js";
import { whereAmI } from "../fixtures/functions.js";

const folder = mkdtempSync(join(tmpdir(), "skein-table-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const at = (name: string): string => `unix://${join(folder, name)}`;

async function start(name: string, seeds: readonly string[], more: SkeinConfig = {}): Promise<Runtime> {
	const runtime = await createRuntime({
		node: { name },
		pool: { threads: 0 },
		control: "127.0.0.1:0",
		discovery: { static: seeds },
		...more,
	});
	onTestFinished(() => runtime.shutdown());
	return runtime;
}

async function ask(runtime: Runtime, path: string): Promise<string> {
	const response = await fetch(new URL(path, runtime.dashboard));
	return `${response.status} ${await response.text()}`;
}

/** Starts a proxy that passes on only the first frame of a node, until the returned function is called. */
function holdAfterHello(name: string, nodeName: string): () => void {
	let release!: () => void;
	const released = new Promise<void>((resolve) => {
		release = resolve;
	});
	const proxy = createServer((near) => {
		const node = connect(join(folder, nodeName));
		async function* hold(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
			let helloLeft: number | undefined;
			for await (const chunk of chunks) {
				helloLeft ??= chunk.readUInt32LE(0);
				const passed = Math.min(helloLeft, chunk.length);
				helloLeft -= passed;
				yield chunk.subarray(0, passed);
				if (helloLeft === 0) await released;
				yield chunk.subarray(passed);
			}
		}
		near.pipe(node);
		pipeline(node, hold, near, () => undefined);
	}).listen(join(folder, name));
	onTestFinished(() => void proxy.close());
	return release;
}

it("a node is ready when it has met one of its addresses, and stays ready when that one ends", async () => {
	vi.spyOn(process, "emitWarning").mockReturnValue();
	const node = await start("late", [at("nobody"), at("early")], { transport: at("late") });
	expect(await ask(node, "/ready")).toMatch(
		/^503 The node has not reached any .*nobody \(cannot reach .*: there is no such/,
	);
	const early = await createRuntime({ transport: at("early"), node: { name: "early" }, pool: { threads: 0 } });
	await expect.poll(() => ask(node, "/ready")).toBe("200 ready\n");
	expect(node.cluster().nodes).toEqual([{ name: "early", address: at("early"), state: "met" }]);
	await early.shutdown();
	await expect.poll(() => node.cluster().nodes).toMatchObject([{ name: "early", state: "left" }]);
	expect(await ask(node, "/ready")).toBe("200 ready\n");
});

it("a node that finds only itself at its address is ready", async () => {
	const node = await start("alone", [at("alone")], { transport: at("alone") });
	expect(await ask(node, "/ready")).toBe("200 ready\n");
	expect(node.missing()).toEqual([]);
});

it("a node with another secret is not ready, and reports why", async () => {
	vi.spyOn(process, "emitWarning").mockReturnValue();
	const secret = "a-secret-of-the-cluster";
	const right = await start("right", [], { transport: "tcp://127.0.0.1:0", secret });
	const wrong = await start("wrong", [right.address], { transport: "tcp://127.0.0.1:0", secret: `not-${secret}` });
	expect(await ask(wrong, "/ready")).toMatch(/^503 The node was refused: .* it has a different `secret`/);
	const events: ClusterEvent[] = [];
	for await (const event of wrong.events()) if (events.push(event) === 1) break;
	expect(events).toEqual([
		{ kind: "refused", node: right.address, reason: expect.stringContaining("it has a different `secret`") },
	]);
});

it("a program's first call reaches a node that only its far seed knows", async () => {
	const first = await startNode("first", at("first"), "--label", "zone=eu-1");
	onTestFinished(() => first.kill());
	const second = await startNode("second", at("second"), "--label", "zone=eu-2", "--seed", first.address);
	onTestFinished(() => second.kill());
	const release = holdAfterHello("far", "first");
	const program = await start("program", [], { discovery: { static: [at("far")], joinTimeout: "1h" } });
	const call = program.place().inZone("eu-2").spawnFn(whereAmI);
	expect(program.cluster().nodes).toMatchObject([{ name: "first", state: "met" }]);
	release();
	expect(await call).toMatchObject({ node: "second" });

	await second.kill();
	await expect.poll(() => ask(program, "/metrics")).toContain("\nskein_nodes_lost 1\n");
	const nodes = [CLI, "nodes", "--seed", first.address];
	const cwd = import.meta.dirname;
	const { stdout } = await runCommand(process.execPath, nodes, { cwd });
	expect(stdout).toMatch(/^first .* ready /m);
	expect(stdout).toMatch(/^second .* lost at 20[\dT:-]+Z /m);
	const { stdout: text } = await runCommand(process.execPath, [...nodes, "--json"], { cwd });
	const gone = JSON.parse(text).find(({ name }: { name: string }) => name === "second");
	expect(gone).toMatchObject({ state: "lost", threads: 0, lostAt: expect.stringMatching(/^20/) });
});
