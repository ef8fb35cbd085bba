/** Tests functions and actors that state their own `module`, in the shapes that bundlers give to their code. */
import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { build } from "esbuild";
import { type Plugin, rollup } from "rollup";
import { skein } from "skein/esbuild";
import { skein as rollupSkein } from "skein/rollup";
import { expect, it, vi } from "vitest";
import { builds, commonjsModules } from "./build-with.ts";
import { createProject, runProgram } from "./bundled-program.ts";

const OPTIONS = '{ id: "my/job", module: import.meta.url }';
const CLASS_OPTIONS = OPTIONS.replace("job", "Half");
const HALF = "{ of(n) { return n / 2; } }";
const IMPORTS = 'import { actor, distributed, sendable, spawnActor, spawnFn } from "skein";';

const program = (start: string, call: string): string => `${IMPORTS}
${start}
console.log("the program runs");
${call}.then((result) => { console.log(result); process.exit(); });
`;
const withActor = (declaration: string) => ({
	"src/app.ts": program('import { Half } from "./jobs.ts";', "spawnActor(Half).of(84)"),
	"src/jobs.ts": `${IMPORTS}\n${declaration}\n`,
});
const withFunction = (options: string, before = "") => ({
	"src/app.ts": program('import { twice } from "./jobs.js";', "spawnFn(twice, 21)"),
	"src/jobs.js": `${IMPORTS}\n${before}\nexport const twice = distributed(${options}, (n) => n * 2);\n`,
});

const PROGRAMS = {
	"a decorated class": withActor(`@actor(${OPTIONS})\nexport class Half ${HALF}`),
	"a class in a call": withActor(`export const Half = actor(class ${HALF}, ${OPTIONS});`),
	"a class in a constant": withActor(`export const Half = class ${HALF};\nactor(Half, ${OPTIONS});`),
	"a CommonJS module": {
		"src/app.ts": program('import jobs from "./jobs.cjs";', "spawnFn(jobs.twice, 21)"),
		"src/jobs.cjs": `const { distributed } = require("skein");
const twice = distributed({ id: "my/job", module: __filename }, (n) => n * 2);
module.exports = { twice };
`,
	},
	"a function next to a class": withFunction(OPTIONS, `export class Half ${HALF}\nactor(Half, ${CLASS_OPTIONS});`),
	"a function next to an ordinary one": withFunction(OPTIONS, "export const one = distributed(() => 1);"),
	"a class that uses a library": {
		...withActor(`import { two } from "two";\n@actor(${OPTIONS})\nexport class Half { of(n) { return n / two; } }`),
		"node_modules/two/package.json": '{ "type": "module", "main": "index.js" }',
		"node_modules/two/index.js": "export const two = Math.sqrt(4);",
	},
	"a built library": {
		"src/app.ts": program('import { twice } from "jobs";', "spawnFn(twice, 21)"),
		"node_modules/jobs/package.json": '{ "type": "module", "main": "index.js", "peerDependencies": { "skein": "*" } }',
		"node_modules/jobs/index.js": `import { registerFunction } from "skein/register-function";
export const twice = registerFunction((n) => n * 2, { id: "jobs/twice", module: import.meta.url, line: 1 });
`,
	},
	"a variable as `module`, with a sendable class": withFunction(
		'{ id: "my/job", module }',
		"const here = import.meta.url, module = here;\nexport class Box {}\nsendable(Box);",
	),
};

async function deployAlone(bundler: string, name: keyof typeof PROGRAMS): Promise<string> {
	const folder = createProject(PROGRAMS[name]);
	await builds[bundler]!({ folder });
	for (const file of readdirSync(join(folder, "dist")))
		if (file !== "app.mjs") rmSync(join(folder, "dist", file), { recursive: true });
	return folder;
}

const EXPECTED = { stdout: "the program runs\n42\n", stderr: "" };

it.each([
	["esbuild", "a decorated class", "mjs"],
	["esbuild", "a class in a call", "cjs"],
	["rollup", "a class in a constant", "mjs"],
	["esbuild", "a variable as `module`, with a sendable class", "mjs"],
] as const)("%s gives threads %s, in app.%s", async (bundler, name, type) => {
	const folder = createProject(PROGRAMS[name]);
	await builds[bundler]!({ folder, commonjs: type === "cjs" });
	rmSync(join(folder, "src"), { recursive: true });
	expect(runProgram(folder, `dist/app.${type}`)).toMatchObject(EXPECTED);
});

it.each([
	["webpack", "a function next to an ordinary one"],
	["esbuild", "a function next to a class"],
	["rolldown", "a class that uses a library"],
] as const)("the program's file of %s runs alone with %s", async (bundler, name) => {
	expect(runProgram(await deployAlone(bundler, name))).toMatchObject(EXPECTED);
});

it("the program's file of webpack runs alone on a node, with a built library", async () => {
	const folder = await deployAlone("webpack", "a built library");
	expect(runProgram(folder, "dist/app.mjs", "--nodes", "1").stdout).toBe(EXPECTED.stdout);
});

it.each(["esbuild", "webpack"])("threads run all of a file of %s that another file starts", async (bundler) => {
	const folder = createProject({
		"start.js": `import { spawnActor } from "skein";
import "./dist/app.mjs";
console.log(await spawnActor(Half).of(84));
process.exit();
`,
		"src/app.ts": `${IMPORTS}
const rates = new Map();
rates.set("half", 2);
@actor(${OPTIONS})
class Half { of(n) { return n / rates.get("half"); } }
globalThis.Half = Half;
`,
	});
	using _ = vi.spyOn(console, "warn").mockReturnValue();
	await builds[bundler]!({ folder });
	expect(runProgram(folder, "start.js").stdout).toBe("42\n");
});

it("esbuild writes one file for a CommonJS entry", async () => {
	const folder = createProject(PROGRAMS["a CommonJS module"]);
	const entryPoints = [join(folder, "src/jobs.cjs")];
	await build({ entryPoints, bundle: true, platform: "node", outdir: join(folder, "dist"), plugins: [skein()] });
	expect(readdirSync(join(folder, "dist"))).toEqual(["jobs.js"]);
});

it("rollup moves a function for a sendable class of an entry that it reads later", async () => {
	const folder = createProject({
		"src/first.js": `${IMPORTS}\nexport const twice = distributed(${OPTIONS}, (n) => n * 2);\n`,
		"src/later.js": `${IMPORTS}\nimport "./first.js";\nsendable(class Box {});\n`,
	});
	let release: (value: null) => void;
	const parsed = new Promise<null>((resolve) => {
		release = resolve;
	});
	const order: Plugin = {
		name: "order",
		load: (id) => (id.endsWith("later.js") ? parsed : null),
		moduleParsed: () => release(null),
	};
	const input = ["first", "later"].map((name) => join(folder, `src/${name}.js`));
	const bundle = await rollup({ input, plugins: [rollupSkein(), order], logLevel: "silent" });
	const { output } = await bundle.generate({});
	expect(output.flatMap((one) => ("code" in one ? one.code : [])).join()).not.toContain("module: import.meta.url");
});

it.each([
	["do not run it", 'const factor = 2;\nconsole.log("the program runs");\nspawnFn(twice, 21).then(console.log);'],
	[
		"run its set-up if it checks `isMainThread`",
		`let factor;
factor = 2;
if (require("node:worker_threads").isMainThread) {
	console.log("the program runs");
	spawnFn(twice, 21).then(console.log);
}`,
	],
])("if Rollup's plugin for CommonJS wraps an entry, threads %s", async (_, rest) => {
	const folder = createProject({
		"src/app.cjs": `const { distributed, spawnFn } = require("skein");
const twice = distributed((n) => n * factor);
${rest}
`,
	});
	const input = join(folder, "src/app.cjs");
	const bundle = await rollup({ input, external: /^node:/, plugins: [rollupSkein(), commonjsModules()] });
	await bundle.write({ file: join(folder, "dist/app.mjs") });
	expect(runProgram(folder)).toMatchObject(EXPECTED);
});
