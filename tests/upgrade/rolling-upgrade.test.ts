// Runs the last release and the work in progress in one cluster, under the load of each file in fixtures/workloads.
// README.md in this directory says how to add a workload.
import { startNatsServer } from "@skein/testkit";
import { describe, expect, inject, it, type TestContext } from "vitest";
import { builtRelease, RELEASES } from "../support/releases.js";
import { Deployment, NODES, type NodeName, type Program } from "./deployment.js";

const [FROM = "", TO = ""] = (process.env.SKEIN_TEST_UPGRADE ?? `${RELEASES.at(-1)?.version} current`).split(" ");
/** A node that misreads a value of the other release may only print this, if a retry on another node then succeeds. */
const MISREAD = /Cannot (read|destructure) propert|is not (a function|iterable)/;
/** New nodes give the store of the old ones an id, and must all take it for their own. */
const OTHER_STORE = /uses a different actor store|actor store belongs to/;

// The first test may have to build the release. Each wait inside a test has its own, shorter timeout.
describe(`from ${FROM} to ${TO}`, { timeout: 1_200_000 }, () => {
	it("replacing three nodes and a program fails no call, loses nothing and does nothing twice", async (context) => {
		await using deployment = await deploy(context);
		const replace = async (name: NodeName): Promise<void> => {
			expect(await deployment.stopNode(name), `the exit code of node ${name}`).toBe(0);
			await deployment.startNode(name, "new");
		};
		const nodes = NODES.map((name) => deployment.startNode(name, "old"));
		// A program may dial a node twice: as a seed, and because another node announced it. If such a node stops, 0.3.0 can
		// fail an actor lookup, also in a plain restart. So its only seed is the node that outlives it.
		const [oldProgram] = await Promise.all([deployment.startProgram("old", ["c"]), ...nodes]);
		await enterStage(deployment, oldProgram, "all-old");
		await replace("a");
		await enterStage(deployment, oldProgram, "a-replaced");

		// Both programs run while node b is replaced, and each repeats the keys of the other.
		const newProgram = await deployment.startProgram("new");
		await enterStage(deployment, newProgram, "program-started");
		await replace("b");
		await enterStage(deployment, oldProgram, "b-replaced");
		await finish(oldProgram, "stop");

		await replace("c");
		await enterStage(deployment, newProgram, "all-new");
		await finish(newProgram, "verify");
		expect(deployment.output).not.toMatch(MISREAD);
		expect(deployment.output).not.toMatch(OTHER_STORE);
	});

	it("nodes and programs that each release has built call each other", async (context) => {
		await using deployment = await deploy(context);
		await deployment.build();
		const nodes = NODES.map((name) => deployment.startNode(name, name === "a" ? "old" : "new"));
		const programs = [deployment.startProgram("old"), deployment.startProgram("new")] as const;
		const [oldProgram, newProgram] = await Promise.all([...programs, ...nodes]);
		await Promise.all([enterStage(deployment, oldProgram, "by-old"), enterStage(deployment, newProgram, "by-new")]);
		await finish(oldProgram, "stop");
		await finish(newProgram, "verify");
		expect(deployment.output).not.toMatch(MISREAD);
		expect(deployment.output).not.toMatch(OTHER_STORE);
	});
});

async function deploy(context: TestContext): Promise<Deployment> {
	const folders = { old: await installed(FROM), new: await installed(TO) };
	const nats = await startNatsServer();
	if (nats.missing !== undefined) context.skip(nats.missing);
	context.onTestFinished(() => nats.stop());
	const deployment = new Deployment({ old: FROM, new: TO }, folders, nats.uri);
	context.onTestFailed(() => console.error(deployment.output));
	return deployment;
}

async function installed(version: string): Promise<string> {
	return version === "current" ? inject("installed") : (await builtRelease(version)).folder;
}

async function enterStage(deployment: Deployment, program: Program, id: string): Promise<void> {
	expect(await program.ask({ do: "stage", stage: deployment.stage(id) }), `failures until ${id}`).toEqual([]);
}

async function finish(program: Program, command: "stop" | "verify"): Promise<void> {
	expect(await program.ask({ do: command }), `failures until ${command}`).toEqual([]);
	expect(await program.end(), "the exit code of the program").toBe(0);
}
