// Tests kept results that do not fit into the memory of their node. It has one thread, and memory for three of them.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { createRuntime, type Runtime, type SkeinConfig } from "skein";
import { afterAll, expect, it } from "vitest";
import { installedSkein } from "../../support/install-outside.js";
import { runCommand } from "../../support/run-command.js";
import { fixture, REGISTER } from "../../support/start-node.js";
import { countProduced, doubleAll, fillLarge, lastOf } from "../fixtures/chain.js";

const folder = mkdtempSync(join(tmpdir(), "skein-room-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const start = (objects: SkeinConfig["objects"], more: SkeinConfig = {}): Promise<Runtime> =>
	createRuntime({ pool: { threads: 1 }, objects: { memory: "7Mi", folder, ...objects }, ...more });

const upTo = (length: number): number[] => Array.from({ length }, (_, i) => i);

setFlagsFromString("--expose-gc");
const collect = runInNewContext("gc") as () => void;

/** How many results this process has mapped, and can still reach. */
function countMapped(): number {
	collect();
	return readFileSync("/proc/self/maps", "utf8").split("/memfd:skein").length - 1;
}

it("they go to disk, give their memory back, and come back for the calls that need them", async () => {
	const transport = `unix://${join(folder, "node")}`;
	await using runtime = await start({}, { transport });
	const handles = upTo(10).map((value) => runtime.spawnFn(fillLarge, value));
	const first = handles.map((handle) => handle.keep());
	await expect.poll(() => handles.every((handle) => handle.isFinished()), { timeout: 20_000 }).toBe(true);
	await expect.poll(countMapped, { timeout: 20_000 }).toBe(0);
	const second = first.map((numbers) => runtime.spawnFn(doubleAll, numbers).keep());
	const results = await Promise.all([...first, ...second].map((numbers) => runtime.spawnFn(lastOf, numbers)));
	expect(results).toEqual([...upTo(10), ...upTo(10).map((value) => 2 * value)]);
	const { stdout } = await installedSkein(["objects", "--seed", transport]);
	const places = stdout.match(/MiB +(memory|disk) /g)!;
	expect(places).toHaveLength(20);
	expect(places.filter((place) => place.includes("memory")).length).toBeLessThanOrEqual(3);
	await Promise.all([...first, ...second].map((numbers) => numbers.free()));
});

it("if the disk is full too, producers wait until their results were used and freed", async () => {
	await using runtime = await start({ disk: "5Mi" });
	// The second time, the node knows that the function is fast.
	for (const before of [0, 30]) {
		const queue = upTo(30).map((value) => runtime.spawnFn(fillLarge, value).keep());
		for (const [at, numbers] of queue.entries()) {
			expect(await runtime.spawnFn(lastOf, numbers)).toBe(at);
			// Three are in memory, two on disk, and one waits for space.
			expect((await runtime.spawnFn(countProduced)) - before - at).toBeLessThanOrEqual(6);
			await numbers.free();
		}
	}
});

it("if nothing is freed in time, those without capacity are refused, and one that waits can be aborted", async () => {
	await using runtime = await start({ disk: 0, wait: "200ms" });
	const queue = upTo(8).map((value) => runtime.spawnFn(fillLarge, value).keep());
	const outcomes = await Promise.all(
		queue.map((numbers) => runtime.spawnFn(lastOf, numbers).catch(({ code }: { code: string }) => code)),
	);
	expect(outcomes).toEqual([0, 1, 2, ...upTo(5).map(() => "SKEIN_OBJECT_FULL")]);
	await Promise.all(queue.map((numbers) => numbers.free()));

	await using patient = await start({ disk: 0, wait: "1h" });
	const handles = upTo(5).map((value) => patient.spawnFn(fillLarge, value));
	const kept = handles.map((handle) => handle.keep());
	await expect.poll(() => patient.spawnFn(countProduced), { timeout: 20_000 }).toBe(4);
	await kept[3]!.free();
	expect(handles[3]!.status).toBe("cancelled");
	await kept[0]!.free();
	expect(await patient.spawnFn(lastOf, kept[4]!)).toBe(4);
});

it("results that an idle program has dropped give their memory to one that waits (U1)", async () => {
	// V8 would otherwise collect by itself some seconds after the start, and hide that Skein does not.
	const flags = ["--no-memory-reducer", "--expose-gc", "--import", REGISTER];
	const { stdout, stderr, code } = await runCommand(process.execPath, [...flags, fixture("drops-kept-results.ts")]);
	expect([stderr, stdout, code]).toEqual(["", "[ 1, 2, 3 ]\n4\n", 0]);
});
