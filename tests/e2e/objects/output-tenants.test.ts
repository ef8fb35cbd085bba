// Tests who may see the old contents of an array from `currentTask().output`.
import { createRuntime } from "skein";
import { expect, it } from "vitest";
import { collectGarbage, markOutput, markOutputFor } from "../fixtures/chain.js";

it("an output array that is not zeroed shows only what its own tenant has left", async () => {
	await using runtime = await createRuntime({ pool: { threads: 1 } });
	const as = (tenant: string) => runtime.place().withTenant(tenant);
	const callers = [
		() => as("a").spawnFn(markOutput, 1),
		() => runtime.spawnFn(markOutput, 2),
		() => runtime.spawnFn(markOutputFor, "b", 3),
		async () => (await as("c").spawnMap(markOutput, [4]))[0]!,
	];
	for (const [i, call] of callers.entries()) {
		const seen = new Set<number>();
		const look = async (): Promise<Set<number>> => {
			seen.add(await call());
			await runtime.spawnFn(collectGarbage);
			return seen;
		};
		await expect.poll(look, { timeout: 60_000 }).toContain(i + 1);
		expect([...seen]).toEqual([0, i + 1]);
	}
	expect(await as("c").spawnFn(markOutput, 5, true)).toBe(0);
});
