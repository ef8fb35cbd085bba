// @ts-check
/**
 * `npm run test:gpu` tests on a real NVIDIA device what other tests do with recorded responses. It needs Node, `koffi` and
 * the installed `skein`, and no other tool of this repository. At the end it prints the responses of this machine's
 * driver in the form of `packages/process/test/fixtures/nvml.c`.
 */
import assert from "node:assert/strict";
import { execFileSync, fork } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { after, test } from "node:test";
import { fileURLToPath } from "node:url";
import { createRuntime } from "skein";
import "skein/process";

const require = createRequire(import.meta.url);
const COMMAND = fileURLToPath(new URL("./bin/skein.js", import.meta.resolve("skein/package.json")));
/** A sandbox shows it even if it is below /tmp. */
const ROOT = fileURLToPath(new URL("../..", import.meta.url));
const EXAMPLE = fileURLToPath(new URL("../../examples/gpu-frames/gpu-frames.ts", import.meta.url));
const folder = mkdtempSync(join(tmpdir(), "skein-gpu-"));
after(() => rmSync(folder, { recursive: true }));

/** Prints the UUIDs of the devices that CUDA shows to a program. */
const SEEN = `
const koffi = require(${JSON.stringify(require.resolve("koffi"))});
const cuda = koffi.load("libcuda.so.1");
const call = (name, types, ...args) => {
	const code = cuda.func(name, "int", types)(...args);
	if (code !== 0) { console.log(name + " " + code); process.exit(); }
};
call("cuInit", ["uint32_t"], 0);
const count = new Int32Array(1);
call("cuDeviceGetCount", ["void *"], count);
for (let i = 0; i < count[0]; i++) {
	const uuid = Buffer.alloc(16);
	call("cuDeviceGetUuid_v2", ["void *", "int"], uuid, i);
	console.log(uuid.toString("hex"));
}`;

const FIELDS = "pci.bus_id,mig.mode.current,uuid,memory.total,memory.used,utilization.gpu,temperature.gpu,name";
if (!existsSync("/dev/nvidiactl") && !process.env.SKEIN_TEST_NVML) {
	console.error("missing: this machine has no device of NVIDIA, or no driver for it (/dev/nvidiactl)");
	process.exit(1);
}
const smi = execFileSync("nvidia-smi", [`--query-gpu=${FIELDS}`, "--format=csv,noheader,nounits"], {
	encoding: "utf8",
});
const devices = smi
	.trim()
	.split("\n")
	.map((line) => line.split(", "));
const isSliced = devices.some(([, mig]) => mig === "Enabled");

/** Starts a node that finds its devices itself, and a program that can call it. */
async function start(/** @type {string} */ name, /** @type {NodeJS.ProcessEnv} */ env = {}) {
	const address = `unix://${join(folder, name)}`;
	const all = { ...process.env, SKEIN_PROCESSES_ALLOW: "*", ...env };
	const node = fork(COMMAND, ["node", "--name", name, "--transport", address], { env: all });
	await once(node, "message");
	const runtime = await createRuntime({ pool: { threads: 0 }, discovery: { static: [address] } });
	const stop = async () => {
		await runtime.shutdown();
		node.kill();
		await once(node, "exit");
	};
	return { runtime, stop, gpus: runtime.nodes().find((one) => one.name === name)?.gpus ?? [] };
}

const plain = (/** @type {string} */ uuid) => uuid.replace(/^(?:GPU|MIG)-/, "").replaceAll("-", "");

test("a node finds the devices of nvidia-smi, and a program gets one of them, with and without a sandbox", async (t) => {
	const { runtime, stop, gpus } = await start("all");
	try {
		if (!isSliced) assert.equal(gpus.length, devices.length);
		assert.ok(gpus.length > 0);
		const hasSandbox = (process.env.PATH ?? "").split(":").some((path) => existsSync(join(path, "bwrap")));
		if (!hasSandbox) t.diagnostic("missing bubblewrap: no sandbox was tried");
		for (const sandbox of hasSandbox ? [false, true] : [false]) {
			const run = runtime.place().onGpuNodes(1).spawnProcess(process.execPath, ["-e", SEEN], { sandbox, cwd: ROOT });
			const [output, wrong] = await Promise.all([text(run.stdout), text(run.stderr)]);
			const seen = output.trim().split("\n");
			assert.equal(wrong, "", `sandbox: ${sandbox}`);
			assert.equal(seen.length, 1, `sandbox: ${sandbox}`);
			if (!isSliced)
				assert.ok(
					devices.some(([, , uuid = ""]) => plain(uuid) === seen[0]),
					`${seen[0]}, sandbox: ${sandbox}`,
				);
		}
	} finally {
		await stop();
	}
});

test("a node has the devices that CUDA_VISIBLE_DEVICES leaves it", { skip: isSliced }, async () => {
	const [, , uuid = ""] = devices.at(-1) ?? [];
	for (const [variable, count] of /** @type {const} */ ([
		["", 0],
		[uuid.slice(0, 12), 1],
		["0", 1],
	])) {
		const { stop, gpus } = await start(`visible-${count}-${variable.length}`, { CUDA_VISIBLE_DEVICES: variable });
		await stop();
		assert.equal(gpus.length, count, `CUDA_VISIBLE_DEVICES=${variable}`);
	}
});

test("kernels read and write the slots of channels", () => {
	const output = execFileSync(process.execPath, [COMMAND, "run", EXAMPLE], { encoding: "utf8" });
	assert.equal(output, "100 frames, mean brightness 75.75\n");
});

after(() => {
	for (const [bus = "", mig, uuid, total, used, load, temperature, name] of devices) {
		const place = bus.toLowerCase().slice(-12);
		const file = `/proc/driver/nvidia/gpus/${place}/information`;
		const minor = existsSync(file) ? /Device Minor:\s*(\d+)/.exec(readFileSync(file, "utf8"))?.[1] : undefined;
		const bytes = (/** @type {string | undefined} */ mib) => Number(mib) * 2 ** 20;
		const numbers = [load, temperature].map((one) => (/^\d+$/.test(one ?? "") ? one : -1));
		const mode = mig === "Enabled" ? 1 : mig === "Disabled" ? 0 : -1;
		console.log("gpu 0", bus, minor ?? -1, mode, uuid, bytes(total), bytes(used), ...numbers, name);
	}
});
