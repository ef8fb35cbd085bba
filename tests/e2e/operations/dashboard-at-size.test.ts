// Tests the dashboard with more nodes and tasks than a test can start, so the control address shows made-up ones.
import { existsSync } from "node:fs";
import { createRuntime, type NodeView } from "skein";
import { afterAll, expect, it, vi } from "vitest";
import { CHROMIUM, closeBrowser, openPage, TIMEOUT_MS, wrong } from "../../support/open-page.js";
import { add } from "../fixtures/functions.js";
import { greet } from "../fixtures/greeting.js";

vi.setConfig({ testTimeout: 3 * TIMEOUT_MS });
afterAll(closeBrowser);

it("stays readable with 500 nodes and 100,000 tasks", async (context) => {
	if (!existsSync(CHROMIUM)) context.skip("missing chromium: apt-get install chromium");
	const program = await createRuntime({ control: "127.0.0.1:0", node: { name: "program" }, pool: { threads: 0 } });
	const waiting = program.place().inZone("mars").waitForNodes();
	const handles = Array.from({ length: 99_999 }, (_, i) => waiting.spawnFn(add, i, i));
	handles.push(waiting.spawnFn(greet, "ann") as never);
	for (const handle of handles) handle.outcome();
	const [self] = program.nodes();
	const { capacity, free, taints } = self!;
	const others = Array.from({ length: 499 }, (_, i): NodeView => {
		const load = { threads: 8, running: i % 9, draining: i % 100 === 7, busy: i % 100 === 8 };
		return { name: `n-${i}`, labels: { zone: `z-${i % 5}` }, taints, capacity, free, ...load };
	});
	vi.spyOn(program, "nodes").mockReturnValue([self!, ...others]);
	const page = await openPage();
	await page.goto(program.dashboard);
	await page.getByRole("link", { name: "Tasks" }).click();
	await page.getByRole("button", { name: "waiting 100,000" }).waitFor();
	await page.getByLabel("Filter tasks").fill("greet");
	const rows = page.getByRole("option");
	await rows.filter({ hasText: "greet" }).waitFor();
	expect(await rows.count()).toBe(1);
	await page.getByRole("link", { name: "Cluster" }).click();
	// These come late and make the header higher, which would move another node under the pointer.
	for (const late of ["#rate", "#health"]) await page.locator(`${late}:not(:empty)`).waitFor();
	await page.getByRole("button", { name: "n-498, ready" }).hover();
	await page.getByRole("article").filter({ hasText: "n-498" }).waitFor();
	expect(await page.locator("#zones button").count()).toBe(500);
	expect(wrong).toEqual([]);
	await program.shutdown();
});
