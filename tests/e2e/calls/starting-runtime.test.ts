// Tests calls that are made before the runtime of a program has read its configuration.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type JoinHandle, place, Runtime, spawnFn } from "skein";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { echo, whereAmI } from "../fixtures/functions.js";

const folder = mkdtempSync(join(tmpdir(), "skein-starting-"));
let early: Record<"echoed" | "aborted" | "placed", JoinHandle<unknown>>;

beforeAll(() => {
	const functions = { "skein-e2e/whereAmI": { nodeSelector: { zone: "nowhere" } } };
	const config = { functions, node: { name: "here", labels: { zone: "here" } }, pool: { threads: 1 } };
	writeFileSync(join(folder, "skein.config.json"), JSON.stringify(config));
	vi.stubEnv("SKEIN_CONFIG", join(folder, "skein.config.json"));
	const values = [1, 2, 3];
	early = { echoed: spawnFn(echo, values), aborted: spawnFn(echo, 1), placed: spawnFn(whereAmI) };
	values.push(4);
	early.aborted.abort();
	void early.placed.outcome();
});
afterAll(async () => {
	await Runtime.current().shutdown();
	rmSync(folder, { recursive: true });
});

it("calls made while the runtime still starts are queued, and their arguments are fixed at the call", async () => {
	expect(await early.echoed).toEqual([1, 2, 3]);
	expect((await early.aborted.outcome()).status).toBe("cancelled");
});

it("options of a function in the configuration reach calls made before it was read, and lose to place()", async () => {
	await expect(early.placed).rejects.toMatchObject({ code: "SKEIN_UNSCHEDULABLE" });
	expect((await place().inZone("here").spawnFn(whereAmI)).node).toBe("here");
});
