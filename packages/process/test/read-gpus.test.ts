// Tests which NVIDIA devices a node finds, and what programs get of them. The driver's library answers as on machines
// that are written down here; `npm run test:gpu` asks a real one.
import { execFile, execFileSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { visibleGpus } from "../src/gpu/read-gpus.js";
import { deviceFiles, minorAt } from "../src/gpu/read-nvml.js";
import { GpuService } from "../src/gpus.js";

let folder: string;
let hasLibrary = false;
beforeAll(() => {
	folder = mkdtempSync(join(tmpdir(), "skein-gpus-"));
	const lines = [
		"1, GPU-b, NVIDIA L4, 23034, 512, 100, 55, 00000000:41:00.0, [N/A]",
		"0, GPU-a, NVIDIA GeForce RTX 4090, 24564, 0, [N/A], [N/A], 00000000:21:00.0, [N/A]",
	];
	writeFileSync(join(folder, "nvidia-smi"), `#!/bin/sh\necho "${lines.join('"\necho "')}"\n`, { mode: 0o755 });
	const source = fileURLToPath(new URL("./fixtures/nvml.c", import.meta.url));
	try {
		execFileSync("gcc", ["-shared", "-fPIC", "-o", join(folder, "libnvidia-ml.so.1"), source]);
		hasLibrary = true;
	} catch (error) {
		if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
	}
});
afterAll(() => rmSync(folder, { recursive: true }));

/** This runs in a separate process, because the operating system reads the search path for libraries when a process starts. */
async function ask(expression: string, env: NodeJS.ProcessEnv): Promise<unknown> {
	const module = new URL("../dist/gpu/read-gpus.js", import.meta.url).href;
	const code = `import(${JSON.stringify(module)}).then(async (gpus) => console.log(JSON.stringify(await gpus.${expression})))`;
	const { stdout } = await promisify(execFile)(process.execPath, ["-e", code], { env: { ...process.env, ...env } });
	return JSON.parse(stdout);
}

const read = (env: NodeJS.ProcessEnv) => ask("readGpus()", env);

const MEMORY = 2 ** 34;
/** The library lists devices in any order. The second GPU is cut into slices, and the last one belongs to others. */
const SERVER = `gpu 0 00000000:C1:00.0 3 0 GPU-c ${MEMORY} 4096 37 61 NVIDIA H200
gpu 0 00000000:41:00.0 1 1 GPU-b ${MEMORY} 0 -1 40 NVIDIA A100-SXM4-40GB
mig 1 0 MIG-b1 ${MEMORY / 2} 8 NVIDIA A100-SXM4-40GB MIG 3g.20gb
mig 2 0 MIG-b2 ${MEMORY / 4} 0 NVIDIA A100-SXM4-40GB MIG 2g.10gb
gpu 0 00000000:21:00.0 0 -1 GPU-a ${MEMORY} 0 -1 -1 Tesla T4
gpu 4 00000000:E1:00.0 4 0 GPU-d ${MEMORY} 0 0 30 NVIDIA H200
`;
/** A container that has the third GPU of its machine. */
const CONTAINER = `gpu 4 00000000:21:00.0 0 0 GPU-a ${MEMORY} 0 0 30 NVIDIA L4
gpu 4 00000000:41:00.0 1 0 GPU-b ${MEMORY} 0 0 30 NVIDIA L4
gpu 0 00000000:61:00.0 2 0 GPU-c ${MEMORY} 0 0 30 NVIDIA L4
`;

describe("with the library of the driver", () => {
	const on = (machine: string, env: NodeJS.ProcessEnv = {}) => {
		writeFileSync(join(folder, "machine"), machine);
		return { SKEIN_TEST_NVML: join(folder, "machine"), LD_LIBRARY_PATH: folder, ...env };
	};
	beforeEach(({ skip }) => skip(!hasLibrary, "missing gcc, which makes the library that stands for NVIDIA's"));

	it("devices count in the order of the bus, and each slice of a GPU is a device", async () => {
		const all = [
			{ index: 0, uuid: "GPU-a", model: "Tesla T4", memory: MEMORY, used: 0, files: ["nvidia0"] },
			{
				index: 2,
				uuid: "GPU-c",
				model: "H200",
				memory: MEMORY,
				used: 4096,
				load: 37,
				temperature: 61,
				files: ["nvidia3"],
			},
			{ index: 3, uuid: "MIG-b1", model: "A100-SXM4-40GB MIG 3g.20gb", memory: MEMORY / 2, used: 8 },
			{ index: 4, uuid: "MIG-b2", model: "A100-SXM4-40GB MIG 2g.10gb", memory: MEMORY / 4, used: 0 },
		];
		expect(await read(on(SERVER))).toMatchObject(all);
		expect(await ask("programGpus([0, 2])", on(SERVER))).toEqual({
			visible: "0,2",
			visibleAlone: "0,1",
			files: ["nvidia0", "nvidia3"],
		});
		expect(await ask("programGpus([4])", on(SERVER))).toEqual({
			visible: "MIG-b2",
			visibleAlone: "MIG-b2",
			files: ["nvidia1"],
		});
	});

	it("a container has its own devices only, whose files have the numbers of the machine", async () => {
		expect(await read(on(CONTAINER))).toMatchObject([{ index: 0, uuid: "GPU-c", files: ["nvidia2"] }]);
		expect(await ask("programGpus([0])", on(CONTAINER))).toEqual({
			visible: "0",
			visibleAlone: "0",
			files: ["nvidia2"],
		});
	});

	it("a node that was started with CUDA_VISIBLE_DEVICES has these devices, and programs get the machine's numbers", async () => {
		const env = on(SERVER, { CUDA_VISIBLE_DEVICES: "2,0" });
		expect(await read(env)).toMatchObject([
			{ index: 0, uuid: "GPU-c" },
			{ index: 1, uuid: "GPU-a" },
		]);
		expect(await ask("programGpus([0, 1])", env)).toEqual({
			visible: "2,0",
			visibleAlone: "1,0",
			files: ["nvidia3", "nvidia0"],
		});
		expect(await read(on(SERVER, { CUDA_VISIBLE_DEVICES: "" }))).toEqual([]);
	});
});

it.each([
	["2,1", ["GPU-cc", "GPU-bb"]],
	["0,2,-1,1", ["GPU-aa", "GPU-cc"]],
	["GPU-b, MIG-d", ["GPU-bb", "MIG-dd"]],
	["7,0", []],
	["NoDevFiles", []],
])("CUDA_VISIBLE_DEVICES=%s means what NVIDIA's guide says", (variable, uuids) => {
	const all = ["GPU-aa", "GPU-bb", "GPU-cc", "MIG-dd"].map((uuid, index) => ({
		...{ index, uuid, model: "", memory: 0 },
		...(uuid.startsWith("MIG") ? { visibleAs: uuid } : {}),
	}));
	const visible = visibleGpus(all, variable);
	expect(visible.map(({ uuid }) => uuid)).toEqual(uuids);
	expect(visible.map(({ index }) => index)).toEqual(uuids.map((_, index) => index));
});

it("the driver's directories identify the files of a device and of a slice", () => {
	const driver = join(folder, "driver");
	mkdirSync(join(driver, "nvidia/gpus/0000:1b:00.0"), { recursive: true });
	mkdirSync(join(driver, "nvidia-caps"));
	const information = "Model: \t\t NVIDIA A100-SXM4-40GB\nDevice Minor: \t 3\nGPU Excluded:\t No\n";
	writeFileSync(join(driver, "nvidia/gpus/0000:1b:00.0/information"), information);
	const minors = "config 1\nmonitor 2\ngpu3/gi1/access 12\ngpu3/gi1/ci0/access 13\ngpu3/gi1/ci1/access 14\n";
	writeFileSync(join(driver, "nvidia-caps/mig-minors"), minors);
	expect([minorAt("00000000:1B:00.0", driver), minorAt("00000000:2B:00.0", driver)]).toEqual([3, undefined]);
	expect(deviceFiles(3, { gpuInstance: 1, computeInstance: 1 }, driver)).toEqual([
		"nvidia3",
		"nvidia-caps/nvidia-cap12",
		"nvidia-caps/nvidia-cap14",
	]);
});

it("asks nvidia-smi where there is no library, and finds nothing where there is neither", async () => {
	expect(await read({ PATH: `${folder}:${process.env.PATH}` })).toEqual([
		{ index: 1, uuid: "GPU-b", model: "L4", memory: 23034 * 2 ** 20, used: 512 * 2 ** 20, load: 100, temperature: 55 },
		{ index: 0, uuid: "GPU-a", model: "GeForce RTX 4090", memory: 24564 * 2 ** 20, used: 0 },
	]);
	expect(await read({ PATH: "/nowhere" })).toEqual([]);
});

it("asks nvidia-smi for the slices of a GPU", async () => {
	const program = `#!/bin/sh
if [ "$1" != -L ]; then echo "0, GPU-a, NVIDIA H200, 143771, 0, 0, 30, 00000000:21:00.0, Enabled"; exit; fi
echo "GPU 0: NVIDIA H200 (UUID: GPU-a)"
echo "  MIG 1g.18gb     Device  0: (UUID: MIG-a1)"
`;
	mkdirSync(join(folder, "sliced"));
	writeFileSync(join(folder, "sliced/nvidia-smi"), program, { mode: 0o755 });
	expect(await read({ PATH: `${folder}/sliced:${process.env.PATH}` })).toEqual([
		{ index: 1, uuid: "MIG-a1", model: "H200 MIG 1g.18gb", memory: 18 * 2 ** 30, visibleAs: "MIG-a1" },
	]);
});

it("has the sums of its node's devices in its metrics, and reads them again", async (context) => {
	context.skip(existsSync("/dev/nvidiactl"), "this machine has real devices, whose numbers change");
	const { PATH } = process.env;
	process.env.PATH = `${folder}:${PATH}`;
	try {
		const service = new GpuService([{ index: 1, uuid: "GPU-b", model: "L4", memory: 2 ** 30, load: 50 }]);
		expect(service.metrics()).toEqual({ devices: 1, memoryBytes: 2 ** 30, usedBytes: 0, loadPercent: 50 });
		while (service.metrics().usedBytes === 0) await new Promise((turn) => setImmediate(turn));
		const memoryBytes = 23034 * 2 ** 20;
		expect(service.metrics()).toEqual({ devices: 1, memoryBytes, usedBytes: 512 * 2 ** 20, loadPercent: 100 });
	} finally {
		process.env.PATH = PATH;
	}
	expect(new GpuService().metrics()).toEqual({});
});
