// Tests that calls which wait for a thread of this node go to a node that joins later.
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRuntime } from "skein";
import { afterAll, expect, it } from "vitest";
import { add, blockUntil, countUp, echo, size, whereAmI } from "../fixtures/functions.js";

const folder = mkdtempSync(join(tmpdir(), "skein-test-"));
afterAll(() => rmSync(folder, { recursive: true }));

it("a node that joins runs the calls that wait behind a long one here, except those that must stay", async () => {
	const [begun, end] = [join(folder, "begun"), join(folder, "end")];
	const pool = { threads: 1 };
	await using here = await createRuntime({ transport: `unix://${folder}/here.sock`, node: { name: "here" }, pool });
	// The pool now knows that these calls are short, and gives many of them to the thread in advance.
	for (let i = 0; i < 20; i += 1) await here.spawnFn(add, i, 1);
	const long = here.spawnFn(blockUntil, begun, end);
	await expect.poll(() => existsSync(begun), { timeout: 60_000 }).toBe(true);
	const sums = Array.from({ length: 3_000 }, (_, i) => here.spawnFn(add, i, 1));
	const text = "x".repeat(100_000);
	const large = [here.spawnFn(echo, text), here.spawnFn(size, new Float64Array(100_000))];
	const staying = [here.spawnBlocking(whereAmI), here.spawnFn(countUp, new SharedArrayBuffer(4))];

	await using _there = await createRuntime({ node: { name: "there" }, discovery: { static: [here.address] }, pool });
	expect(await Promise.all(sums)).toEqual(sums.map((_, i) => i + 1));
	expect(await Promise.all(large)).toEqual([text, 100_000]);
	expect(new Set([...sums, ...large].map(({ node }) => node))).toEqual(new Set(["there"]));
	expect([long, ...staying].map(({ status, node }) => `${status} ${node}`)).toEqual(Array(3).fill("running here"));

	writeFileSync(end, "");
	expect(await Promise.all(staying)).toMatchObject([{ node: "here" }, 0]);
	await long;
});
