// Tests the dashboard in a real browser: what people see of a cluster, and what they can do there.
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startNatsServer } from "@skein/testkit";
import { createRuntime, supervise } from "skein";
import { channel, vector } from "skein/channels";
import { durable } from "skein/durable";
import { afterAll, expect, it, vi } from "vitest";
import { barriersOn, CHROMIUM, closeBrowser, openPage, TIMEOUT_MS, wrong } from "../../support/open-page.js";
import { runCommand } from "../../support/run-command.js";
import { CLI, fixture, startNode } from "../../support/start-node.js";
import { untilAborted } from "../fixtures/functions.js";
import { greet } from "../fixtures/greeting.js";
import { refuseWithout, sendInvoice } from "../fixtures/invoices.js";
import { Counter } from "../fixtures/rooms.js";

const NAME = `<img src=x onerror="document.title='taken'">`;
vi.setConfig({ testTimeout: 3 * TIMEOUT_MS });
const folder = mkdtempSync(join(tmpdir(), "skein-dashboard-"));
afterAll(async () => {
	await closeBrowser();
	rmSync(folder, { recursive: true, force: true });
});

it("shows nodes and tasks as they are, calls a function through its form, and says when nobody responds", async (context) => {
	if (!existsSync(CHROMIUM)) context.skip("missing chromium: apt-get install chromium");
	const queue = await startNatsServer();
	if (queue.missing !== undefined) context.skip(queue.missing);
	// The node inherits the environment of this process.
	process.env.SKEIN_LOGS = "text";
	process.env.SKEIN_DURABLE_SERVER = queue.uri;
	const entries = ["greeting.ts", "rooms.ts", "invoices.ts"].flatMap((name) => ["--entry", fixture(name)]);
	const node = await startNode(NAME, `unix://${join(folder, "node")}`, ...entries);
	delete process.env.SKEIN_DURABLE_SERVER;
	const idle = ["--taint", "idle:NoSchedule", "--seed", node.address];
	const other = await startNode("b", `unix://${join(folder, "b")}`, ...idle);
	const program = await createRuntime({
		control: "127.0.0.1:0",
		node: { name: "program" },
		pool: { threads: 0 },
		discovery: { static: [node.address, other.address] },
		durable: { server: queue.uri },
	});
	const page = await openPage();
	await program.spawnFn(greet, "ann");
	const waits = program.place().inZone("mars").waitForNodes().spawnFn(greet, "bob");

	await page.goto(program.dashboard);
	await page.keyboard.press("2");
	await page.getByRole("button", { name: "Light or dark" }).click();
	expect(await page.evaluate("document.documentElement.dataset.theme")).toBe("dark");
	const rows = page.getByRole("option");
	await rows.filter({ hasText: "ok" }).waitFor();
	expect(await rows.filter({ hasText: "ok" }).textContent()).toContain(NAME);
	await rows.filter({ hasText: "ok" }).click();
	await page.getByLabel("Selected task").getByText("greets ann").waitFor();
	await page.keyboard.press("Escape");
	await page.keyboard.press("j");
	await page.getByLabel("Selected task").getByText("zone=mars").first().waitFor();
	expect(await page.getByLabel("Selected task").textContent()).toMatch(/Why it is waiting0\/3 nodes fit/);
	waits.abort();
	await rows.filter({ hasText: "cancelled" }).waitFor();

	const calls = [1, 2].map(() => program.spawnFn(untilAborted));
	await page.getByRole("link", { name: "Overview" }).click();
	await page.getByRole("link", { name: "skein-e2e/untilAborted" }).click();
	page.once("dialog", (dialog) => void dialog.accept());
	await page.getByRole("button", { name: "Stop all of these" }).click();
	const outcomes = await Promise.all(calls.map((call) => call.outcome()));
	expect(outcomes.map(({ status }) => status)).toEqual(["cancelled", "cancelled"]);
	await page.getByText("2 stopped.").waitFor();

	await page.keyboard.press("4");
	await page.getByRole("button", { name: "greet" }).click();
	await page.getByLabel("name", { exact: true }).fill("eve");
	await page.getByLabel("loud").selectOption("true");
	await page.getByRole("button", { name: "Call", exact: true }).click();
	await page.getByText('"text": "HELLO EVE"').waitFor();
	const body = 'data: 1\n\nevent: error\ndata: {"detail":"the stream broke"}\n\n';
	await page.route("**/greet", (route) => route.fulfill({ contentType: "text/event-stream", body }), { times: 1 });
	await page.getByRole("button", { name: "Call", exact: true }).click();
	await page.getByText("the stream broke").waitFor();
	expect.soft(await page.locator("#called").textContent()).toMatch(/^threw after /);
	await page.getByRole("button", { name: "purge" }).click();
	const sent = async (): Promise<string | null> => {
		const call = page.getByRole("button", { name: "Call", exact: true });
		return (await Promise.all([page.waitForRequest("**/purge"), call.click()]))[0].postData();
	};
	await page.getByLabel("account").fill("07");
	expect.soft(await sent()).toBe("[7]");
	await page.getByLabel("account").fill("9007199254740993");
	await page.getByLabel("orders").fill("[9007199254740993]");
	expect.soft(await sent()).toBe("[9007199254740993,null,[9007199254740993]]");

	await page.getByRole("link", { name: "Placement" }).click();
	const fitting = page.locator("#fitting");
	await page.getByLabel("Labels").fill("zone=moon");
	await fitting.filter({ hasText: /0\/3 nodes fit/ }).waitFor();
	await page.getByRole("button", { name: NAME }).click();
	await page.getByLabel("New label").fill("zone=moon");
	await page.getByLabel("New label").press("Enter");
	await fitting.filter({ hasText: /1\/3 nodes fit/ }).waitFor();
	await page.getByLabel("New taint").fill("gpu");
	await page.getByLabel("New taint").press("Enter");
	await page.getByText(/"gpu" is not a taint/).waitFor();
	await page.getByRole("button", { name: "Cordon", exact: true }).click();
	await page.getByRole("row").filter({ hasText: "zone=moonskein/unschedulable:NoSchedule" }).waitFor();
	await page.getByRole("button", { name: "Uncordon" }).click();
	await page.getByRole("button", { name: "Remove zone=moon" }).click();
	await fitting.filter({ hasText: /0\/3 nodes fit/ }).waitFor();

	await program.place().spawnActor(Counter, 5).add(1);
	const numbers = channel(`memory://${NAME}`, { of: vector("f64", 2), slots: 4, consumers: "all" });
	for (let sent = 0; sent < 3; sent += 1) await numbers.send([sent, sent]);
	await page.getByRole("link", { name: "Actors" }).click();
	await page.getByRole("row").filter({ hasText: "Counter" }).filter({ hasText: NAME }).first().waitFor();
	program.run(() => supervise({ strategy: "oneForAll", children: { one: [Counter, 1], two: [Counter, 2] } }));
	await page.getByRole("row").filter({ hasText: "supervisor, oneForAll2 of 2 running" }).waitFor();
	await page.getByRole("link", { name: "Channels" }).click();
	await page
		.getByRole("row")
		.filter({ hasText: `memory://${NAME}f64 23/4` })
		.waitFor();
	await numbers.receive();
	await page
		.getByRole("row")
		.filter({ hasText: `reader2 behind0process ${process.pid}` })
		.waitFor();

	await program.run(() => durable({ key: NAME, delay: "1h" }).spawnFn(sendInvoice, folder, 1));
	await page.getByRole("link", { name: "Workflows" }).click();
	await page
		.getByRole("row")
		.filter({ hasText: `${NAME}sendInvoicesleeping` })
		.waitFor();
	const questions: string[] = [];
	for (const reply of ["dismiss", "accept"] as const) {
		page.once("dialog", (dialog) => {
			questions.push(dialog.message());
			void dialog[reply]();
		});
		await page.getByRole("button", { name: "Cancel" }).click();
		expect(questions.pop()).toContain(NAME);
	}
	await page.getByText("No durable runs are in progress or have failed").waitFor();
	const stock = join(folder, "stock");
	for (const log of ["one", "two"])
		await program.run(() => durable({ retries: 0 }).spawnFn(refuseWithout, join(folder, log), stock));
	await page.getByText(/^2 runs of skein-e2e\/refuseWithout failed: /).waitFor();
	writeFileSync(stock, "");
	await page.route("**/run?*", (route) => route.fulfill({ status: 503, body: "the store is down" }), { times: 1 });
	await page.getByRole("button", { name: "Retry these runs" }).click();
	await page.getByRole("alert").filter({ hasText: "the store is down" }).waitFor();
	await page.getByRole("button", { name: "Retry these runs" }).click();
	await page.getByText("No durable runs are in progress or have failed").waitFor();

	writeFileSync(join(folder, "text"), "to be or not to be");
	await page.getByRole("link", { name: "Mesh" }).click();
	await page.getByLabel("File or directory").fill(join(folder, "text"));
	await page.getByRole("button", { name: "Start the job" }).click();
	await page.getByText("4 distinct words").waitFor();
	await page
		.getByRole("row")
		.filter({ hasText: /^program0000<img .* \d+$/ })
		.waitFor();

	await page.getByRole("link", { name: "Cluster" }).click();
	const square = page.getByRole("article").filter({ hasText: "onerror" });
	await square.hover();
	await page.getByText(`${NAME} has links to b, program.`).waitFor();
	await page.locator("#lines path").first().waitFor({ state: "attached" });
	await node.kill();
	await square.filter({ hasText: "lost" }).waitFor();
	// A mouse cannot scroll the tabs, so none may be cut off on a laptop.
	await page.setViewportSize({ width: 1024, height: 800 });
	const tabs = page.getByRole("navigation", { name: "Pages" });
	expect(await tabs.evaluate((nav) => nav.scrollWidth - nav.clientWidth)).toBe(0);
	await page.setViewportSize({ width: 390, height: 800 });
	expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(390);
	expect(await page.title()).toBe("program · Skein");
	await page.keyboard.press("Escape");
	for (const link of await page.getByRole("navigation").getByRole("link").all()) {
		await link.press("Enter");
		expect(await barriersOn(page)).toEqual([]);
	}

	const metrics = await (await fetch(new URL("/metrics", program.dashboard))).text();
	expect(metrics).toMatch(/^skein_link_sent_bytes_total [1-9]\d+$/m);
	expect(metrics).toMatch(/^skein_link_received_bytes_total [1-9]\d+$/m);

	await program.shutdown();
	await Promise.all([other.stop(), queue.stop()]);
	await page.getByText(/^The node has not responded since /).waitFor();
	expect(wrong).toEqual([]);
});

it("is opened by `skein run --dashboard`, which prints its address", async () => {
	const args = [CLI, "run", fixture("own-entry.ts"), "--dashboard"];
	const { stderr, code } = await runCommand(process.execPath, args, { env: { SKEIN_CONTROL: "127.0.0.1:0" } });
	expect(stderr).toMatch(/^skein: the dashboard is at http:\/\/127\.0\.0\.1:\d+\/\?token=[\w-]+\n$/);
	expect(code).toBe(0);
});
