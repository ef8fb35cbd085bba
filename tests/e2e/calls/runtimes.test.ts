import { fileURLToPath } from "node:url";
import { createRuntime, Runtime, spawnFn } from "skein";
import { expect, it } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { add, echo, heavy, useRuntime, whereAmI } from "../fixtures/functions.js";
import { sum } from "../fixtures/streams.js";

it("two programs that share a node never get more of a resource than it has, and all their calls run", async () => {
	const node = await createRuntime({
		transport: "memory://shared",
		node: { name: "shared", resources: { slots: 2 } },
		pool: { threads: 2 },
	});
	const config = (name: string) => ({ node: { name }, pool: { threads: 0 }, discovery: { static: [node.address] } });
	const programs = await Promise.all([createRuntime(config("p")), createRuntime(config("q"))]);
	let max = 0;
	const watch = setInterval(() => {
		max = Math.max(max, 2 - (node.nodes()[0]?.free.slots ?? 2));
	}, 1);
	const handles = programs.flatMap((program) => Array.from({ length: 20 }, () => program.spawnFn(heavy)));
	expect(await Promise.all(handles)).toEqual(Array.from({ length: 40 }, () => "shared"));
	clearInterval(watch);
	expect(max).toBeGreaterThan(0);
	expect(max).toBeLessThanOrEqual(2);
	expect(node.nodes()[0]?.free.slots).toBe(2);
	for (const runtime of [...programs, node]) await runtime.shutdown();
});

it("top-level functions use the runtime that was entered", async () => {
	const runtime = await createRuntime({ node: { name: "entered" }, pool: { threads: 1 } });
	const { node } = await runtime.run(async () => {
		await null;
		expect(Runtime.current()).toBe(runtime);
		return spawnFn(whereAmI);
	});
	expect(node).toBe("entered");
	await runtime.shutdown();
});

it("the current runtime of a task is that of its node, and none is started in the thread", async () => {
	await using runtime = await createRuntime({ node: { name: "own" }, pool: { threads: 1 } });
	const { nodes, refusal } = await runtime.spawnFn(useRuntime);
	expect([nodes, refusal]).toEqual([["own", "own", "own"], "SKEIN_RUNTIME_IN_TASK"]);
	expect(await runtime.spawnFn(add, 1, 2)).toBe(3);
});

it("a toleration by Gt or Lt lets a call onto a node whose taint it covers, and stay there", async () => {
	await using runtime = await createRuntime({
		node: { name: "own", taints: ["size=5:NoExecute"] },
		pool: { threads: 1 },
	});
	const bound = (operator: "Gt" | "Lt", value: string) =>
		runtime
			.place()
			.withTolerations([{ key: "size", operator, value, effect: "NoExecute" }])
			.spawnFn(add, 1, 2);
	expect([await bound("Gt", "3"), await bound("Lt", "7")]).toEqual([3, 3]);
	await expect(bound("Gt", "7")).rejects.toMatchObject({ code: "SKEIN_UNSCHEDULABLE" });
});

it("says that a flag of the process overrules the memory limits of threads", async () => {
	const program = `
		const { createRuntime } = await import("skein");
		await (await createRuntime({ pool: { threads: 1, resourceLimits: { maxOldGenerationSizeMb: 48 } } })).shutdown();
	`;
	const cwd = fileURLToPath(new URL("../fixtures", import.meta.url));
	const start = (...flags: string[]) =>
		runCommand(process.execPath, [...flags, "--input-type=module", "-e", program], { cwd });
	const { code, stderr } = await start("--max-old-space-size=300");
	expect([code, stderr]).toEqual([0, expect.stringMatching(/SkeinWarning: .* is overridden by --max-old-space-size/)]);
	expect(await start()).toMatchObject({ code: 0, stderr: "" });
});

it("a value larger than the peer's longest frame is refused with both numbers, and the link stays", async () => {
	const limits = { maxFrame: "1Mi" };
	const node = await createRuntime({
		transport: "memory://small",
		node: { name: "small" },
		pool: { threads: 1 },
		limits,
	});
	const program = await createRuntime({
		node: { name: "big" },
		pool: { threads: 0 },
		discovery: { static: [node.address] },
		limits,
	});
	const outcome = await program.spawnFn(echo, new Uint8Array(2 * 1024 * 1024)).outcome();
	expect(outcome).toMatchObject({ status: "threw", error: { code: "SKEIN_LINK_FRAME" } });
	expect(String((outcome as { error: Error }).error.message)).toMatch(/2097\d+.*1048576|1048576.*2097\d+/);
	expect(await program.spawnFn(add, 1, 2)).toBe(3);
	await program.shutdown();
	await node.shutdown();
});

it("a source that fails with an error longer than the peer's longest frame fails its task with both numbers", async () => {
	await using node = await createRuntime({
		transport: "memory://small",
		node: { name: "small" },
		pool: { threads: 1 },
		limits: { maxFrame: "64Ki" },
	});
	await using program = await createRuntime({ pool: { threads: 0 }, discovery: { static: [node.address] } });
	async function* failing(): AsyncGenerator<number> {
		yield 1;
		throw new Error("x".repeat(100_000));
	}
	await expect(program.spawnFn(sum, failing())).rejects.toMatchObject({
		code: "SKEIN_LINK_FRAME",
		message: expect.stringMatching(
			/a frame of \d+ bytes is longer than the 65536 that the peer accepts: raise limits.maxFrame there/,
		),
	});
});
