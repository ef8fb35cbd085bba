import { createRuntime, type Runtime } from "skein";
import { expect, it } from "vitest";
import { echo } from "../fixtures/functions.js";

/** Sends an argument whose getter returns how often it has been read. */
async function countReads(runtime: Runtime): Promise<{ sent: unknown; all: number }> {
	let all = 0;
	const sent = await runtime.spawnFn(echo, {
		get reads(): number {
			all += 1;
			return all;
		},
	});
	return { sent, all };
}

it("the arguments of a call to another node are encoded once", async () => {
	await using node = await createRuntime({ transport: "memory://encode-once", pool: { threads: 1 } });
	await using program = await createRuntime({ pool: { threads: 0 }, discovery: { static: [node.address] } });
	expect(await countReads(program)).toEqual({ sent: { reads: 1 }, all: 1 });
});

it("the arguments of a call on this node are encoded once", async () => {
	await using runtime = await createRuntime({ pool: { threads: 1 } });
	expect(await countReads(runtime)).toEqual({ sent: { reads: 1 }, all: 1 });
});
