// Tests what is left of remote memory on the node that had it.
import { createRuntime, type NodeService } from "@skein/runtime";
import { expect, it } from "vitest";
import { MemoryService } from "../src/index.js";
import { held, readMemory, writeMemory } from "../src/memory-service.js";

/** The service runs on the main loop, where the test can see the memory. */
const createService = (): NodeService => Object.assign(new MemoryService(), { runsOn: "main" as const });

it("freed memory is wiped, even when its program is gone", async () => {
	await using node = await createRuntime({
		transport: "memory://wiped",
		node: { name: "far" },
		pool: { threads: 0 },
		services: [createService()],
	});
	const program = await createRuntime({ pool: { threads: 0 }, discovery: { static: [node.address] } });
	const memories = await Promise.all([1, 2].map(() => program.place().onNode("far").allocate("40Mi")));
	for (const memory of memories) await memory.write(memory.byteLength - 3, new Uint8Array([1, 2, 3]));
	const blocks = [...held.values()];
	expect(blocks.map((bytes) => bytes.at(-1))).toEqual([3, 3]);
	await memories[0]!.free();
	expect(blocks.map((bytes) => bytes.at(-1))).toEqual([0, 3]);
	await program.shutdown();
	while (blocks[1]!.at(-1) !== 0) await new Promise((turn) => setImmediate(turn));
	expect(held.size).toBe(0);
});

it("a node checks the bounds of an offset itself, and refuses requests for memory that it does not hold", async () => {
	await using node = await createRuntime({ node: { name: "far" }, pool: { threads: 0 }, services: [createService()] });
	await using memory = await node.place().allocate(100);
	const [id = ""] = held.keys();
	const places = [
		[-1, 1],
		[0, 101],
		[100, 1],
		[2 ** 53 - 1, 2 ** 53 - 1],
		[0.5, 1],
		[1, Number.NaN],
	] as const;
	for (const [offset, length] of places)
		await expect(node.spawnFn(readMemory, id, offset, length)).rejects.toMatchObject({ code: "SKEIN_MEMORY_BOUNDS" });
	await expect(node.spawnFn(writeMemory, id, 99, new Uint8Array(2))).rejects.toMatchObject({
		code: "SKEIN_MEMORY_BOUNDS",
	});
	for (const other of ["", "1", `${id}0`, "__proto__"])
		await expect(node.spawnFn(readMemory, other, 0, 1)).rejects.toMatchObject({ code: "SKEIN_MEMORY_GONE" });
	expect(memory.byteLength).toBe(100);
});
