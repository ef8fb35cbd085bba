// Runs the suites for authors of extensions as they do: from the installed package.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRuntime, currentTask, distributed } from "skein";
import { defineTransport } from "skein/extend";
import { sourceConformance, stateStoreConformance, transportConformance } from "skein/extend/tests";
import { afterAll, describe, expect, it } from "vitest";
import { openHistory } from "../../../examples/extension/history-store.js";
import { createPipes } from "../fixtures/pipes.js";

const findNode = distributed((): string => currentTask().node);
const folder = mkdtempSync(join(tmpdir(), "skein-suites-"));
afterAll(() => rmSync(folder, { recursive: true }));
const runner = { describe, it };
const pipes = createPipes(folder);

stateStoreConformance(runner, "the example", { open: () => openHistory(join(folder, "states")) });

it("the store of the example does not take a directory that it cannot read for a new actor", async () => {
	writeFileSync(join(folder, "file"), "");
	await expect(openHistory(join(folder, "file")).load("ann")).rejects.toMatchObject({ code: "ENOTDIR" });
});

let names = 0;
transportConformance(runner, pipes, { address: () => `pipe://${names++}`, nobody: "pipe://nobody" });

it("a suite fails for a store that does not check the revision", async () => {
	const cases: (() => Promise<void>)[] = [];
	const states = new Map<string, { bytes: Uint8Array; revision: number }>();
	const careless = {
		load: async (name: string) => states.get(name),
		async save(name: string, bytes: Uint8Array, revision: number) {
			states.set(name, { bytes, revision: revision + 1 });
			return revision + 1;
		},
		delete: async (name: string) => states.delete(name) || true,
		close: async () => undefined,
	};
	const define = (_: string, run: (context: never) => Promise<void>) => cases.push(() => run(undefined as never));
	const collect = { describe: (_: string, all: () => void) => all(), it: Object.assign(define, { skip: () => {} }) };
	stateStoreConformance(collect, "careless", { open: () => careless });
	const ends = await Promise.allSettled(cases.map((run) => run()));
	expect(ends.map(({ status }) => status)).toEqual(["fulfilled", "fulfilled", "rejected", "rejected", "rejected"]);
	expect(sourceConformance).toBeTypeOf("function");
});

it("nodes reach each other over an added transport", async () => {
	defineTransport(pipes);
	const address = "pipe://node";
	const node = await createRuntime({ transport: address, node: { name: "far" }, pool: { threads: 1 } });
	const program = await createRuntime({ discovery: { static: [address] }, pool: { threads: 0 } });
	expect(await program.spawnFn(findNode)).toBe("far");
	await program.shutdown();
	await node.shutdown();
	await expect(createRuntime({ transport: "pip://a" })).rejects.toThrow("did you mean pipe://?");
});
