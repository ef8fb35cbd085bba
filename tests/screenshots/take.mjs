// @ts-check
/**
 * `npm run screenshots` makes the pictures of the dashboard in docs/pictures. They show a real cluster. It needs
 * Debian's chromium and pngquant, and about a minute. `-- 10` takes the pictures after ten seconds.
 */
import { execFileSync, fork } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { chromium } from "playwright-core";

const root = fileURLToPath(new URL("../..", import.meta.url));
const cli = join(root, "node_modules/skein/bin/skein.js");
const program = join(root, "tests/screenshots/atlas.ts");
const pictures = join(root, "docs/pictures");
const folder = mkdtempSync(join(tmpdir(), "skein-screenshots-"));

/** The names of nodes with their flags. */
const NODES = [
	["a", "--label", "zone=eu-1"],
	["b", "--label", "zone=eu-1"],
	["ml-1", "--label", "zone=eu-2", "--gpu", "1", "--gpu-model", "H200"],
	["c", "--label", "zone=us-1"],
];

/** The pages with their colours, and what happens there before the picture. */
const VIEWS = [
	{ name: "tasks", theme: "light", prepare: chooseTask },
	{ name: "cluster", theme: "light", prepare: pointAtNode },
	{ name: "functions", theme: "light", prepare: callFunction },
	{ name: "placement", theme: "light", prepare: askForGpu },
	{ name: "figures", theme: "dark" },
];
/** The seconds before the first picture, so that the charts have something to show. */
const COUNTED = Number(process.argv[2] ?? 60);

/** @type {import("node:child_process").ChildProcess[]} */
const children = [];
/** @param {string[]} args @param {Record<string, string>} [env] */
function start(args, env) {
	const stdio = /** @type {const} */ (["ignore", "ignore", "pipe", "ipc"]);
	const child = fork(cli, args, { cwd: folder, env: { ...process.env, ...env }, stdio: [...stdio] });
	children.push(child);
	return child;
}

try {
	const seeds = [];
	for (const [name = "", ...flags] of NODES) {
		const known = seeds.flatMap((seed) => ["--seed", seed]);
		const listen = ["--transport", `unix://${join(folder, name)}`, "--threads", "4", "--entry", program];
		const node = start(["node", "--name", name, ...listen, ...flags, ...known], { SKEIN_LOGS: "json" });
		const [message] = await once(node, "message");
		seeds.push(message.ready);
	}
	const app = start(["run", program], {
		SKEIN_CONTROL: "127.0.0.1:0",
		SKEIN_DISCOVERY_STATIC: seeds.join(","),
		SKEIN_NODE_NAME: "atlas",
		SKEIN_NODE_TAINTS: "skein/program=true:NoSchedule",
	});
	await takePictures(await addressIn(app));
} finally {
	for (const child of children.reverse()) {
		if (child.exitCode !== null) continue;
		child.kill();
		await once(child, "exit");
	}
	rmSync(folder, { recursive: true, force: true });
}

/** @param {import("node:child_process").ChildProcess} app */
async function addressIn(app) {
	let output = "";
	for await (const piece of /** @type {import("node:stream").Readable} */ (app.stderr).iterator({
		destroyOnReturn: false,
	})) {
		output += piece;
		const [address] = /http:\S+token=\S+(?=\s)/.exec(output) ?? [];
		if (address !== undefined) return address;
	}
	throw new Error(`the program has no dashboard:\n${output}`);
}

/** @param {string} address */
async function takePictures(address) {
	const args = ["--no-sandbox", "--disable-gpu", "--disable-background-networking", "--disable-component-update"];
	const browser = await chromium.launch({ executablePath: "/usr/bin/chromium", args });
	const page = await browser.newPage({ viewport: { width: 1320, height: 660 } });
	page.on("pageerror", (error) => console.error(error));
	mkdirSync(pictures, { recursive: true });
	await page.goto(address);
	await page.waitForTimeout(COUNTED * 1000);
	for (const { name, theme, prepare } of VIEWS) {
		await page.emulateMedia({ colorScheme: theme === "dark" ? "dark" : "light" });
		await page.locator(`nav a[href="#${name}"]`).click();
		await prepare?.(page);
		await page.waitForTimeout(2500);
		const path = join(pictures, `${name}.png`);
		await page.screenshot({ path });
		// Users install these pictures, and a palette makes them a third as large.
		execFileSync("pngquant", ["--force", "--strip", "--output", path, path]);
		console.log(`docs/pictures/${name}.png`);
	}
	await browser.close();
}

/** @param {import("playwright-core").Page} page */
async function chooseTask(page) {
	await page.getByRole("option").filter({ hasText: "foldParts" }).filter({ hasText: "running" }).click();
}

/** @param {import("playwright-core").Page} page */
async function pointAtNode(page) {
	await page.getByRole("article").filter({ hasText: "ml-1" }).hover();
}

/** @param {import("playwright-core").Page} page */
async function askForGpu(page) {
	await page.getByLabel("GPUs").fill("1");
	await page.getByRole("button", { name: "ml-1" }).click();
}

/** @param {import("playwright-core").Page} page */
async function callFunction(page) {
	await page.getByRole("button", { name: "search" }).click({ timeout: 120_000 });
	await page.getByLabel("question").fill("where do geese go?");
	await page.getByRole("button", { name: "Call", exact: true }).click();
	await page.getByText("score").first().waitFor();
}
