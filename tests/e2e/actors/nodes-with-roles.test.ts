// Tests a cluster in which one node has other entries, and so lacks an actor's class and a workflow.
import { randomUUID } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { actorOf, actorsOf, createRuntime, type Runtime } from "skein";
import { durable } from "skein/durable";
import { expect, it, onTestFinished, vi } from "vitest";
import { fixture, type NodeProcess, startNode } from "../../support/start-node.js";
import { askNode, whereAmI } from "../fixtures/functions.js";
import { audit, Bell, report } from "../fixtures/role.js";

const CORDON = { key: "skein/unschedulable", effect: "NoSchedule" } as const;
const UNSCHEDULABLE = { code: "SKEIN_UNSCHEDULABLE" };
const PATIENTLY = { timeout: 60_000 };

interface Cluster {
	readonly program: Runtime;
	readonly owner: NodeProcess;
	startOwner(): Promise<NodeProcess>;
	startOther(name: string): Promise<NodeProcess>;
}

/** Starts the node `other`, and the node `owner`, which alone has the module. */
async function startCluster(): Promise<Cluster> {
	const folder = await mkdtemp(join(tmpdir(), "skein-roles-"));
	onTestFinished(() => rm(folder, { recursive: true }));
	const [actors, runs] = [{ store: `file:${folder}/states` }, { store: `file:${folder}/runs` }];
	vi.stubEnv("SKEIN_ACTORS_STORE", actors.store).stubEnv("SKEIN_DURABLE_STORE", runs.store);
	onTestFinished(() => void vi.unstubAllEnvs());
	const start = async (name: string, ...flags: string[]): Promise<NodeProcess> => {
		const node = await startNode(name, "tcp://127.0.0.1:0", ...flags);
		onTestFinished(() => node.kill());
		return node;
	};
	const other = await start("other");
	const startOwner = () => start("owner", "--entry", fixture("role.ts"), "--seed", other.address);
	const owner = await startOwner();
	const discovery = { static: [other.address, owner.address] };
	const program = await createRuntime({ pool: { threads: 0 }, discovery, actors, durable: runs });
	onTestFinished(() => program.shutdown());
	return { program, owner, startOwner, startOther: (name) => start(name, "--seed", other.address) };
}

/** Resolves when the program and the other node know of the cordon. */
async function cordonOwner(program: Runtime): Promise<void> {
	await program.changeNode("owner", { addTaints: [CORDON] });
	await vi.waitFor(async () => {
		await expect(program.place().onNode("owner").spawnFn(whereAmI)).rejects.toMatchObject(UNSCHEDULABLE);
		await expect(program.place().onNode("other").spawnFn(askNode, "owner")).rejects.toMatchObject(UNSCHEDULABLE);
	}, PATIENTLY);
}

it("a run waits for the node that has its function, although another one has claimed it", async () => {
	const { program } = await startCluster();
	await program.changeNode("owner", { addTaints: [CORDON] });
	await program.run(async () => {
		const run = await durable({ retries: 0 }).spawnFn(report);
		await vi.waitFor(async () => expect(await run.status()).toMatch(/sleeping|failed/), PATIENTLY);
		await program.changeNode("owner", { removeTaints: [CORDON] });
		expect(await run.result()).toBe("owner");
	});
});

it("a run keeps the placement options of its function when a node without that function claims it", async () => {
	const { program } = await startCluster();
	// A node with a taint claims no runs, and the function tolerates this one.
	await program.changeNode("owner", { addTaints: [{ key: "audits", effect: "NoSchedule" }] });
	await program.run(async () => {
		const run = await durable({ retries: 0 }).spawnFn(audit);
		await vi.waitFor(async () => expect(await run.status()).not.toMatch(/waiting|running/), PATIENTLY);
		expect(await run.status()).toBe("sleeping");
		await program.changeNode("owner", { setLabels: { zone: "eu" } });
		expect(await run.result()).toBe("owner");
	});
});

it("neither a call nor `spawnActor` starts an actor on a node that lacks its methods", async () => {
	const { program } = await startCluster();
	const ask = (keys: string) => Promise.all([...keys].map((key) => program.run(() => actorOf(Bell, key).node())));
	// The other node learns of the class when it has the directory entry of one of these.
	await ask("abcdefghijklmnopqrstuvwxyz");
	await cordonOwner(program);
	await expect(ask("0123456789")).rejects.toMatchObject(UNSCHEDULABLE);
	const spawned = program.place().spawnActor(Bell).node();
	await expect(spawned).rejects.toMatchObject(UNSCHEDULABLE);
	await expect(spawned).rejects.toThrow(/do not offer the methods of \S*Bell/);
});

it("an actor that waits for a node does not start on a new one that lacks its methods", async () => {
	const { program, startOther } = await startCluster();
	await cordonOwner(program);
	const spawned = program.place().waitForNodes().spawnActor(Bell).node();
	await startOther("late");
	await vi.waitFor(async () => {
		await expect(program.run(() => actorOf(Bell, randomUUID()).node())).rejects.toMatchObject(UNSCHEDULABLE);
		const offered = program.nodes().find(({ name }) => name === "late")?.functions ?? [];
		expect([...offered]).toContainEqual(expect.stringMatching(/Bell$/));
	}, PATIENTLY);
	await program.changeNode("owner", { removeTaints: [CORDON] });
	expect(await spawned).toBe("owner");
});

it("an actor that a reminder has activated on such a node moves at its next call", async () => {
	const { program, owner, startOwner } = await startCluster();
	await program.run(async () => {
		const bell = actorOf(Bell, "door");
		await bell.arm();
		await owner.stop();
		await vi.waitFor(async () => {
			const nodes: string[] = [];
			for await (const { node } of actorsOf(Bell)) nodes.push(node);
			expect(nodes).toEqual(["other"]);
		}, PATIENTLY);
		await startOwner();
		await vi.waitFor(() => expect(program.nodes()).toHaveLength(3), PATIENTLY);
		expect(await bell.node()).toBe("owner");
	});
});
