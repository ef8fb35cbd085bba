/**
 * Tests programs whose modules vite serves: in its development server, and in Vitest. Threads get the modules from there,
 * too.
 */
import { readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { skein } from "skein/vite";
import { createServer } from "vite";
import { expect, it, onTestFinished, vi } from "vitest";
import { runCommand } from "../support/run-command.js";
import { RUN_VITEST } from "../support/start-node.js";
import { createProject } from "./bundled-program.ts";

vi.setConfig({ testTimeout: 120_000 });

const ROOT = fileURLToPath(new URL("../..", import.meta.url));
const FILES = {
	"src/hello.txt": "hello",
	"src/shout.ts": "export const shout = (text: string): string => text.toUpperCase();",
	"src/where.ts": `import { isMainThread } from "node:worker_threads";
import { distributed } from "skein";
import { shout } from "~/shout";
import hello from "./hello.txt?raw";
export const where = distributed((): string =>
	\`\${shout(hello)} \${import.meta.env.MODE} in \${isMainThread ? "the program" : "a thread"}\`);
`,
	"src/app.ts": `import { spawnFn } from "skein";
import { where } from "./where.ts";
export const answer = async (): Promise<string> => await spawnFn(where);
`,
};

/** The programs run in this process, so each needs a package name of its own for its ids. */
async function serve(name: string, hmr = true) {
	const folder = createProject({ ...FILES, "package.json": JSON.stringify({ name, type: "module" }) });
	const server = await createServer({
		root: folder,
		configFile: false,
		logLevel: "error",
		appType: "custom",
		plugins: [skein()],
		resolve: { alias: { "~": join(folder, "src") } },
		server: { middlewareMode: true, ws: false, hmr },
		optimizeDeps: { noDiscovery: true },
	});
	onTestFinished(() => server.close());
	const file = join(folder, "src/shout.ts");
	const answer = async (): Promise<string> => (await server.ssrLoadModule("/src/app.ts")).answer();
	expect(await answer()).toBe("HELLO development in a thread");
	const edit = (from: string, to: string) => writeFileSync(file, readFileSync(file, "utf8").replace(from, to));
	return { server, answer, edit };
}

it.for([true, false])("a program that vite's development server runs, even after an edit (hmr: %s)", async (hmr) => {
	const { answer, edit } = await serve(`hmr-${hmr}`, hmr);
	edit("toUpperCase()", 'concat("!")');
	await vi.waitFor(async () => expect(await answer()).toBe("hello! development in a thread"), 20_000);
});

it("threads load modules from the new server after vite has restarted", async () => {
	const { server, answer, edit } = await serve("restarted");
	edit("toUpperCase()", 'concat("!")');
	await vi.waitFor(async () => expect(await answer()).toBe("hello! development in a thread"), 20_000);
	await server.restart();
	edit("!", "?");
	await vi.waitFor(async () => expect(await answer()).toBe("hello? development in a thread"), 20_000);
});

it("a thread that cannot load an edited module does not run the old one", async () => {
	const { answer, edit } = await serve("broken");
	edit("export", 'process.chdir("."); export');
	await vi.waitFor(() => expect(answer()).rejects.toMatchObject({ code: "SKEIN_FUNCTION_LOAD" }), 20_000);
	await expect(answer()).rejects.toMatchObject({ code: "SKEIN_FUNCTION_LOAD" });
	edit('process.chdir(".");', "");
	await vi.waitFor(async () => expect(await answer()).toBe("HELLO development in a thread"), 20_000);
});

it("functions of sources and of the test itself, in threads of Vitest", async () => {
	const folder = createProject({
		...FILES,
		"vitest.config.mjs": `import { skein } from "skein/vitest";
export default { plugins: [skein({ threads: true })], resolve: { alias: { "~": import.meta.dirname + "/src" } } };`,
		"src/app.test.ts": `import { isMainThread } from "node:worker_threads";
import { distributed, spawnFn } from "skein";
import { expect, test } from "vitest";
import { answer } from "./app.ts";
const own = distributed((): string => \`\${import.meta.env.MODE} \${isMainThread}\`);
test("in threads", async () => {
	expect([await answer(), await spawnFn(own)]).toEqual(["HELLO test in a thread", "test false"]);
});`,
	});
	symlinkSync(join(ROOT, "node_modules/vitest"), join(folder, "node_modules/vitest"));
	const env = Object.fromEntries(
		Object.keys(process.env).flatMap((name) => (/^VITEST/.test(name) ? [[name, undefined]] : [])),
	);
	const options = { cwd: folder, env: { ...env, NO_COLOR: "1" } };
	const { code, stdout, stderr } = await runCommand(process.execPath, RUN_VITEST, options);
	expect(code, stdout + stderr).toBe(0);
});
