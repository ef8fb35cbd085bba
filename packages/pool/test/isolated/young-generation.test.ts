import { once } from "node:events";
import { type ResourceLimits, Worker } from "node:worker_threads";
import { expect, it } from "vitest";
import { withWorkerOptions } from "../../src/host/worker-options.js";

const REPORT = `const { parentPort, resourceLimits } = require("node:worker_threads");
parentPort.postMessage(resourceLimits.maxYoungGenerationSizeMb);`;

async function sizeIn(worker: Worker): Promise<number> {
	const [size] = await once(worker, "message");
	return size;
}

const sizeWith = (limits?: ResourceLimits): Promise<number> =>
	sizeIn(withWorkerOptions([], limits, (options) => new Worker(REPORT, { ...options, eval: true })));

it("a thread's young generation is that of Node.js, but at most 48 MiB, unless it is set", async () => {
	expect(await sizeWith()).toBe(Math.min(48, await sizeIn(new Worker(REPORT, { eval: true }))));
	expect(await sizeWith({ maxYoungGenerationSizeMb: 192 })).toBe(192);
});
