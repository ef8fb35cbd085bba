import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRuntime, type Runtime } from "skein";
import { afterAll, afterEach, expect, it } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { fixture, REGISTER } from "../../support/start-node.js";
import "../fixtures/functions.js";

const directory = mkdtempSync(join(tmpdir(), "skein-slept-"));
let node: Runtime;

afterEach(() => node.shutdown());
afterAll(() => rmSync(directory, { recursive: true, force: true }));

it.each([
	["unix", `unix://${join(directory, "node")}`],
	["tcp", "tcp://127.0.0.1:0"],
])(
	"a program that was stalled until its node gave it up loses no call that it makes then, over %s (W53)",
	async (_, transport) => {
		node = await createRuntime({
			transport,
			node: { name: "node" },
			pool: { threads: 1 },
			limits: { pingInterval: "200ms", idleTimeout: "1s" },
		});
		const isLinked = (): boolean => node.nodes().some(({ name }) => name === "program");
		let child: { kill(signal: NodeJS.Signals): boolean } | undefined;
		const ending = runCommand(process.execPath, ["--import", REGISTER, fixture("stands-still.ts")], {
			cwd: import.meta.dirname,
			env: { SKEIN_NODE_NAME: "program", SKEIN_POOL_THREADS: "0", SKEIN_DISCOVERY_STATIC: node.address },
			onStart: (started) => {
				child = started;
			},
		});
		await expect.poll(isLinked, { timeout: 60_000 }).toBe(true);
		await expect.poll(isLinked, { timeout: 60_000 }).toBe(false);
		child!.kill("SIGCONT");
		const { stdout, stderr } = await ending;
		expect(stderr).toBe("");
		expect(JSON.parse(stdout)).toEqual(Array.from({ length: 20 }, (_, value) => ({ status: "ok", value })));
	},
);
