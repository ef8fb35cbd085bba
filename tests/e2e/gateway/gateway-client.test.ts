// Tests the client for web pages that the gateway provides: the module itself, and its types, which a compiler checks.
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { chromium } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { CLI } from "../../support/start-node.js";
import { type UserProject, userProject } from "../../support/user-project.js";

const JOBS = `import { distributed } from "skein";
interface Tree { size: bigint; parts?: Tree[] }
/** Counts the leaves of a tree. */
export const leaves = distributed((tree: Tree, seen: Set<string>): { leaves: number; seen: Map<string, Date> } => {
	const count = ({ parts = [] }: Tree): number => (parts.length === 0 ? 1 : parts.reduce((sum, one) => sum + count(one), 0));
	return { leaves: count(tree), seen: new Map([...seen].map((one) => [one, new Date(0)])) };
});
export const grow = distributed((tree: Tree): Tree => tree);
export const count = distributed(async function* (to: number): AsyncGenerator<number> {
	for (let n = 1; n <= to; n += 1) yield n;
	if (to === 3) throw new RangeError("three is enough");
});
`;

/** This file never changes, because people keep such copies. */
const SAVED_CLIENT = fileURLToPath(new URL("../fixtures/gateway-client-2.mjs", import.meta.url));
const CHROMIUM = "/usr/bin/chromium";

let project: UserProject;
let gateway: ChildProcess;
let origin: string;

beforeAll(async () => {
	project = userProject({ "jobs.ts": JOBS });
	const flags = ["--entry", "jobs.ts", "--expose", "my-app/*", "--http", "127.0.0.1:0", "--threads", "1"];
	gateway = fork(CLI, ["gateway", ...flags], { cwd: project.folder, stdio: ["ignore", "ignore", "inherit", "ipc"] });
	const [{ ready }] = (await once(gateway, "message")) as [{ ready: string }];
	origin = ready;
	for (const name of ["client.mjs", "client.d.mts"])
		writeFileSync(join(project.folder, name), await (await fetch(`${origin}/${name}`)).text());
});
afterAll(async () => {
	gateway.kill();
	await once(gateway, "exit");
	project[Symbol.dispose]();
});

describe("the client for web pages", () => {
	it.each([
		["of this release", () => join(project.folder, "client.mjs")],
		["that was saved from 0.2.0", () => SAVED_CLIENT],
	])("%s calls functions, reads streams, and throws what went wrong", async (_, file) => {
		const { connect, SkeinError } = await import(pathToFileURL(file()).href);
		const program = connect(origin);
		const tree = { size: 1n, parts: [{ size: 2n ** 70n }, { size: 3n }] };
		expect(await program.call("my-app/leaves", tree, new Set(["a"]))).toEqual({
			leaves: 2,
			seen: [["a", "1970-01-01T00:00:00.000Z"]],
		});
		const values: number[] = [];
		for await (const value of program.stream("my-app/count", 2)) values.push(value);
		for await (const value of program.stream("my-app/count", 1_000_000)) if (values.push(value) === 4) break;
		expect(values).toEqual([1, 2, 1, 2]);
		const wrong = program.call("my-app/leaves", { size: "x" }, []);
		await expect(wrong).rejects.toMatchObject({ status: 422, pointer: "#/0/size", code: "SKEIN_CONTRACT_VIOLATION" });
		await expect(wrong).rejects.toBeInstanceOf(SkeinError);
		const failing = program.stream("my-app/count", 3);
		for (const value of [1, 2, 3]) expect((await failing.next()).value).toBe(value);
		await expect(failing.next()).rejects.toMatchObject({ name: "RangeError", message: "three is enough" });
		const left = connect(origin, { signal: AbortSignal.abort() });
		await expect(left.call("my-app/grow", tree)).rejects.toMatchObject({ name: "AbortError" });
	});

	it("works in a browser, as does the page that shows the functions", async (context) => {
		if (!existsSync(CHROMIUM)) context.skip("missing chromium: apt-get install chromium");
		const flags = ["--no-sandbox", "--disable-gpu", "--disable-background-networking", "--disable-component-update"];
		const browser = await chromium.launch({ executablePath: CHROMIUM, args: flags });
		try {
			const page = await browser.newPage();
			page.setDefaultTimeout(100_000);
			await page.goto(origin);
			await page.getByText("my-app/leaves").click();
			const form = page.locator("details[open]");
			await form.getByRole("textbox").fill('[{ "size": 1 }, ["<b>a</b>"]]');
			await form.getByRole("button", { name: "Call" }).click();
			await form.getByText('"<b>a</b>"').waitFor();
			const used = `import("/client.mjs").then(async ({ connect }) => {
				const program = connect();
				const values = [await program.call("my-app/grow", { size: 2n ** 70n })];
				for await (const value of program.stream("my-app/count", 2)) values.push(value);
				return values;
			})`;
			expect(await page.evaluate(used)).toEqual([{ size: String(2n ** 70n) }, 1, 2]);
		} finally {
			await browser.close();
		}
	});

	it("comes with types that a compiler understands", async () => {
		const uses = `import { connect } from "./client.mjs";
const program = connect("${origin}");
const { leaves, seen } = await program.call("my-app/leaves", { size: 1n, parts: [{ size: 2n }] }, new Set(["a"]));
export const all: [number, string | undefined] = [leaves, seen[0]?.[1]];
export const size: string | undefined = (await program.call("my-app/grow", { size: 1n })).parts?.[0]?.size;
for await (const value of program.stream("my-app/count", 2)) value.toFixed();
// @ts-expect-error: a number is not a tree
await program.call("my-app/grow", 1);
// @ts-expect-error: there is no such function
await program.call("my-app/shrink");
`;
		writeFileSync(join(project.folder, "uses.mts"), uses);
		const compiler = join(import.meta.dirname, "../../../node_modules/typescript7/bin/tsc");
		const flags = [
			"--noEmit",
			"--strict",
			"--module",
			"nodenext",
			"--target",
			"es2024",
			"--lib",
			"es2024,dom",
			"uses.mts",
		];
		const { stdout, code } = await runCommand(process.execPath, [compiler, ...flags], { cwd: project.folder });
		expect(stdout).toBe("");
		expect(code).toBe(0);
	});
});
