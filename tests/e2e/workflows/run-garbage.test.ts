// A budget for what a short run leaves in the old generation of its thread.
import { expect, it } from "vitest";
import { userProject } from "../../support/user-project.js";

/** In bytes. A run that is promoted as a whole takes over 15,000. */
const BUDGET = 8_000;

const APP = `import { getHeapStatistics } from "node:v8";
import { distributed, spawnFn } from "skein";
import { durable, step } from "skein/durable";

export const order = distributed({ idempotent: true }, async (n) => (await step("a", () => n)) + (await step("b", () => 1)));
/** The bytes that only a major collection frees. */
export const oldGarbage = distributed(() => {
	for (let count = 0; count < 2; count += 1) gc({ type: "minor" });
	const before = getHeapStatistics().used_heap_size;
	gc();
	return before - getHeapStatistics().used_heap_size;
});

async function garbagePerRun(runs) {
	for (let n = 0; n < runs; n += 1) await (await durable().spawnFn(order, n)).result();
	return (await spawnFn(oldGarbage)) / runs;
}
await garbagePerRun(100);
console.log(await garbagePerRun(200));
`;

it("a run that has ended is freed by minor collections", async () => {
	using project = userProject({ "app.js": APP });
	const { stdout, stderr } = await project.node("--expose-gc", "app.js");
	expect(Number.parseFloat(stdout), stderr).toBeLessThan(BUDGET);
});
