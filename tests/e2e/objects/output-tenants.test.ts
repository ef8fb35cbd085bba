// Tests who may see the old contents of an array from `currentTask().output`, and that a late write reaches nobody.
import { createRuntime } from "skein";
import { expect, it } from "vitest";
import {
	collectGarbage,
	distinctOf,
	markOutput,
	markOutputFor,
	overwriteRetained,
	retainOutput,
} from "../fixtures/chain.js";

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

it.each([
	["returned", false],
	["thrown", true],
])("a write to the array of a task that has %s changes no result", async (_, fails) => {
	await using runtime = await createRuntime({ pool: { threads: 1 } });
	const distinct = (numbers: Float64Array): number[] => [...new Set(numbers)];
	const first = runtime.spawnFn(retainOutput, 1, fails).keep();
	const before = await first.value().then(distinct, String);
	expect(before).toEqual(fails ? "RangeError: after the array was filled" : [1]);
	expect(distinct(await runtime.spawnFn(overwriteRetained, 2).keep().value())).toEqual([2]);
	expect(await runtime.spawnFn(distinctOf, first).catch(String)).toEqual(before);
});
