// Tests what becomes of calls that wait for a thread of a node while that node is unreachable.
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRuntime } from "skein";
import { expect, it } from "vitest";
import { startNode } from "../../support/start-node.js";
import { add, blockUntil } from "../fixtures/functions.js";

const LIMITS = { pingInterval: "200ms", idleTimeout: "3s" } as const;

it("only the call that had begun is lost; those that waited there are retried (W197)", async () => {
	const directory = mkdtempSync(join(tmpdir(), "skein-cut-"));
	const [begun, end] = [join(directory, "begun"), join(directory, "end")];
	const config = join(directory, "skein.config.json");
	writeFileSync(config, JSON.stringify({ limits: LIMITS }));
	await using node = await startNode("a", `unix://${join(directory, "a")}`, "--config", config);
	await using runtime = await createRuntime({
		discovery: { static: [node.address] },
		pool: { threads: 0 },
		limits: LIMITS,
	});
	const isThere = (): boolean => runtime.nodes().some(({ name }) => name === "a");
	await expect.poll(isThere).toBe(true);
	const first = runtime.spawnFn(blockUntil, begun, end);
	await expect.poll(() => existsSync(begun)).toBe(true);
	const waiting = [1, 2, 3, 4, 5].map((number) => runtime.spawnFn(add, number, 0));
	await expect.poll(() => waiting.every((call) => call.node === "a")).toBe(true);
	node.child.kill("SIGSTOP");
	await expect.poll(isThere).toBe(false);
	node.child.kill("SIGCONT");
	expect(await first.outcome()).toEqual({ status: "lost", mayHaveRun: true });
	writeFileSync(end, "");
	expect(await Promise.all(waiting)).toEqual([1, 2, 3, 4, 5]);
	rmSync(directory, { recursive: true });
});
