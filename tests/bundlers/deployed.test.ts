// Tests what frameworks do to a bundle, and copies that run without their project. tests/release has the real frameworks.
import { cpSync, lstatSync, mkdirSync, mkdtempSync, readlinkSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { nodeFileTrace } from "@vercel/nft";
import { rollup } from "rollup";
import { skein as rollupSkein } from "skein/rollup";
import { skein as viteSkein } from "skein/vite";
import { build } from "vite";
import { expect, it, onTestFinished } from "vitest";
import { runCommand } from "../support/run-command.js";
import { CLI } from "../support/start-node.js";
import { userProject } from "../support/user-project.js";

const FILES = {
	"jobs.js":
		'import { distributed } from "skein";\nconst URL = [2];\nexport const twice = distributed((n) => n * URL.at(0));',
	"app.js":
		'import { spawnFn } from "skein";\nimport { twice } from "./jobs.js";\nconsole.log(await spawnFn(twice, 21));',
};
const WORKS = { code: 0, stdout: "42\n", stderr: "" };

const node = (file: string) =>
	runCommand(process.execPath, [file], { cwd: dirname(file), env: { SKEIN_POOL_THREADS: "1" } });

function emptyDirectory(): string {
	const directory = mkdtempSync(join(tmpdir(), "skein-deployed-"));
	onTestFinished(() => rmSync(directory, { recursive: true }));
	return directory;
}

it("a bundle works if another plugin replaces import.meta, as in Nitro", async () => {
	using project = userProject(FILES);
	const replace = (code: string): string => code.replaceAll("import.meta.", "globalThis.meta.");
	const plugins = [rollupSkein(), { name: "replace", transform: replace, renderChunk: replace }];
	await (await rollup({ input: join(project.folder, "app.js"), plugins })).write({ dir: join(project.folder, "dist") });
	expect(await project.node("dist/app.js")).toMatchObject(WORKS);
});

it("a bundle that is bundled again, as in SvelteKit, runs from a standalone directory", async () => {
	using project = userProject(FILES);
	const root = project.folder;
	const plugins = [viteSkein(), { name: "vite-plugin-sveltekit-compile" }];
	await build({ root, logLevel: "warn", configFile: false, plugins, build: { ssr: "app.js" } });
	await (await rollup({ input: join(root, "dist/app.js"), external: /^skein/ })).write({ dir: join(root, "build") });
	const { stdout } = await project.skein("build", "--standalone", "build/app.js", "--out", emptyDirectory());
	expect(stdout).not.toContain("start it in");
	rmSync(root, { recursive: true });
	expect(await node(stdout.split(": ")[0]!)).toMatchObject(WORKS);
});

it("a standalone build in a monorepo says where to start the program, whose closures run with skein/register", async () => {
	using project = userProject({
		"apps/api/skein.config.json": "{}",
		"apps/api/app.ts":
			'import { spawnFn } from "skein";\nconst n: number = 21;\nconsole.log(await spawnFn(() => 2 * n));',
	});
	const out = emptyDirectory();
	const args = [CLI, "build", "--standalone", "app.ts", "--out", out];
	const { stdout } = await runCommand(process.execPath, args, { cwd: join(project.folder, "apps/api") });
	rmSync(project.folder, { recursive: true });
	const options = { cwd: dirname(/^(.*): \d+ files$/m.exec(stdout)![1]!), env: { SKEIN_POOL_THREADS: "1" } };
	expect(await runCommand(process.execPath, ["--import", "skein/register", "app.ts"], options)).toMatchObject(WORKS);
	expect(stdout).toContain(`start it in ${options.cwd}, or it will not read skein.config.json\n`);
});

it("a standalone build in a project of Next.js warns of set-up in its instrumentation", async () => {
	using project = userProject({
		"rates.js": "export const rates = {};",
		"jobs.js":
			'import { distributed } from "skein"; import { rates } from "./rates.js"; export const f = distributed(() => rates);',
		"src/on-node.js": 'import { rates } from "../rates.js";\nrates.usd = 2;',
		"src/instrumentation.js": `import { rates } from "../rates.js";
export async function register() {
	rates.eur = 1;
	if (process.env.NEXT_RUNTIME === "nodejs") await import("./on-node.js");
}`,
	});
	const { stderr } = await project.skein("build", "--standalone", "jobs.js", "--out", ".next/standalone");
	const places = stderr.match(/[\w.-]+:\d+(?=:\d+: warning SKEIN_MACRO_LEFT_OUT)/g);
	expect(places?.sort()).toEqual(["instrumentation.js:3", "on-node.js:2"]);
});

it("a program runs from the files that @vercel/nft finds, which include no compiler", async () => {
	using project = userProject(FILES);
	const copy = emptyDirectory();
	// This repository has the optional packages installed, and they take long to read.
	const ignore = (path: string): boolean => /node_modules\/(?:@aws-sdk|apache-arrow|redis|pg|koffi)\//.test(path);
	const { fileList } = await nodeFileTrace([join(project.folder, "app.js")], {
		base: "/",
		processCwd: project.folder,
		ignore,
	});
	expect([...fileList].filter((path) => path.startsWith("proc/"))).toEqual([]);
	for (const file of [...fileList].map((path) => `/${path}`)) {
		mkdirSync(dirname(copy + file), { recursive: true });
		if (lstatSync(file).isSymbolicLink()) symlinkSync(copy + resolve(dirname(file), readlinkSync(file)), copy + file);
		else cpSync(file, copy + file);
	}
	expect([...fileList].filter((path) => /node_modules\/(?:ts-morph|typescript|webpack)\//.test(path))).toEqual([]);
	expect([...fileList]).toContainEqual(expect.stringMatching(/dashboard\.html$/));
	expect(await node(join(copy, project.folder, "app.js"))).toMatchObject(WORKS);
}, 600_000);
