/** Tests jobs of a program that has no threads, so that all of the work depends on other nodes. */
import { createRuntime, type Runtime } from "skein";
import { defineJob, diffuse } from "skein/mesh";
import { afterEach, expect, it } from "vitest";
import { add, echo } from "../fixtures/functions.js";

const job = defineJob({ split: (numbers: number[]) => numbers, work: echo<number>, merge: add });
const runtimes: Runtime[] = [];
afterEach(async () => {
	for (const runtime of runtimes.splice(0).reverse()) await runtime.shutdown();
});

async function startPair(address: string, taints: readonly string[]): Promise<Runtime> {
	runtimes.push(await createRuntime({ node: { name: "far", taints }, pool: { threads: 1 }, transport: address }));
	const program = await createRuntime({ pool: { threads: 0 }, discovery: { static: [address] } });
	runtimes.push(program);
	await program.ready;
	return program;
}

it("other nodes also merge the results", async () => {
	const program = await startPair("memory://mesh-merges", []);
	expect(await program.run(() => diffuse(job, [1, 2, 3, 4, 5]))).toBe(15);
});

it("the job ends with the reason if no other node takes work", async () => {
	const program = await startPair("memory://mesh-refuses", ["gpu=yes:NoSchedule"]);
	await expect(program.run(() => diffuse(job, [1, 2]))).rejects.toMatchObject({
		code: "SKEIN_UNSCHEDULABLE",
		message: expect.stringContaining("this program has no threads, and no other node accepts work"),
	});
});
