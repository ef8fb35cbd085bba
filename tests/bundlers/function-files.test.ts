/** Tests whether threads get a file to load, with less usual options of a bundler. */
import { readdirSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { type BuildOptions, build, type Plugin } from "esbuild";
import { skein } from "skein/esbuild";
import { skein as rspackSkein } from "skein/rspack";
import { skein as webpackSkein } from "skein/webpack";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { type Build, builds } from "./build-with.ts";
import { createProject, runProgram } from "./bundled-program.ts";

const FILES = {
	"src/app.ts": 'const { price } = await import("./jobs.ts");\nconsole.log("the program runs", price);\n',
	"src/jobs.ts": `import { distributed } from "skein";
export const price = distributed((): number => 1);
`,
};

const buildIn = (absWorkingDir: string, options: BuildOptions): Promise<unknown> =>
	build({
		absWorkingDir,
		entryPoints: ["src/app.ts"],
		bundle: true,
		platform: "node",
		format: "esm",
		plugins: [skein()],
		...options,
	});
const read = (folder: string, name: string): string => readFileSync(join(folder, "dist", name), "utf8");

/** Builds CommonJS with webpack, without its optimizations. */
async function packIn(context: string, config: object): Promise<void> {
	const { default: webpack } = await import("webpack");
	const use = fileURLToPath(new URL("./strip-types-loader.mjs", import.meta.url));
	const compiler = webpack({
		context,
		mode: "none",
		target: "node26",
		output: { path: join(context, "dist") },
		module: { rules: [{ test: /\.ts$/, use }] },
		plugins: [webpackSkein()],
		...config,
	});
	const stats = await promisify(compiler.run.bind(compiler))();
	expect([...stats!.compilation.errors, ...stats!.compilation.warnings].map(String)).toEqual([]);
}

describe("esbuild", () => {
	it("writes the file for threads next to a program that has no extension", async () => {
		const folder = createProject(FILES);
		await buildIn(folder, { outfile: "dist/tool" });
		expect(readdirSync(join(folder, "dist")).sort()).toEqual(["skein-functions.mjs", "tool"]);
	});

	it("writes the file for threads if the working directory is a link", async () => {
		const [folder, link] = [createProject(FILES), join(createProject({}), "link")];
		symlinkSync(folder, link);
		await buildIn(link, { outdir: "dist" });
		expect(readdirSync(join(folder, "dist")).sort()).toEqual(["app.js", "skein-functions.mjs"]);
	});

	it.each([
		["esm", "import.meta.url"],
		["cjs", "__filename"],
	] as const)("without `bundle` lets threads load the %s module itself", async (format, own) => {
		const folder = createProject(FILES);
		await buildIn(folder, { entryPoints: ["src/jobs.ts"], outdir: "dist", bundle: false, format });
		expect(read(folder, "jobs.js")).toContain(`module: ${own},`);
		expect(read(folder, "jobs.js")).not.toContain("skein-functions");
	});
});

it.each([
	["webpack", async (config: object) => (await import("webpack")).default({ ...config, plugins: [webpackSkein()] })],
	["rspack", async (config: object) => (await import("@rspack/core")).rspack({ ...config, plugins: [rspackSkein()] })],
])("%s warns of a module with functions that only its own rules find", async (_, createCompiler) => {
	const declaring = (name: string): string =>
		`import { distributed } from "skein";\nexport const ${name} = distributed(() => 1);\n`;
	const folder = createProject({
		"src/app.js": 'import "./found.js";\nimport "@/missed.js";\n',
		"src/found.js": `import "@/imported.js";\n${declaring("found")}`,
		"src/imported.js": declaring("imported"),
		"src/missed.js": declaring("missed"),
	});
	const compiler = await createCompiler({
		context: folder,
		mode: "none",
		target: "node26",
		entry: "./src/app.js",
		resolve: { alias: { "@": join(folder, "src") } },
		output: { path: join(folder, "dist") },
	});
	const warnings = await new Promise((resolve, reject) =>
		compiler.run((error, stats) => (error ? reject(error) : resolve(stats!.compilation.warnings.map(String)))),
	);
	expect(warnings).toEqual([expect.stringMatching(/missed\.js has distributed functions that threads cannot load/)]);
});

/** A module as `skein build` writes it. */
const BUILT = {
	module: `import { registerFunction as __skein_register } from "skein/register-function";
import { distributed } from "skein";
export const twice = __skein_register(distributed((n) => n * 2), { id: "lib/twice", module: import.meta.url, line: 2 });
`,
	commonjs: `const { registerFunction: __skein_register } = require("skein/register-function");
const skein_1 = require("skein");
exports.twice = __skein_register((0, skein_1.distributed)((n) => n * 2), { id: "lib/twice", module: __filename, line: 2 });
`,
};

it.each([
	["webpack", "node_modules/lib", "module", false],
	["webpack", "lib", "commonjs", false],
	["rspack", "node_modules/lib", "module", true],
] as const)(
	"%s gives threads the functions of a built library in %s, of type %s",
	async (bundler, directory, type, commonjs) => {
		const folder = createProject({
			"src/app.ts": `import { spawnFn } from "skein";
import { twice } from "../${directory}/index.js";
spawnFn(twice, 21).then(console.log);
`,
			[`${directory}/package.json`]: JSON.stringify({ name: "lib", type, peerDependencies: { skein: "*" } }),
			[`${directory}/index.js`]: BUILT[type],
		});
		await builds[bundler]!({ folder, commonjs });
		rmSync(join(folder, directory), { recursive: true });
		const { stdout, stderr } = runProgram(folder, commonjs ? "dist/app.cjs" : "dist/app.mjs");
		expect([stdout, stderr]).toEqual(["42\n", ""]);
	},
);

const WITH_CLASS = {
	"node_modules/lib/package.json": JSON.stringify({ name: "lib", type: "module", peerDependencies: { skein: "*" } }),
	"node_modules/lib/index.js": `import { registerClasses as __skein_registerClasses } from "skein/register-function";
import { sendable } from "skein";
__skein_registerClasses({ module: import.meta.url });
export class Box { valueOf() { return 21; } }
sendable(Box);
${BUILT.module}`,
};

it("webpack keeps the id of a built library's sendable class, which its minifier renames", async () => {
	const folder = createProject({
		"src/app.ts": `import { sendable, spawnFn } from "skein";
import { Box, twice } from "lib";
spawnFn(twice, new Box()).then((result) => console.log(result));
try { sendable(class Other {}, { id: "Box" }); } catch { console.log("the id is Box"); }
`,
		...WITH_CLASS,
	});
	await builds.webpack!({ folder });
	expect(runProgram(folder)).toMatchObject({ stdout: "the id is Box\n42\n", stderr: "" });
});

describe("esbuild without a file as its entry", () => {
	const contents = 'import "./src/app.ts";';
	const virtual: Plugin = {
		name: "virtual",
		setup({ onResolve, onLoad, initialOptions }) {
			onResolve({ filter: /^start$/ }, ({ path }) => ({ path, namespace: "virtual" }));
			onLoad({ filter: /^start$/ }, () => ({ contents, resolveDir: initialOptions.absWorkingDir! }));
		},
	};

	it.each([
		["`stdin`", (resolveDir: string): BuildOptions => ({ entryPoints: [], stdin: { contents, resolveDir } })],
		["a virtual entry", (): BuildOptions => ({ entryPoints: ["start"], plugins: [virtual, skein()] })],
	])("writes the file for threads for %s", async (_, optionsIn) => {
		const folder = createProject(FILES);
		expect(await buildIn(folder, { outfile: "dist/app.mjs", ...optionsIn(folder) })).toMatchObject({ warnings: [] });
		expect(read(folder, "skein-functions.mjs")).toContain("my-app/price");
	});

	it("warns of a function in the text of `stdin`, and writes one file", async () => {
		const folder = createProject({});
		const stdin = { contents: 'import { spawnFn } from "skein";\nawait spawnFn(() => 1);', resolveDir: folder };
		const result = await buildIn(folder, { entryPoints: [], stdin, outfile: "dist/app.mjs", logLevel: "silent" });
		expect(result).toMatchObject({ warnings: [{ text: expect.stringMatching(/`stdin` .* move them to a file/) }] });
		expect(readdirSync(join(folder, "dist"))).toEqual(["app.mjs"]);
	});
});

it("esbuild with `splitting` gives threads the set-up of a module that is imported on demand, but not that of an entry", async () => {
	const setUp = (name: string): string => `import { distributed } from "skein";
const rates = new Map();
rates.set("set-up of ${name}", 1);
export const ${name} = distributed(() => 1);
`;
	const folder = createProject({
		"src/app.ts": 'await import("./jobs.ts");\nawait import("./tool.ts");\n',
		"src/jobs.ts": setUp("jobs"),
		"src/tool.ts": setUp("tool"),
	});
	await buildIn(folder, { entryPoints: ["src/app.ts", "./src/tool"], outdir: "dist", splitting: true });
	expect(read(folder, "skein-functions.mjs")).toContain("set-up of jobs");
	expect(read(folder, "skein-functions.mjs")).not.toContain("set-up of tool");
});

/** An ES module of esbuild has no `require` for the packages that stay external. */
const withRequire: Build = async ({ folder }) => {
	const js = 'import { createRequire } from "node:module"; const require = createRequire(import.meta.url);';
	await buildIn(folder, { outfile: "dist/app.mjs", banner: { js } });
};

it.each([
	["webpack", builds.webpack!],
	["rspack", builds.rspack!],
	["rollup", builds.rollup!],
	["esbuild", withRequire],
])("%s gives threads the functions of a CommonJS file if its output is an ES module", async (_, build) => {
	const folder = createProject({
		"src/app.ts": `import { spawnFn } from "skein";
import jobs from "./jobs.cjs";
spawnFn(jobs.twice, 21).then(console.log);
`,
		"src/jobs.cjs": `const { distributed } = require("skein");
const twice = distributed((n) => n * 2);
module.exports = { twice };
`,
	});
	await build({ folder });
	rmSync(join(folder, "src"), { recursive: true });
	expect(runProgram(folder)).toMatchObject({ stdout: "42\n", stderr: "" });
});

it.each(["cjs", "mjs"])(
	"webpack gives threads and nodes a function and an actor that name their own module, in app.%s",
	async (type) => {
		const folder = createProject({
			"src/app.ts": `import { spawnActor, spawnFn } from "skein";
import { Half, twice } from "./jobs.ts";
console.log("the program runs");
spawnFn(twice, 21).then(async (result) => {
	const half = await spawnActor(Half);
	console.log(result, await half.of(result));
	process.exit();
});
`,
			"src/jobs.ts": `import { actor, distributed } from "skein";
export const twice = distributed({ id: "my/twice", module: import.meta.url }, (n: number) => n * 2);
export const Half = actor(class { of(n: number) { return n / 2; } }, { id: "my/Half", module: import.meta.url });
`,
		});
		await builds.webpack!({ folder, commonjs: type === "cjs" });
		rmSync(join(folder, "src"), { recursive: true });
		const expected = { stdout: "the program runs\n42 21\n", stderr: "" };
		expect(runProgram(folder, `dist/app.${type}`)).toMatchObject(expected);
		expect(runProgram(folder, `dist/app.${type}`, "--nodes", "1")).toMatchObject(expected);
	},
);

const EXPLICIT = `import { actor, distributed } from "skein";
export const plus = distributed({ id: "my/plus", module: import.meta.url }, (n: number) => n + 1);
export const Half = actor(class { of(n: number) { return n / 2; } }, { id: "my/Half", module: import.meta.url });
`;

const minified: Build = async ({ folder }) => void (await buildIn(folder, { outfile: "dist/app.mjs", minify: true }));

describe.each([
	["esbuild", minified],
	["rollup", builds.rollup!],
])("%s, with a built library and a module that name themselves,", (_, build) => {
	it("gives threads and nodes a sendable class once", async () => {
		const folder = createProject({
			"src/app.ts": `import { distributed, spawnActor, spawnFn } from "skein";
import { Box, twice } from "lib";
import { Half, plus } from "./jobs.ts";
const open = distributed((box: Box) => box instanceof Box);
const [box, half] = [new Box(), await spawnActor(Half)];
console.log(await spawnFn(plus, box), await half.of(box), await spawnFn(open, box), await spawnFn(twice, box));
process.exit();
`,
			"src/jobs.ts": EXPLICIT,
			...WITH_CLASS,
		});
		await build({ folder });
		for (const name of ["src", "node_modules/lib"]) rmSync(join(folder, name), { recursive: true });
		const expected = { stdout: "22 10.5 true 42\n", stderr: "" };
		expect(runProgram(folder)).toMatchObject(expected);
		expect(runProgram(folder, "dist/app.mjs", "--nodes", "1")).toMatchObject(expected);
	});

	it("writes one file if there is no such class and no other function", async () => {
		const folder = createProject({
			"src/app.ts": `import { spawnFn } from "skein";
import { twice } from "lib";
import { plus } from "./jobs.ts";
console.log(await spawnFn(twice, 21), await spawnFn(plus, 1));
`,
			"src/jobs.ts": EXPLICIT,
			...WITH_CLASS,
			"node_modules/lib/index.js": BUILT.module,
		});
		await build({ folder });
		rmSync(join(folder, "node_modules/lib"), { recursive: true });
		expect(readdirSync(join(folder, "dist")).filter((name) => !name.endsWith(".map"))).toEqual(["app.mjs"]);
		expect(runProgram(folder)).toMatchObject({ stdout: "42 2\n", stderr: "" });
	});
});

it.each(["rollup", "rolldown"])("%s runs a CommonJS library with a sendable class in threads", async (bundler) => {
	const folder = createProject({
		"src/app.ts": `import { spawnFn } from "skein";
import { Box, twice } from "lib";
spawnFn(twice, new Box()).then(console.log);
`,
		"node_modules/lib/package.json": JSON.stringify({ name: "lib", peerDependencies: { skein: "*" } }),
		"node_modules/lib/index.js": `${BUILT.commonjs}
const { registerClasses: __skein_registerClasses } = require("skein/register-function");
__skein_registerClasses({ module: __filename });
class Box { valueOf() { return 21; } }
(0, skein_1.sendable)(Box);
exports.Box = Box;
`,
	});
	await builds[bundler]!({ folder, commonjs: true });
	rmSync(join(folder, "node_modules/lib"), { recursive: true });
	expect(runProgram(folder, "dist/app.cjs")).toMatchObject({ stdout: "42\n", stderr: "" });
});

it("esbuild warns of a module that names itself if only an alias leads to a sendable class", async () => {
	const folder = createProject({
		"src/app.ts": `import "boxes";\n${EXPLICIT}`,
		"src/box.ts": 'import { sendable } from "skein";\nsendable(class Box {});\n',
	});
	using warn = vi.spyOn(console, "warn").mockReturnValue();
	await buildIn(folder, { outdir: "dist", alias: { boxes: "./src/box.ts" } });
	expect(warn.mock.calls).toEqual([[expect.stringMatching(/functions of .*app\.ts, .* sendable in .*box\.ts/)]]);
});

describe("a source with outdated JavaScript next to it", () => {
	const STALE = {
		"src/app.ts": `import { distributed } from "skein";
import "./set-up.js";
import { price } from "./jobs.js";
export const own = distributed(() => 1);
console.log("the program runs", price);
`,
		"src/set-up.ts": "setInterval(() => {}, 1000);\n",
		"src/jobs.ts": `import "./migrate.js";\n${FILES["src/jobs.ts"]}`,
		"src/flags.ts": "export const command = process.argv[2];\n",
		"src/migrate.ts": `import { rmSync } from "node:fs"; import { command } from "./flags.js";
if (command === "migrate") rmSync("old");
`,
		"src/migrate.js": "",
		"src/by-name.ts": 'require("./jobs");\n',
		"src/app.js": "",
		"src/set-up.js": "",
		"src/jobs.js": "export const price = 0;",
	};

	it.each([
		["./src/app.ts", { extensionAlias: { ".js": [".ts", ".js"] } }],
		["./src/app.js", { extensionAlias: { ".js": [".ts", ".js"] } }],
		["./src/by-name.ts", { extensions: [".ts", ".js"] }],
	])("gives threads its functions if webpack prefers it, from the entry %s", async (entry, resolve) => {
		const folder = createProject(STALE);
		await packIn(folder, { entry, resolve });
		expect(read(folder, "skein-functions.cjs")).toContain("my-app/price");
		expect(read(folder, "skein-functions.cjs")).not.toContain("the program runs");
		// Threads get no arguments, because they would repeat what the source does with them.
		expect(read(folder, "skein-functions.cjs")).toMatch(/skein-arguments:.*migrate\.ts:2/);
	});

	it("gets the warning of set-up that threads skip", async () => {
		const folder = createProject({
			"src/app.ts": 'import "./start.js";\nimport "./jobs.js";\n',
			"src/start.ts": 'import { rates } from "./rates.js";\nrates.set("EUR", 1);\n',
			"src/start.js": "",
			"src/rates.ts": "export const rates = new Map();\n",
			"src/jobs.ts": `import { distributed } from "skein";
import { rates } from "./rates.js";
export const price = distributed(() => rates.get("EUR"));
`,
		});
		using warn = vi.spyOn(console, "warn").mockReturnValue();
		await packIn(folder, { entry: "./src/app.ts", resolve: { extensionAlias: { ".js": [".ts", ".js"] } } });
		expect(warn.mock.calls).toEqual([[expect.stringMatching(/start\.ts:2.*runs only on the main thread/s)]]);
	});

	it("gives threads no functions if webpack prefers the JavaScript", async () => {
		const folder = createProject(STALE);
		await packIn(folder, { entry: "./src/app.ts", resolve: { extensions: [".ts", ".js"] } });
		expect(read(folder, "skein-functions.cjs")).not.toContain("my-app/price");
	});

	it("starts no timer in threads if a plugin prefers it", async () => {
		const folder = createProject(STALE);
		const sources: Plugin = {
			name: "sources",
			setup: ({ onResolve }) =>
				onResolve({ filter: /^\..*\.js$/ }, ({ resolveDir, path }) => ({
					path: join(resolveDir, path.replace(/js$/, "ts")),
				})),
		};
		await buildIn(folder, { outdir: "dist", plugins: [sources, skein()] });
		expect(read(folder, "skein-functions.mjs")).toMatch(/if \(!.*\)\s*setInterval/);
	});
});

describe.each([
	[
		"esbuild",
		(folder: string, name: string, output: string) =>
			buildIn(folder, { entryPoints: [`src/${name}.ts`], outfile: `dist/${output}` }),
	],
	[
		"webpack",
		(folder: string, name: string, filename: string) =>
			packIn(folder, { entry: `./src/${name}.ts`, output: { path: join(folder, "dist"), filename } }),
	],
])("a second build of %s into one directory", (_, buildOne) => {
	async function warningsOf(...outputs: (readonly [string, string])[]): Promise<string[]> {
		const folder = createProject({ "src/a.ts": FILES["src/jobs.ts"], "src/b.ts": FILES["src/jobs.ts"] });
		const warn = vi.spyOn(console, "warn").mockImplementation(() => undefined);
		onTestFinished(() => warn.mockRestore());
		for (const [name, output] of outputs) await buildOne(folder, name, output);
		return warn.mock.calls.map(String);
	}

	it("warns that the first program has lost its file for threads", async () => {
		expect(await warningsOf(["a", "a.js"], ["b", "b.js"])).toEqual([
			expect.stringMatching(/has replaced .*skein-functions\.[cm]js, .* a\.js; .*a directory of its own/),
		]);
	});

	it("does not warn of the program's own earlier files", async () => {
		expect(await warningsOf(["a", "a-5QX7ZK2M.js"], ["a", "a.js"], ["a", "a.js"])).toEqual([]);
	});
});
