// Tests a node that finds its GPUs by itself, and what others see and get of them.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { createRuntime } from "skein";
import "skein/process";
import { expect, it } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { CLI, startNode } from "../../support/start-node.js";

it("a node has the devices that nvidia-smi reports, and gives them to programs", async () => {
	const folder = mkdtempSync(join(tmpdir(), "skein-gpus-"));
	const lines = [0, 1, 2].map((index) => `${index}, GPU-${index}, NVIDIA L4, 23034, 512, 7, 55`);
	writeFileSync(join(folder, "nvidia-smi"), `#!/bin/sh\necho "${lines.join("\n")}"\n`, { mode: 0o755 });
	const { PATH } = process.env;
	Object.assign(process.env, { PATH: `${folder}:${PATH}`, SKEIN_PROCESSES_ALLOW: "sh" });
	// This is the second of two nodes on this machine.
	const starting = startNode("b", "tcp://127.0.0.1:0", "--gpu-share", "1/2");
	process.env.PATH = PATH;
	delete process.env.SKEIN_PROCESSES_ALLOW;
	await using node = await starting;
	await using runtime = await createRuntime({ pool: { threads: 0 }, discovery: { static: [node.address] } });
	const sleeper = runtime.place().onGpuNodes({ count: 1, model: "L4" }).spawnProcess("sh", ["-c", "echo; sleep 600"]);
	await sleeper.stdout[Symbol.asyncIterator]().next();
	const other = runtime
		.place()
		.onGpuNodes()
		.spawnProcess("sh", ["-c", "echo $CUDA_VISIBLE_DEVICES $CUDA_DEVICE_ORDER"]);
	expect(await text(other.stdout)).toBe("2 PCI_BUS_ID\n");
	const { stdout, stderr } = await runCommand(process.execPath, [CLI, "nodes", "--gpus", "--seed", node.address]);
	expect([stderr, stdout.split("\n").map((line) => line.split(/ {2,}/))]).toEqual([
		"",
		[
			["NODE", "GPU", "MODEL", "MEMORY", "LOAD", "TEMPERATURE", "FREE", "UUID"],
			["b", "0", "L4", "512 MiB of 23034 MiB", "7 %", "55 °C", "0 %", "GPU-0"],
			["b", "2", "L4", "512 MiB of 23034 MiB", "7 %", "55 °C", "100 %", "GPU-2"],
			[""],
		],
	]);
	rmSync(folder, { recursive: true });
});
