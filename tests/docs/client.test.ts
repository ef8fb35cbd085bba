// Runs the example of docs/CLIENT.md in Node.js and in a browser, and checks the client's size and types.
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { build, transform } from "esbuild";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { CHROMIUM, closeBrowser, openPage } from "../support/open-page.js";
import { CLI } from "../support/start-node.js";
import { type UserProject, userProject } from "../support/user-project.js";

vi.setConfig({ testTimeout: 240_000, hookTimeout: 240_000 });

const text = readFileSync(new URL("../../docs/CLIENT.md", import.meta.url), "utf8");
const [room = "", command = "", example = ""] = [...text.matchAll(/```\w+\n(.*?)```/gs)].map(([, code]) => code!);
const printed = [...example.matchAll(/\/\/ prints (.*)/g)].map(([, line]) => line);

let project: UserProject;
let gateway: ChildProcess;
let origin: string;

beforeAll(async () => {
	project = userProject({ "room.ts": room });
	const args = command.trim().replace("8080", "0").replaceAll('"', "").split(" ").slice(2);
	gateway = fork(CLI, [...args, "--threads", "1"], {
		cwd: project.folder,
		stdio: ["ignore", "ignore", "inherit", "ipc"],
	});
	[{ ready: origin }] = await once(gateway, "message");
});
afterAll(async () => {
	gateway.kill();
	await Promise.all([once(gateway, "exit"), closeBrowser()]);
	project[Symbol.dispose]();
});

const exampleFor = (key: string): string => example.replace("http://127.0.0.1:8080", origin).replaceAll("lobby", key);

async function bundle(contents: string): Promise<string> {
	const stdin = { contents, loader: "ts", resolveDir: project.folder } as const;
	return (await build({ stdin, bundle: true, format: "esm", platform: "browser", write: false })).outputFiles[0]!.text;
}

it("the example runs and exits in Node.js", async () => {
	const { code } = await transform(exampleFor("node"), { loader: "ts" });
	expect(await project.node("--input-type=module", "-e", code)).toMatchObject({
		code: 0,
		stdout: `${printed.join("\n")}\n`,
	});
});

it("the example runs in a browser", async (context) => {
	if (!existsSync(CHROMIUM)) context.skip("missing chromium: apt-get install chromium");
	const page = await openPage();
	await page.goto(origin);
	const log = 'const lines = [], console = { log: (...all) => lines.push(all.join(" ")) };';
	const code = await bundle(exampleFor("browser").replace(`"${origin}"`, ""));
	expect(await page.evaluate(`(async () => { ${log} ${code}; return lines; })()`)).toEqual(printed);
});

it("the client is one file of under 6 KB gzipped, and a bundle gets nothing more", async () => {
	const file = readFileSync(join(project.folder, "node_modules/skein/dist/client.js"), "utf8");
	for (const code of [file, await bundle('export * from "skein/client";')]) {
		expect(code).not.toMatch(/^import |node:/m);
		expect(gzipSync(code).length).toBeLessThan(6_000);
	}
});

it("the client has the types of the class", async () => {
	const checks = `
export const count: Promise<number> = room.say("hi");
export const lines: AsyncIterable<Line> = room.history();
await client.actor("my-app/Room", "untyped").anything(1);
// @ts-expect-error: the argument is a string
room.say(1);
// @ts-expect-error: fields are left out
client.actor<{ size: number }>("my-app/Room", "lobby").size;`;
	writeFileSync(join(project.folder, "page.ts"), example + checks);
	const compiler = join(import.meta.dirname, "../../node_modules/typescript7/bin/tsc");
	const flags = "--noEmit --strict --skipLibCheck --module nodenext --target es2022 page.ts".split(" ");
	expect(await project.node(compiler, ...flags)).toMatchObject({ code: 0, stdout: "" });
});
