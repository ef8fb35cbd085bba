// Tests the package tarball that users install, in an empty directory.
import type { ChildProcess } from "node:child_process";
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { checkTypes, install, ROOT, run, WITHOUT_NPM } from "../../support/install-skein.js";
import { runCommand } from "../../support/run-command.js";

// The packages come from a registry, and Skein is packed. A busy machine is slow to do both.
vi.setConfig({ testTimeout: 1_200_000, hookTimeout: 1_200_000 });

/** The macro removes `@distributed`. For the other decorator, Node needs a compiler. */
const DECORATED = `import { distributed } from "skein";
class Lists {
	@distributed() static count() {}
	@log show() {}
}
function log() {}
`;

const TSCONFIG = JSON.stringify({
	compilerOptions: {
		module: "nodenext",
		target: "esnext",
		outDir: "dist",
		rootDir: ".",
		types: ["node"],
		typeRoots: [join(ROOT, "node_modules/@types")],
		skipLibCheck: true,
	},
	files: ["app.ts"],
});

/** Each entry, the methods that two of them add to placers, and a mistake that must be seen. */
const TYPES = `import { defineCluster, place, spawnFn } from "skein";
import { channel } from "skein/channels";
import { readLines } from "skein/data";
import { durable } from "skein/durable";
import { skein } from "skein/esbuild";
import { openFile } from "skein/files";
import "skein/jest";
import { diffuse } from "skein/mesh";
import { allocate } from "skein/objects";
import { spawnProcess } from "skein/process";
import { select } from "skein/sync";
import { createTestCluster } from "skein/testing";
export const all = [channel, durable, skein, openFile, diffuse, allocate, spawnProcess, select, createTestCluster];
readLines("a.txt").map((line) => line.length);
place().allocate(8);
place().spawnProcess("ls");
// @ts-expect-error a string is not a number
spawnFn((size: number) => size, "8");
`;

/** How projects have their modules found. TypeScript 5 and 6 know the first way, and 7 does not. */
const MODULES = [
	["typescript", "commonjs", "--moduleResolution", "node10", "--ignoreDeprecations", "6.0"],
	["typescript7", "node16"],
	["typescript7", "nodenext"],
	["typescript7", "esnext", "--moduleResolution", "bundler"],
];

const PLUGINS = `for (const name of ["esbuild", "rolldown", "rollup", "rspack", "vite", "webpack"]) {
	const { skein } = await import("skein/" + name);
	if (typeof skein() !== "object") console.log(name);
}`;

const BUNDLED = `import { distributed, spawnFn } from "skein";
const twice = distributed((n) => n * 2);
spawnFn(twice, 21).then((n) => console.log(n));
`;

/** These two find parts of the plugin by their path. */
const PACKERS = `import { createRequire } from "node:module";
import { skein as forRspack } from "skein/rspack";
import { skein as forWebpack } from "skein/webpack";
const require = createRequire(${JSON.stringify(join(ROOT, "tests/package.json"))});
const config = { mode: "development", target: "node", entry: "./bundled.js" };
const build = (run, plugin, path) =>
	new Promise((resolve) => run({ ...config, output: { path, filename: "server/[name].js" }, plugins: [plugin] }, (error, stats) => {
		if (error || stats.hasErrors()) console.log(error ?? stats.toString());
		resolve();
	}));
await build(require("webpack"), forWebpack(), import.meta.dirname + "/webpack");
await build(require("@rspack/core").rspack, forRspack(), import.meta.dirname + "/rspack");
`;

let folder = "";
beforeAll(() => {
	folder = mkdtempSync(join(tmpdir(), "skein-install-"));
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

describe("skein that was installed from the file that npm pack writes", () => {
	let cwd = "";
	beforeAll(async () => {
		await run(ROOT, "npm", "pack", "--pack-destination", folder);
		const packed = readdirSync(folder).filter((file) => file.endsWith(".tgz"));
		expect(packed).toEqual([expect.stringMatching(/^skein-\d+\.\d+\.\d+\.tgz$/)]);
		cwd = join(folder, "from-file");
		await install(cwd, join(folder, packed[0]!));
	});

	it("adds an example that runs, and has types for each way in which modules are found", async () => {
		const [command = ""] = (await run(cwd, "npx", "skein", "init")).split("\n").slice(-1);
		expect(await run(cwd, "sh", "-c", command)).toMatch(/^33860 primes below 400000 counted on node-/);
		writeFileSync(join(cwd, "types.ts"), TYPES);
		for (const way of MODULES) await checkTypes(cwd, way, ["skein-example.ts", "types.ts"]);
	});

	it("says what needs a compiler, and installs that for a build", async () => {
		writeFileSync(join(cwd, "decorated.ts"), DECORATED);
		const decorated = await runCommand("npx", ["skein", "run", "decorated.ts"], { cwd, env: WITHOUT_NPM });
		expect(decorated.stderr).toMatch(/SKEIN_MACRO_COMPILER.*decorated\.ts:4:2: Node cannot parse standard decorators/);
		const gateway = ["gateway", "--entry", "skein-example.ts", "--expose", "*", "--http", "127.0.0.1:0"];
		const onStart = (child: ChildProcess): void => void child.stderr!.once("data", () => child.kill());
		const started = await runCommand(process.execPath, ["node_modules/skein/bin/skein.js", ...gateway], {
			cwd,
			onStart,
		});
		expect(started.stderr).toMatch(/^skein: .*ts-morph, which is not installed here: `npm install --save-dev ts-morph/);
		for (const command of ["build", "check"]) {
			const help = await runCommand(process.execPath, ["node_modules/skein/bin/skein.js", command, "--help"], { cwd });
			expect(help).toMatchObject({ code: 0, stderr: "" });
		}
		writeFileSync(join(cwd, "tsconfig.build.json"), TSCONFIG);
		const args = ["skein", "build", "--project", "tsconfig.build.json"];
		const build = await runCommand("npx", args, { cwd, env: WITHOUT_NPM });
		expect(build.stderr).toMatch(
			/^skein: installing ts-morph, which is needed to read types.*lock file should name it.*\n$/,
		);
		expect(build.stdout).toMatch(/^2 distributed functions; \d+ of \d+ files written\n$/);
	});

	it("works in each bundler", async () => {
		expect(await run(cwd, process.execPath, "--input-type=module", "-e", PLUGINS)).toBe("");
		writeFileSync(join(cwd, "bundled.js"), BUNDLED);
		writeFileSync(join(cwd, "build.mjs"), PACKERS);
		expect(await run(cwd, process.execPath, "build.mjs")).toBe("");
		for (const name of ["webpack", "rspack"]) {
			expect(await run(cwd, process.execPath, `${name}/server/main.js`), name).toBe("42");
		}
	});
});
