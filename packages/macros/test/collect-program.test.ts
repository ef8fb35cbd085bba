// Tests which files of a project go into an executable or a standalone directory.
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, relative } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { collectProgram } from "../src/deploy/collect-program.js";

/** A string that begins with "-> " makes a link. Returns the files and links that `app.ts` needs. */
function collect(project: Readonly<Record<string, string>>): string[] {
	const root = realpathSync(mkdtempSync(join(tmpdir(), "skein-collect-")));
	onTestFinished(() => rmSync(root, { recursive: true }));
	const usual = { "package.json": '{ "name": "app" }', "tsconfig.json": "{}", "node_modules/skein/package.json": "{}" };
	for (const [name, text] of Object.entries({ ...usual, ...project })) {
		mkdirSync(dirname(join(root, name)), { recursive: true });
		if (text.startsWith("-> ")) symlinkSync(join(root, text.slice(3)), join(root, name));
		else writeFileSync(join(root, name), text);
	}
	const { files, links, omitted } = collectProgram([join(root, "app.ts")]);
	const nameOf = (path: string): string => relative(root, path) || ".";
	const names = [...files, ...links.keys()].map(nameOf);
	for (const path of omitted.keys()) names.push(`${nameOf(path)} is omitted`);
	return names.filter((name) => name in project || !(name in usual)).sort();
}

it.for<[string, Record<string, string>, Record<string, string>]>([
	[
		"modules, data files and addons that the code names",
		{
			"app.ts": 'import "./a.js"; import("./b"); new URL("./rates.csv", import.meta.url); load("./own.node");',
			"a.ts": 'join(__dirname, "lib", "linux.node"); require("./darwin.node");',
			"lib/linux.node": "",
			"b/index.ts": "",
			"rates.csv": "",
			"own.node": "",
		},
		{ ".env": "", "app.test.ts": "" },
	],
	[
		"modules that are only resolved, and files below another name for the module's directory",
		{
			"app.ts": `require.resolve("./a.cjs"); import.meta.resolve("./b.js"); transport({ target: "./c.js" });
const here = path.dirname(fileURLToPath(import.meta.url)); path.join(here, "pages", "ä.html"); read(\`\${here}/d.txt\`);`,
			"a.cjs": "",
			"b.ts": "",
			"c.js": "",
			"d.txt": "",
			"pages/ä.html": "",
		},
		{ "pages/other.html": "" },
	],
	[
		"the client that Prisma has generated",
		{
			"app.ts": 'import "@prisma/client";',
			"node_modules/@prisma/client/package.json": '{ "name": "@prisma/client" }',
			"node_modules/@prisma/client/index.js": "",
			"node_modules/.prisma/client/index.js": "",
		},
		{},
	],
	[
		"the modules that a package has bundled, and the compiler's libraries",
		{
			"app.ts": 'import "@s/a";',
			"node_modules/@s/a/index.js": "",
			"node_modules/@s/a/dist/node_modules/tslib/tslib.js": "",
			"node_modules/@s/a/lib.es5.d.ts": "",
		},
		{ "node_modules/@s/a/node_modules/unused/index.js": "", "node_modules/@s/a/index.d.ts": "" },
	],
	[
		"whole packages, with the links of pnpm",
		{
			"app.ts": 'import "a";',
			"node_modules/a": "-> node_modules/.pnpm/a/node_modules/a",
			"node_modules/.pnpm/a/node_modules/a/package.json": '{ "optionalDependencies": { "b": "1", "absent": "1" } }',
			"node_modules/.pnpm/a/node_modules/a/index.js": "",
			"node_modules/.pnpm/a/node_modules/b": "-> node_modules/.pnpm/b/node_modules/b",
			"node_modules/.pnpm/b/node_modules/b/prebuilds/b.node": "",
		},
		{ "node_modules/unused/index.js": "" },
	],
	[
		"the used files of a workspace package, and a shared tsconfig",
		{
			"app.ts": 'import "shared";',
			"tsconfig.json": '{ "extends": "settings/strict.json" }',
			"node_modules/settings": "-> settings",
			"settings/package.json": "{}",
			"settings/strict.json": "{}",
			"node_modules/shared": "-> shared",
			"shared/package.json": '{ "name": "shared", "main": "main.ts" }',
			"shared/main.ts": "",
		},
		{ "shared/.env": "" },
	],
	[
		"the optional peers and named plugins among its dependencies",
		{
			"app.ts": 'log({ target: "pretty" });',
			"package.json": '{ "name": "app", "dependencies": { "pg": "1", "pretty": "1", "next": "1" } }',
			"node_modules/skein/package.json": JSON.stringify({
				peerDependenciesMeta: { pg: { optional: true }, "ts-morph": { optional: true } },
			}),
			"node_modules/pg/index.js": "",
			"node_modules/pretty/index.js": "",
		},
		{ "node_modules/ts-morph/index.js": "", "node_modules/next/index.js": "" },
	],
])("a deployment has %s", ([, needed, others]) => {
	expect(collect({ ...needed, ...others })).toEqual(Object.keys(needed).sort());
});

it("a missing import or addon is named, unless only its types are used or it is optional", () => {
	expect(() => collect({ "app.ts": 'import { a } from "gone"; a();' })).toThrow('app.ts imports "gone"');
	expect(() => collect({ "app.ts": 'require("./fast.node");' })).toThrow("the native addon ./fast.node");
	expect(collect({ "app.ts": 'import { A } from "gone"; let a: A; import("optional");' })).toEqual(["app.ts"]);
});

it("reports the directories that the code names and of which files are left out", () => {
	const code = `import "./plugins/a.js"; import "./whole/a.js"; list(import.meta.dirname + "/plugins"); join(__dirname, "whole");
join(__dirname, ".."); new URL(\`./locales/\${name}.json\`, import.meta.url);`;
	const found = collect({
		"app.ts": code,
		"plugins/a.js": "",
		"plugins/b.js": "",
		"whole/a.js": "",
		"locales/de.json": "",
	});
	expect(found).toEqual(["app.ts", "locales is omitted", "plugins is omitted", "plugins/a.js", "whole/a.js"]);
});

it.each([
	['glob(__dirname + "/models/*{.ts,.js}")', "models"],
	['glob(join(__dirname, "models", "*.js"))', "models"],
	["glob(`\u0024{__dirname}/models/**/*.js`)", "models"],
	['glob(__dirname + "/models/{a,b}.js")', "models"],
	['glob(__dirname + "/**/*.entity.js")', "."],
	['glob("models/*.js", { cwd: import.meta.dirname })', "."],
	["fs.readdirSync(__dirname).filter(isModel)", "."],
	["const here = dirname(fileURLToPath(import.meta.url)); await readdir(here, { recursive: true })", "."],
])("reports the directory that %s searches", (code, directory) => {
	expect(collect({ "app.ts": code, "models/a.js": "" })).toEqual([`${directory} is omitted`, "app.ts"].sort());
});

it("imports are resolved with the conditions of the process", () => {
	vi.stubEnv("NODE_OPTIONS", "--conditions=production");
	onTestFinished(() => void vi.unstubAllEnvs());
	const manifest = JSON.stringify({ name: "app", imports: { "#db": { production: "./p.js", default: "./d.js" } } });
	expect(collect({ "package.json": manifest, "app.ts": 'import "#db";', "p.js": "", "d.js": "" })).toContain("p.js");
});
