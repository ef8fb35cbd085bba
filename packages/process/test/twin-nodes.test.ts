// Tests signals for a program on another node. All nodes are in this process.
import { randomUUID } from "node:crypto";
import { createRuntime, type Runtime } from "@skein/runtime";
import { expect, it, onTestFinished, vi } from "vitest";
import { ProcessService } from "../src/index.js";
import { RunningProgram } from "../src/running-program.js";

it("a signal reaches the program, and not the other node", async () => {
	const addresses = [1, 2].map(() => `memory://${randomUUID()}`);
	const start = (transport: string): Promise<Runtime> =>
		createRuntime({
			transport,
			node: { name: "twin" },
			pool: { threads: 0 },
			services: [new ProcessService(["sh"])],
		});
	await using _first = await start(addresses[0]!);
	await using _second = await start(addresses[1]!);
	await using program = await createRuntime({ pool: { threads: 0 }, discovery: { static: addresses } });
	for (const name of ["twin", "twin#2"]) {
		const run = program.place().onNode(name).spawnProcess("sh", ["-c", "echo; exec sleep 600"]);
		await run.stdout[Symbol.asyncIterator]().next();
		expect(run.node).toBe(name);
		run.kill("SIGINT");
		expect(await run).toMatchObject({ signal: "SIGINT" });
	}
});

it("a shutdown while a signal is in flight causes no unhandled rejection", async () => {
	const transport = `memory://${randomUUID()}`;
	await using _node = await createRuntime({ transport, pool: { threads: 0 }, services: [new ProcessService(["sh"])] });
	await using program = await createRuntime({ pool: { threads: 0 }, discovery: { static: [transport] } });
	const unhandled = vi.fn();
	process.on("unhandledRejection", unhandled);
	onTestFinished(() => void process.off("unhandledRejection", unhandled));
	using signal = vi.spyOn(RunningProgram.prototype, "signal");
	const run = program.place().spawnProcess("sh", ["-c", "echo; exec sleep 600"]);
	await run.stdout[Symbol.asyncIterator]().next();
	await new Promise<void>((resolve) => {
		// The node responds only after the shutdown.
		signal.mockImplementation(() => program.shutdown().then(resolve) as never);
		run.kill();
	});
	expect(await run).toMatchObject({ status: "killed" });
	await new Promise((resolve) => setImmediate(resolve));
	expect(unhandled).not.toHaveBeenCalled();
});
