// Tests kernels on the slots of channels, with a library that stands in for NVIDIA's driver, and with that driver if it is here.
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Channel, channel, openGpu, vector } from "skein/channels";
import { afterAll, expect, it } from "vitest";
import { brighten } from "../../../examples/gpu-frames/brighten.js";
import { installedSkein } from "../../support/install-outside.js";
import { fixture } from "../../support/start-node.js";

const folder = mkdtempSync(join(tmpdir(), "skein-gpu-"));
const library = join(folder, "libcuda.so.1");
execFileSync("gcc", ["-shared", "-fPIC", "-nostdlib", "-o", library, fixture("fake-cuda.c")]);
afterAll(() => rmSync(folder, { recursive: true }));

const drivers = [library, ...(hasDriver() ? ["libcuda.so.1"] : [])];
const refused = (message: string) => expect.objectContaining({ code: "SKEIN_CHANNEL_GPU", message });

function hasDriver(): boolean {
	try {
		openGpu().close();
		return true;
	} catch {
		return false;
	}
}

const LENGTH = 3_000;
let opened = 0;
const slotOf = async (scheme: string) => {
	const numbers: Channel<Float32Array> = channel(`${scheme}://${join(folder, `${++opened}`)}`, {
		of: vector("f32", LENGTH),
	});
	return numbers.claim();
};

it.each(drivers)("a kernel reads a slot and writes another one, where they are (%s)", async (path) => {
	using gpu = openGpu({ library: path });
	const run = gpu.kernel(brighten, "brighten", ["data", "data", "f32", "u32"]);
	for (const scheme of ["memory", "ipc"]) {
		const [from, to] = [await slotOf(scheme), await slotOf(scheme)];
		from.data.set(from.data.map((_, i) => i));
		run({ blocks: 3, threads: 1024 }, from.data, to.data, 0.5, LENGTH - 1);
		expect(to.data.findIndex((value, i) => value !== i / 2)).toBe(LENGTH - 1);
		run({ blocks: 1, threads: 2 }, to.data, to.data, 10, LENGTH);
		expect([...to.data.slice(0, 4)]).toEqual([0, 5, 1, 1.5]);
	}
});

it("two threads, or two uses in one, can share the memory of a channel", async () => {
	const { data } = await slotOf("memory");
	using first = openGpu({ library });
	using second = openGpu({ library });
	data.fill(1);
	for (const gpu of [first, second]) {
		const run = gpu.kernel(brighten, "brighten", ["data", "data", "f32", "u32"]);
		run({ blocks: 3, threads: 1024 }, data, data, 2, LENGTH);
	}
	expect(data[LENGTH - 1]).toBe(4);
});

it("kernels of two devices run in turn, and a device stays open until its last use is closed", async () => {
	const { data } = await slotOf("memory");
	data.fill(1);
	const gpus = [openGpu({ library }), openGpu({ library, device: 1 }), openGpu({ library })];
	const runs = gpus.map((gpu) => gpu.kernel(brighten, "brighten", ["data", "data", "f32", "u32"]));
	for (const run of [...runs, ...runs]) run({ blocks: 3, threads: 1024 }, data, data, 2, LENGTH);
	gpus[0]!.close();
	runs[2]!({ blocks: 3, threads: 1024 }, data, data, 2, LENGTH);
	expect(data[0]).toBe(2 ** 7);
	gpus[1]!.close();
	gpus[2]!.close();
});

it("what a GPU cannot do is refused with the name of the error", async () => {
	const { data } = await slotOf("memory");
	const size = { blocks: 1, threads: 1 };
	expect(() => openGpu({ library: "libnothing.so" })).toThrow(
		refused("this machine has no NVIDIA GPU driver: libnothing.so cannot be loaded"),
	);
	expect(() => openGpu({ library, device: 7 })).toThrow(refused("cuDeviceGet failed: CUDA_ERROR_INVALID_DEVICE (101)"));
	const gpu = openGpu({ library });
	expect(() => gpu.kernel("no source", "brighten", [])).toThrow(
		refused("cuModuleLoadData failed: CUDA_ERROR_INVALID_IMAGE (200)"),
	);
	expect(() => gpu.kernel(brighten, "darken", [])).toThrow(
		refused("cuModuleGetFunction failed: CUDA_ERROR_NOT_FOUND (500)"),
	);
	const run = gpu.kernel(brighten, "brighten", ["data", "data", "f32", "u32"]);
	// Any memory that begins at a page is accepted, and one small buffer in 256 does. These are too close for all to do so.
	const others = Array.from({ length: 16 }, () => new Float32Array(1));
	expect(() => others.map((other) => run(size, data, other, 1, 1))).toThrow(
		refused("a kernel can only use data in the slots of a channel"),
	);
	expect(() => run(size, data, 5 as never, 1, 1)).toThrow(refused("value 2 of a kernel must be data, not number"));
	expect(() => run({ blocks: 0, threads: 1 }, data, data, 1, 1)).toThrow("the number of blocks must be a whole number");
	expect(() => run({ blocks: 4096, threads: 1024 }, data, data, 1, 2 ** 22)).toThrow(
		refused("cuCtxSynchronize failed: CUDA_ERROR_ILLEGAL_ADDRESS (700)"),
	);
	gpu.close();
	gpu.close();
	expect(() => run(size, data, data, 1, 1)).toThrow(refused("brighten: the GPU was closed"));
});

it("the example runs a kernel over a stream of frames, and says what is missing", async () => {
	const run = (env: NodeJS.ProcessEnv) => installedSkein(["run", "examples/gpu-frames/gpu-frames.ts"], { env });
	expect(await run({ LD_LIBRARY_PATH: folder })).toMatchObject({
		code: 0,
		stdout: "100 frames, mean brightness 75.75\n",
		stderr: "",
	});
	if (hasDriver()) return;
	const missing =
		"This example needs a GPU, and this machine has no NVIDIA GPU driver: libcuda.so.1 cannot be loaded\n";
	expect(await run({})).toMatchObject({ code: 0, stdout: missing, stderr: "" });
});
