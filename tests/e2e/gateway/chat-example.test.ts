// Drives examples/chat in two pages of Chromium while its processes are replaced and killed.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, existsSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { createInterface } from "node:readline";
import type { Page } from "playwright-core";
import { afterAll, expect, inject, it } from "vitest";
import { CHROMIUM, closeBrowser, openPage, wrong } from "../../support/open-page.js";

// The copy is what users get, and has no ts-morph, which would cost seconds for each server.
const installed = `${inject("installed")}/node_modules/skein`;
const folder = mkdtempSync(`${tmpdir()}/skein-chat-`);
cpSync(`${installed}/examples/chat`, folder, { recursive: true });
symlinkSync(`${inject("installed")}/node_modules`, `${folder}/node_modules`);
const addressOf = (node: string): string => `unix://${folder}/${node}.sock`;
const running = new Set<ChildProcess>();

afterAll(async () => {
	await closeBrowser();
	await Promise.all(Array.from(running, (child) => stop(child, "SIGKILL")));
	rmSync(folder, { recursive: true, force: true });
});

/** Resolves with the first line that the command prints. */
async function start(args: string[], env: NodeJS.ProcessEnv = {}) {
	const child = spawn(process.execPath, [`${installed}/bin/skein.js`, ...args], {
		cwd: folder,
		env: { ...process.env, SKEIN_DURABLE_LEASE: "3s", ...env },
		stdio: ["ignore", "pipe", "inherit"],
		detached: true,
	});
	running.add(child);
	child.once("exit", () => running.delete(child));
	const { value } = await createInterface(child.stdout)[Symbol.asyncIterator]().next();
	expect(value, `the first line of skein ${args[0]}`).toBeDefined();
	return { child, line: value as string };
}

async function stop(child: ChildProcess, signal: NodeJS.Signals): Promise<void> {
	process.kill(-child.pid!, signal);
	await once(child, "close");
}

function startNode(name: string, seed?: string) {
	const flags = ["--name", name, "--transport", addressOf(name), ...(seed ? ["--seed", addressOf(seed)] : [])];
	return start(["node", "--entry", "room.ts", "--threads", "1", ...flags]);
}

const startServer = (port: string, ...seeds: string[]) =>
	start(["run", "chat.ts"], {
		PORT: port,
		SKEIN_POOL_THREADS: "0",
		SKEIN_DISCOVERY_STATIC: seeds.map(addressOf).join(),
	});

async function join(url: URL, name: string): Promise<Page> {
	const page = await openPage();
	await page.goto(url.href);
	await page.fill("#name", name);
	await page.press("#name", "Enter");
	await page.locator("#people b", { hasText: name }).waitFor();
	return page;
}

const linesOn = (page: Page): Promise<string[]> => page.locator("#lines li:not(.agent) p").allTextContents();

it("two pages lose no line and show none twice, through a rolling update and a kill -9", async (context) => {
	if (!existsSync(CHROMIUM)) context.skip("missing chromium: apt-get install chromium");
	const nodes = { a: await startNode("a"), b: await startNode("b", "a") };
	const server = await startServer("0", "a", "b");
	const url = new URL(/http:\S+/.exec(server.line)![0]);
	const [ann, bob] = [await join(url, "ann"), await join(url, "<i>bob</i>")] as const;
	const sent: string[] = [];
	const say = (page: Page, ...texts: string[]) => {
		sent.push(...texts);
		return page.evaluate(
			`for (const value of ${JSON.stringify(texts)}) { text.value = value; compose.requestSubmit(); }`,
		);
	};
	const five = (name: string) => Array.from({ length: 5 }, (_, at) => `${name} ${sent.length + at}`);
	const talk = () => Promise.all([say(ann, ...five("ann")), say(bob, ...five("bob"))]);
	const waitFor = (selector: string) => Promise.all([ann, bob].map((page) => page.locator(selector).waitFor()));
	const settle = () => waitFor(`#lines li:not(.agent) >> nth=${sent.length - 1}`);
	const talkDuring = async (fault: () => Promise<unknown>): Promise<void> => {
		await talk();
		await Promise.all([fault(), talk()]);
		await settle();
	};

	await say(bob, 'bob <img src="x" onerror="throw 1">');
	const [first, second] = (await ann.textContent("#node"))!.endsWith("a")
		? (["a", "b"] as const)
		: (["b", "a"] as const);
	await talkDuring(() => stop(nodes[first].child, "SIGTERM"));
	await waitFor(`#node:text("actor on ${second}")`);
	await talkDuring(() => stop(server.child, "SIGTERM").then(() => startServer(url.port, second)));

	await say(ann, "ann asks @agent");
	await waitFor('.agent p:text("I am a stand-in")');
	await talkDuring(() => stop(nodes[second].child, "SIGKILL").then(() => startNode(second)));
	await waitFor(".agent:not([aria-busy])");
	await waitFor('#people:has-text("<i>bob</i>"):has-text("ann")');

	const lines = await linesOn(ann);
	const byAuthor = (all: string[]) => ["ann", "bob"].map((name) => all.filter((line) => line.startsWith(name)));
	expect(byAuthor(lines)).toEqual(byAuthor(sent));
	expect(await linesOn(bob)).toEqual(lines);
	expect((await bob.textContent(".agent p"))!.match(/I am a stand-in|still finish/g)).toHaveLength(2);
	expect([await ann.textContent("#error"), await bob.textContent("#error"), ...wrong]).toEqual(["", ""]);

	await ann.reload();
	await settle();
	expect(await linesOn(ann)).toEqual(lines);
	await bob.close();
	await ann.locator("#people li:only-child", { hasText: "ann" }).waitFor();
}, 300_000);
