// Tests that a workflow gets a warning for a timer of skein/sync that cannot wake it.
import { expect, it } from "vitest";
import { userProject } from "../../support/user-project.js";

it("a timer that races a durable wait gets a warning, and one in a step or a plain job does not", async () => {
	using project = userProject({
		"main.ts": `import { distributed } from "skein";
import { durable, step, waitFor } from "skein/durable";
import { interval, sleep, timeout } from "skein/sync";
export const limits = distributed({ idempotent: true }, () => timeout(1, () => waitFor("a")).catch(() => 0));
export const races = distributed({ idempotent: true }, async () => {
	const stop = new AbortController();
	await Promise.race([sleep("1h", stop), waitFor("a"), step("work", () => sleep(1))]);
	stop.abort();
});
export const inStep = distributed({ idempotent: true }, () => Promise.race([waitFor("a"), step("tick", () => interval(1).tick())]));
export const job = distributed({ idempotent: true }, () => interval(1).tick());
for (const fn of [inStep, job, limits, races]) await (await durable().spawnFn(fn)).result();`,
	});
	const { stderr, code } = await project.skein("run", "main.ts");
	expect([code, stderr.match(/\w+(?=\(\) of skein\/sync outside)/g)?.sort()]).toEqual([0, ["sleep", "timeout"]]);
});
