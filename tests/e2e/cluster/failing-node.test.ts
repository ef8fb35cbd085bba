import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRuntime, type Runtime } from "skein";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { fixture, type NodeProcess, startNode } from "../../support/start-node.js";
import { reserve } from "../fixtures/broken-places.js";
import { useDatabase } from "../fixtures/unloadable.js";

let nodes: NodeProcess[] = [];
let program: Runtime;

beforeAll(async () => {
	const directory = mkdtempSync(join(tmpdir(), "skein-failing-"));
	const start = (name: string): Promise<NodeProcess> => {
		const entries = ["broken-places.ts", "unloadable.ts"].flatMap((file) => ["--entry", fixture(file)]);
		return startNode(name, `unix://${join(directory, name)}`, ...entries);
	};
	process.env.BROKEN_PLACE = "yes";
	const bad = start("bad");
	delete process.env.BROKEN_PLACE;
	nodes = await Promise.all([bad, start("good")]);
	program = await createRuntime({
		node: { name: "program" },
		pool: { threads: 0 },
		discovery: { static: nodes.map(({ address }) => address) },
	});
});
afterAll(async () => {
	await program?.shutdown();
	await Promise.all(nodes.map((node) => node.kill()));
});

/** Returns how 200 calls of four callers end. */
async function endsOf(fn: typeof reserve): Promise<string[]> {
	const ends: string[] = [];
	const caller = async (): Promise<void> => {
		while (ends.length < 200) ends.push((await program.spawnFn(fn).outcome()).status);
	};
	await Promise.all([caller(), caller(), caller(), caller()]);
	return ends;
}

describe("a node on which a function fails at once", () => {
	it("gets few calls while another node runs them", async () => {
		expect((await endsOf(reserve)).filter((status) => status !== "ok").length).toBeLessThan(40);
	});

	it("because its module does not load there fails none: they go to the other", async () => {
		expect(new Set(await endsOf(useDatabase))).toEqual(new Set(["ok"]));
	});
});
