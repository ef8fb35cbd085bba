// Tests in a real worker thread that a wait for the lock of an evicted workflow is reported. The test skips the time.
import { createRuntime, spawnActor, spawnFn } from "skein";
import { durable } from "skein/durable";
import { advance, pause, resume } from "skein/sync";
import { expect, it, onTestFinished } from "vitest";
import { holds, Idle, inStep, inspect, inTask, nextStep, polls, works } from "../fixtures/evicted-lock.js";

it("a step, a task and a polling run that wait for an evicted lock are reported, and healthy work is not", async () => {
	const runtime = await createRuntime({ pool: { threads: 1 }, durable: { store: "memory:", lease: "1h" } });
	onTestFinished(() => runtime.shutdown({ grace: 0 }));
	await runtime.run(async () => {
		await (await spawnActor(Idle)).ping();
		const holder = await durable().spawnFn(holds);
		await expect.poll(() => holder.status()).toBe("sleeping");
		for (const fn of [inStep, polls, works]) await durable().spawnFn(fn);
		void spawnFn(inTask).outcome();
		for (const steps of [1, 2, 3]) {
			await expect.poll(async () => spawnFn(inspect)).toMatchObject({ waiting: 3, steps });
			pause();
			await advance("3m").finally(resume);
			await spawnFn(nextStep);
		}
		const { warnings } = await spawnFn(inspect);
		const reported = warnings.map((text) => /(\w+) has not .* lock .*holds/.exec(text)?.[1] ?? text);
		expect(reported.sort()).toEqual(["inStep", "inTask", "polls"]);
	});
});
