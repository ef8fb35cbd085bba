import { relative } from "node:path";
import { withSlashes } from "@skein/kernel";
import {
	buildProject,
	createTsMorphEngine,
	describeProject,
	generateAllTypes,
	generateTypes,
} from "@skein/macros/project";
import { expect, it } from "vitest";
import { sourceHash } from "../../src/manifest/manifest.js";
import { openTypeProject, TSCONFIG, type TypeProject, typeProject } from "../type-project.js";

const JOBS = `import { distributed } from "skein";
interface Order { id: number; name: string }
export const first = distributed((order: Order): number => order.id);
export const alike = distributed(async (other: { id: number; name: string }) => other.id + 1);
export const turned = distributed((order: { name: string; id: number }): number => order.id);
export const other = distributed((order: Order, size: 1n | 2n): string => order.name + size);
`;

function build({ engine, described, fixture }: TypeProject): Record<string, string> {
	const files = buildProject({ engine, described, config: fixture.path("tsconfig.json"), lock: undefined });
	return Object.fromEntries(files.map(({ path, text }) => [path.slice(fixture.path("dist").length + 1), text]));
}

it("functions of a module with the same types share their generated code", async () => {
	await using project = typeProject({ "src/jobs.ts": JOBS });
	const code = build(project)["jobs.js"]!;
	expect(code.match(/(?<=codec: __skein_codec)\d+/g)).toEqual(["0", "0", "1", "2"]);
	expect(code.match(/function encodeArguments/g)).toHaveLength(3);
	const { functions } = project.described[0]!;
	const alone = functions.map((one) => generateTypes(one, undefined));
	expect([...generateAllTypes(functions, undefined).values()]).toEqual(alone);
});

it("declarations come from the user's own text, also in a project that only checks its types", async () => {
	const { outDir: _, ...options } = TSCONFIG.compilerOptions;
	const config = { ...TSCONFIG, compilerOptions: { ...options, noEmit: true } };
	const tagged = "/** @distributed */\nexport default function (n: number): number { return n; }\n";
	await using project = typeProject({ "src/jobs.ts": tagged }, config);
	const files = build(project);
	expect(Object.keys(files).sort()).toEqual(["jobs.d.ts", "jobs.js", "jobs.js.map", "skein.manifest.json"]);
	expect(JSON.parse(files["skein.manifest.json"]!).sources).toEqual([sourceHash(tagged)]);
	expect(files["jobs.d.ts"]).toContain("export default function (n: number): number;");
	expect(project.engine.problems()).toEqual([]);
});

it("a declaration that cannot be written is a problem of a project that asks for declarations", async () => {
	const config = { ...TSCONFIG, compilerOptions: { ...TSCONFIG.compilerOptions, declaration: true } };
	await using project = typeProject({ "src/box.ts": "export const Box = class { private size = 1; };\n" }, config);
	expect(project.engine.problems()).toEqual([{ message: expect.stringMatching(/box\.ts:1:14: .*\(TS4094\)$/) }]);
});

it("registrations are the same, whether the compiler gets code to add or a new text", async () => {
	const tagged = "/** @distributed */\nexport function tagged(n: number): number { return n; }\n";
	const text = `#!/usr/bin/env node\n"use server";\n${JOBS}${tagged}export default distributed((n: number) => n) as unknown;\n`;
	await using project = typeProject({ "src/jobs.ts": text });
	const added = build(project)["jobs.js"]!;
	// The registration of a class of errors needs the compiler.
	await using other = typeProject({ "src/jobs.ts": `${text}class OwnError extends Error {}\n` });
	const registrations = (code: string): string[] =>
		code.split("\n").filter((line) => line.includes("__skein_register("));
	expect(registrations(added)).toHaveLength(6);
	expect(registrations(added)).toEqual(registrations(build(other)["jobs.js"]!));
	expect(added).toMatch(/^#!.*\n"use server";\nimport \{ registerFunction/);
});

it("registrations are whole in the output for the oldest target, and imports inside of functions lead to files", async () => {
	const options = { ...TSCONFIG.compilerOptions, target: "es5", module: "esnext", moduleResolution: "bundler" };
	const jobs = `${JOBS}export const load = () => import("./more");\n`;
	const files = { "src/jobs.ts": jobs, "src/more.ts": "export {};\n" };
	await using project = typeProject(files, { ...TSCONFIG, compilerOptions: options });
	const code = build(project)["jobs.js"]!;
	expect(code).toMatch(
		/, \{ id: "my-app\/first", module: import\.meta\.url, line: 3, .*\], codec: __skein_codec0 \}\);/,
	);
	expect(code).toContain('import("./more.js")');
});

/** A project that only checks its types, and names no directory of sources or output. */
const CHECKED = { target: "es2022", module: "nodenext", lib: ["es2023"], types: [], noEmit: true };

it("a project without `outDir` does not compile the output of an earlier build", async () => {
	await using project = typeProject({ "src/jobs.ts": JOBS }, { compilerOptions: { ...CHECKED, allowJs: true } });
	const first = build(project);
	project.fixture.write(Object.fromEntries(Object.entries(first).map(([name, text]) => [`dist/${name}`, text])));
	expect(build({ ...project, ...openTypeProject(project.fixture) })).toEqual(first);
});

it("a source outside the directory of a project without `outDir` is compiled into its output", async () => {
	await using project = typeProject({
		"src/shared.ts": `${JOBS}export class SharedError extends Error {}\n`,
		"app/main.ts": `export { first as shared } from "../src/shared.js";\n${JOBS.replaceAll("const ", "const own_")}`,
		"app/tsconfig.json": JSON.stringify({ compilerOptions: CHECKED }),
	});
	const config = project.fixture.path("app/tsconfig.json");
	const engine = createTsMorphEngine({ config });
	expect(engine.problems()).toEqual([]);
	const files = buildProject({ engine, described: describeProject(engine), config, lock: undefined });
	const paths = files.map(({ path }) => withSlashes(relative(project.fixture.path("app/dist"), path)));
	expect(paths.filter((path) => path.startsWith(".."))).toEqual([]);
	expect(paths).toEqual(expect.arrayContaining(["app/main.js", "src/shared.js", "src/shared.d.ts"]));
	expect(paths).toContainEqual(expect.stringMatching(/^skein-codecs\//));
});

it("an import from a referenced project without `outDir` leads to its output", async () => {
	const { noEmit: _, ...options } = CHECKED;
	await using project = typeProject(
		{
			"src/app.ts": 'export { one } from "../lib/one.js";\n',
			"lib/one.ts": "export const one = 1;\n",
			"lib/tsconfig.json": JSON.stringify({ compilerOptions: { ...options, composite: true } }),
		},
		{ ...TSCONFIG, references: [{ path: "lib" }] },
	);
	expect(build(project)["app.js"]).toContain('"../lib/dist/one.js"');
});
