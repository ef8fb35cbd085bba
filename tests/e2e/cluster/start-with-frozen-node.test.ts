import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, expect, it } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { fixture, type NodeProcess, REGISTER, startNode } from "../../support/start-node.js";

const directory = mkdtempSync(join(tmpdir(), "skein-start-"));
let nodes: NodeProcess[] = [];

afterEach(async () => {
	await Promise.all(nodes.map((node) => node.kill()));
	rmSync(directory, { recursive: true, force: true });
});

it("a program that starts while one node is stalled calls the other, minds deadlines and aborts, and ends", async () => {
	nodes = await Promise.all(["a", "b"].map((name) => startNode(name, `unix://${join(directory, name)}`)));
	nodes[1]!.child.kill("SIGSTOP");
	const { code, stdout, stderr } = await runCommand(
		process.execPath,
		["--import", REGISTER, fixture("starts-early.ts")],
		{
			cwd: import.meta.dirname,
			env: {
				SKEIN_POOL_THREADS: "0",
				SKEIN_DISCOVERY_STATIC: nodes.map(({ address }) => address).join(),
				// A program that waited for the handshake would outlast the test.
				SKEIN_LIMITS_HANDSHAKE_TIMEOUT: "1h",
			},
		},
	);
	// On a slow machine, the program runs long enough to warn of the address.
	expect(stderr).toMatch(/^(?:.* no node responded at the configured address .*\n(?:\(Use .*\n)?)*$/);
	expect(JSON.parse(stdout)).toEqual({
		outcomes: [{ status: "cancelled" }, { status: "cancelled" }, { status: "ok", value: "a" }],
		missing: [[nodes[1]!.address, true]],
	});
	expect(code).toBe(0);
});
