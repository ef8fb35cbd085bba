// Tests in a real browser that the dashboard leads from what is wrong to its cause, by clicks alone.
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePort } from "@skein/testkit";
import { createRuntime } from "skein";
import { afterAll, expect, it, onTestFinished, vi } from "vitest";
import { barriersOn, CHROMIUM, closeBrowser, openPage, TIMEOUT_MS, wrong } from "../../support/open-page.js";
import { fixture, startNode } from "../../support/start-node.js";
import { untilAborted } from "../fixtures/functions.js";
import { resize, sell } from "../fixtures/shop.js";

vi.setConfig({ testTimeout: 3 * TIMEOUT_MS });
const folder = mkdtempSync(join(tmpdir(), "skein-story-"));
afterAll(async () => {
	await closeBrowser();
	rmSync(folder, { recursive: true, force: true });
});

it("leads from an overload, a lost node and a mistake to a single call", async (context) => {
	if (!existsSync(CHROMIUM)) context.skip("missing chromium: apt-get install chromium");
	process.env.SKEIN_LOGS = "text";
	const shop = ["--entry", fixture("shop.ts")];
	const a = await startNode("a", `unix://${join(folder, "a")}`, ...shop, "--gpu", "2");
	const b = await startNode("b", `unix://${join(folder, "b")}`, ...shop, "--seed", a.address);
	const config = { pool: { threads: 0 }, discovery: { static: [a.address, b.address] } };
	// The calls are made by another program than the one whose dashboard is open.
	const program = await createRuntime({ ...config, node: { name: "program" }, showArguments: true });
	const port = await freePort();
	const day = `.skein/figures-${port}.jsonl`;
	mkdirSync(".skein", { recursive: true });
	const counted = {
		at: Date.now() - 3_600_000,
		node: [0, 0, 90],
		functions: { "skein-e2e/resize": [600, 0, 6_000, 0, 7] },
	};
	writeFileSync(day, `{"format":"skein-figures","version":1}\n${JSON.stringify(counted)}\n`);
	onTestFinished(() => rmSync(day));
	const watcher = await createRuntime({ ...config, node: { name: "watcher" }, control: `127.0.0.1:${port}` });
	const page = await openPage();
	await page.goto(watcher.dashboard);
	await page.getByText(/^No problems\. 2 nodes with threads responded/).waitFor();

	const pictures = ["one.png", "two.png", "<b>three.png"].map((name) => program.spawnFn(resize, name));
	const order = { id: 7 };
	await program.place().onNode("a").spawnFn(sell, order, "b").outcome();
	const lost = program.place().onNode("b").spawnFn(untilAborted);
	await expect.poll(() => program.tasks({ node: "b" }).running).toBeGreaterThan(0);
	await b.kill();
	expect((await lost.outcome()).status).toBe("lost");
	const panel = page.getByLabel("Selected call");
	const overview = page.getByRole("link", { name: "Overview" }).last();

	await page.getByRole("link", { name: /resize has waited .* for a node: all 2 GPUs on a are in use/ }).click();
	await page.getByRole("heading", { name: "skein-e2e/resize" }).waitFor();
	// The program that was here an hour ago has left this.
	await page.getByRole("heading", { name: "Last 24 hours" }).waitFor();
	await page.getByRole("img", { name: "In flight: running 7, waiting 0" }).waitFor();
	await page.getByRole("link", { name: /^waiting/ }).click();
	await panel.getByText("Why it is waiting").waitFor();
	await panel.getByText("'<b>three.png'").waitFor();
	await overview.click();

	// Both functions have failed: the one with the mistake, and the one that called it. This repository has a version.
	const { version } = JSON.parse(readFileSync("package.json", "utf8"));
	const failures = page.getByRole("table", { name: "Failures" });
	await failures
		.getByRole("row", { name: new RegExp(`^TypeError: .* sell shop\\.ts:17 1 .* ago .* ago a ${version}$`) })
		.waitFor();
	expect(await barriersOn(page)).toEqual([]);
	await page.getByRole("link", { name: /sell is failing: the only call/ }).click();
	await page.getByRole("link", { name: /^TypeError: Cannot read properties of undefined/ }).click();
	// The mistake, the task on the other node that had made the call, and the program.
	const stack = await panel.getByText(/charge, spawned/).textContent();
	expect(stack).toMatch(/shop\.ts:\d+.*charge, spawned.*shop\.ts:\d+.*sell on node a, spawned.*-story\.test\.ts:\d+/s);
	expect(stack).not.toContain("node_modules/skein");
	await panel.getByText("{ id: 7 },").waitFor();
	expect(await barriersOn(page)).toEqual([]);
	await overview.click();

	await page.goto(`${watcher.dashboard.split("?")[0]}#overview?node=watcher`);
	await page.getByRole("img", { name: "Memory: memory 90" }).waitFor();
	await overview.click();

	await page.getByRole("link", { name: /^Node b was lost/ }).click();
	await page.getByRole("link", { name: /^lost ?untilAborted/ }).click();
	await panel.getByText(/^lost on b/).waitFor();

	for (const picture of pictures) picture.abort();
	await Promise.all(pictures.map((picture) => picture.outcome()));
	await Promise.all([program.shutdown(), watcher.shutdown()]);
	await a.stop();
	expect(wrong).toEqual([]);
});
