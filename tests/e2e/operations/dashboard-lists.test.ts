// Tests in a real browser that the dashboard shows what lives in a cluster, and what is being done to it.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { actorOf, createRuntime, tell } from "skein";
import { durable } from "skein/durable";
import { writeFile } from "skein/files";
import { afterAll, expect, it, onTestFinished, vi } from "vitest";
import { barriersOn, CHROMIUM, closeBrowser, openPage, TIMEOUT_MS, wrong } from "../../support/open-page.js";
import { runCommand } from "../../support/run-command.js";
import { CLI, fixture, startNode } from "../../support/start-node.js";
import { Cashier, deliver, fill, readStart, Till } from "../fixtures/deliveries.js";
import { untilAborted } from "../fixtures/functions.js";

vi.setConfig({ testTimeout: 3 * TIMEOUT_MS });
const folder = mkdtempSync(join(tmpdir(), "skein-lists-"));
afterAll(async () => {
	await closeBrowser();
	rmSync(folder, { recursive: true, force: true });
});

it("shows actors, kept values, files in use and the journal of a run, and says what would be on an empty page", async (context) => {
	if (!existsSync(CHROMIUM)) context.skip("missing chromium: apt-get install chromium");
	const config = {
		pool: { threads: 1 },
		actors: { store: "memory:lists" },
		durable: { store: `file:${join(folder, "runs")}` },
		control: "127.0.0.1:0",
	};
	await using program = await createRuntime({ ...config, node: { name: "shop" }, showArguments: true });
	const page = await openPage();
	await page.goto(program.dashboard);
	const open = (name: string) => page.getByRole("link", { name, exact: true }).click();
	const hints = {
		Tasks: "spawnFn()",
		Actors: "spawnActor()",
		Channels: "channel()",
		Workflows: "durable().spawnFn()",
		Values: "share()",
		Files: "openFile()",
		Mesh: "diffuse()",
	};
	for (const [name, hint] of Object.entries(hints)) {
		await open(name);
		await page.getByRole("main").getByText(/^No /).filter({ hasText: hint }).waitFor();
	}

	await program.run(async () => {
		await actorOf(Till, "a quiet one").count();
		for (let sent = 0; sent < 3; sent += 1) tell(actorOf(Till, "a stuck one")).wait();
		await open("Actors");
		await page.getByRole("row").nth(1).filter({ hasText: "Tilla stuck one3" }).waitFor();
		const clerk = actorOf(Cashier, "ann");
		// On a busy machine, a message may be out of time before it has begun.
		const replaced = page.getByText(/^shop replaced an actor: .*Cashier "ann" is restarted: the method wait/);
		await open("Cluster");
		while ((await replaced.count()) === 0) await clerk.wait().outcome();
	});

	const kept = program.spawnFn(fill, 3 * 2 ** 20).keep();
	await open("Values");
	await page.getByRole("row", { name: /fill.* 3\.0 MiB memory shop – shop$/ }).waitFor();
	expect(await barriersOn(page)).toEqual([]);
	await kept.free();
	await page.getByText("No values are stored on any node").waitFor();

	const file = join(folder, "<i>prices.csv");
	await writeFile(`file:${file}`, "x".repeat(5_120));
	await program.spawnFn(readStart, `file:${file}`);
	await open("Files");
	await page.getByRole("row", { name: /<i>prices\.csv 2\.0 KiB – .* shop, thread \d+$/ }).waitFor();
	await page.getByRole("row", { name: /<i>prices\.csv – 5\.0 KiB .* shop$/ }).waitFor();
	expect(await barriersOn(page)).toEqual([]);

	const run = await program.run(() => durable({ key: "order 7" }).spawnFn(deliver));
	await open("Workflows");
	await open("order 7");
	const entries = page.getByRole("list", { name: "Timeline" }).getByRole("listitem");
	await entries.filter({ hasText: "Waiting for a signal" }).waitFor();
	await program.run(() => run.signal("approval", "ann"));
	const lines = [
		/^Step charge completed.*\{ card: '<b>4242' \}$/,
		/^Step mail failed.*RangeError: no such mailbox$/,
		/^Signal approval received.*'ann'$/,
		/^Waiting for a signal/,
	];
	const expected = lines.map((line) => expect.stringMatching(line));
	await vi.waitFor(async () => expect(await entries.allTextContents()).toEqual(expected), TIMEOUT_MS);
	expect(await barriersOn(page)).toEqual([]);
	await page.setViewportSize({ width: 390, height: 800 });
	await page.emulateMedia({ colorScheme: "dark" });
	expect(await barriersOn(page)).toEqual([]);
	await page.keyboard.press("Escape");
	await page.getByLabel("Selected run").waitFor({ state: "hidden" });

	await using other = await createRuntime({ ...config, pool: { threads: 0 } });
	await page.goto(other.dashboard);
	await open("Workflows");
	await open("order 7");
	await page.getByText("Set showArguments: true to see the values, too.").waitFor();
	expect(await page.content()).not.toContain("4242");

	await program.run(() => run.cancel());
	await page.getByText("This run has finished").waitFor();
	const done = ["Step charge completed", "Step mail failed", "Signal approval received"];
	expect(await entries.allTextContents()).toEqual(done.map((line) => expect.stringContaining(line)));

	const dayOfDue = (): string =>
		new Date(Date.now() + 3 * 86_400_000).toLocaleDateString("en", { month: "short", day: "numeric" });
	// Midnight may pass meanwhile.
	const earliest = dayOfDue();
	await program.run(() => durable({ key: "order 8", delay: "3d" }).spawnFn(deliver));
	await page.getByRole("row", { name: new RegExp(`^order 8 .* (?:${earliest}|${dayOfDue()}), `) }).waitFor();
	expect(wrong).toEqual([]);
});

it("follows a drain and an update", async (context) => {
	if (!existsSync(CHROMIUM)) context.skip("missing chromium: apt-get install chromium");
	const home = process.cwd();
	onTestFinished(() => process.chdir(home));
	/** A node has the version of the directory in which it starts. */
	const start = async (name: string, version: string, ...flags: string[]) => {
		mkdirSync(join(folder, version), { recursive: true });
		writeFileSync(join(folder, version, "package.json"), JSON.stringify({ name: "shop", version }));
		process.chdir(join(folder, version));
		const node = await startNode(name, `unix://${join(folder, name)}`, "--entry", fixture("deliveries.ts"), ...flags);
		process.chdir(home);
		onTestFinished(() => node.kill());
		return node;
	};
	const a = await start("a", "1.0.0");
	const b = await start("b", "1.1.0", "--seed", a.address);
	const discovery = { static: [a.address, b.address] };
	await using program = await createRuntime({ pool: { threads: 0 }, discovery, control: "127.0.0.1:0" });
	const page = await openPage();
	await page.goto(program.dashboard);
	const changes = page.getByRole("list", { name: "Drains and updates" });
	await changes
		.getByText(
			/^shop is at version 1\.1\.0 on 1 of 2 nodes; the latest, b, started .* ago\. 1\.0\.0 still runs on a\.$/,
		)
		.waitFor();

	const call = program.place().onNode("a").spawnFn(untilAborted);
	await vi.waitFor(() => expect(program.nodes().find(({ name }) => name === "a")?.running).toBe(1), TIMEOUT_MS);
	const drained = runCommand(process.execPath, [CLI, "drain", "a", "--seed", b.address]);
	await changes
		.getByText("Node a accepts no new calls. 1 call is still running on it (skein-e2e/untilAborted).")
		.waitFor();
	expect(await barriersOn(page)).toEqual([]);
	const { stdout } = await runCommand(process.execPath, [CLI, "top", "--seed", b.address]);
	expect(stdout).toContain("> Node a accepts no new calls. 1 call is still running on it");
	call.abort();
	await Promise.all([call.outcome(), drained]);
	await changes.getByText("Node a accepts no new calls. Nothing is running on it any more.").waitFor();
	await a.stop();
	await changes.getByText(/^Node a shut down cleanly .* ago and has not rejoined\.$/).waitFor();
	expect(await changes.getByRole("listitem").count()).toBe(1);
	expect(wrong).toEqual([]);
});

/** With this module, nothing can import the compiler. */
const NO_COMPILER = `import { register } from "node:module";
export const resolve = (name, context, next) => next(name === "ts-morph" ? "not-installed" : name, context);
if (!import.meta.url.endsWith("?hooks")) register(import.meta.url + "?hooks");`;

it("makes a form from the types that a function imports, on a node without a compiler", async (context) => {
	if (!existsSync(CHROMIUM)) context.skip("missing chromium: apt-get install chromium");
	const hooks = join(folder, "no-compiler.mjs");
	writeFileSync(hooks, NO_COMPILER);
	const env = { ...process.env, SKEIN_CONTROL: "127.0.0.1:0", NODE_OPTIONS: `--import ${pathToFileURL(hooks)}` };
	const entries = ["deliveries.ts", "functions.ts"].flatMap((name) => ["--entry", fixture(name)]);
	const args = [CLI, "node", "--transport", `unix://${join(folder, "plain")}`, "--threads", "1", ...entries];
	const node = spawn(process.execPath, args, { env, stdio: ["ignore", "pipe", "pipe"] });
	onTestFinished(() => void node.kill("SIGKILL"));
	let output = "";
	node.stderr.on("data", (text) => (output += text));
	// The node prints its address when it is ready.
	await once(node.stdout, "data");
	const address = await vi.waitFor(() => /the dashboard is at (\S+)\n/.exec(output)![1]!, TIMEOUT_MS);
	const page = await openPage();
	await page.goto(address);
	await page.getByRole("link", { name: "Functions" }).click();
	await page.getByRole("button", { name: "describeOrder" }).click();
	await page.getByLabel("item").fill("tea");
	await page.getByLabel("size").selectOption("large");
	await page.getByLabel("count").fill("2");
	await page.getByRole("button", { name: "Call", exact: true }).click();
	await page.getByText('"2 large tea"').waitFor();
	expect(wrong).toEqual([]);
});
