// Tests that `skein top` and the dashboard show each map of a cluster as one job.
import { existsSync } from "node:fs";
import { createRuntime } from "skein";
import { fromItems } from "skein/data";
import { afterAll, expect, it, vi } from "vitest";
import { barriersOn, CHROMIUM, closeBrowser, openPage, TIMEOUT_MS, wrong } from "../../support/open-page.js";
import { runCommand } from "../../support/run-command.js";
import { CLI, fixture, startNode } from "../../support/start-node.js";
import { nodeOf } from "../fixtures/datasets.js";
import { convert, convertFive } from "../fixtures/watched-maps.js";

vi.setConfig({ testTimeout: 3 * TIMEOUT_MS });
afterAll(closeBrowser);

it("shows the maps of another program and of a task, the stages of a dataset, and how they end", async (context) => {
	if (!existsSync(CHROMIUM)) context.skip("missing chromium: apt-get install chromium");
	await using node = await startNode(
		"a",
		"tcp://127.0.0.1:0",
		"--entry",
		fixture("watched-maps.ts"),
		"--entry",
		fixture("datasets.ts"),
	);
	const joins = { pool: { threads: 0 }, discovery: { static: [node.address] } };
	await using shop = await createRuntime({ ...joins, node: { name: "shop" } });
	await using viewer = await createRuntime({ ...joins, node: { name: "viewer" }, control: "127.0.0.1:0" });
	await shop.run(() => nodeOf(fromItems(Array(64).fill(0))).count());
	const map = shop.spawnMap(convert, [0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
	await map.outcomes().next();
	const task = shop.spawnFn(convertFive);

	const page = await openPage();
	await page.goto(viewer.dashboard);
	const rows = page.getByRole("table", { name: "Maps" }).getByRole("row");
	const row = (name: RegExp): Promise<void> => rows.and(page.getByRole("row", { name })).waitFor();
	await row(/^shop\/<i>convert shop running 40% 4 of 10 1 [\d.]+ \S+ \S+$/);
	await row(/^shop\/<i>convert a task on a running 60% 3 of 5 0 /);
	await row(/^fromItems → map: 64 rows, 0.0 MB, \S+ rows\/s shop done 100% 32 of 32 0 /);
	expect(await rows.count()).toBe(4);
	expect(await barriersOn(page)).toEqual([]);

	const top = async (...flags: string[]): Promise<string> =>
		(await runCommand(process.execPath, [CLI, "top", "--seed", node.address, ...flags])).stdout;
	const table = await top();
	expect(table).toMatch(/^MAP +BY +STATE +DONE +ITEMS +FAILED +ITEMS\/S +ELAPSED +LEFT$/m);
	expect(table).toMatch(/^shop\/<i>convert +shop +running +40% +4\/10 +1 +[\d.]+ +\S+ +\d\S+$/m);
	expect(table).toMatch(/^shop\/<i>convert +a task on a +running +60% +3\/5 +0 /m);
	expect(table).toMatch(/^fromItems → map.* shop +done +100% +32\/32 /m);

	// The task has no chance to report the end of its map.
	task.kill();
	await task.outcome();
	await row(/^shop\/<i>convert a task on a aborted 60% 3 of 5 0 .* –$/);
	await rows.getByRole("link").first().click();
	await page.getByRole("heading", { name: "shop/<i>convert" }).waitFor();
	await row(/^shop\/<i>convert shop /);
	const { maps, nodes } = JSON.parse(await top("--json"));
	expect(nodes).toMatchObject([{ name: "a", threads: 1 }]);
	expect(maps).toContainEqual(expect.objectContaining({ id: map.id, by: "shop", inTask: false, total: 10 }));
	expect(maps).toContainEqual(expect.objectContaining({ by: "a", inTask: true, state: "aborted", done: 3 }));
	expect(wrong).toEqual([]);
	map.abort();
});
