// Runs the tests of the bundler plugins under Wine, with vitest for Windows and Skein's plugin for it.
import { cpSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { ROOT } from "../../support/install-skein.js";
import { useWindows } from "../use-windows.js";

const TOOLS = ["vitest", "vite", "rollup", "rolldown", "esbuild", "webpack", "@rspack/core", "@vercel/nft", "ts-morph"];
const LIBRARIES = [
	"@rollup/plugin-commonjs",
	"@rollup/plugin-node-resolve",
	"@types/node",
	"dayjs",
	"decimal.js",
	"marked",
];

/** The other files need symbolic links, or watch several directories, where rolldown misses edits under Wine even without Skein. */
const FILES = [
	"bundlers",
	"compiler-options",
	"framework-set-up",
	"libraries",
	"on-demand",
	"own-modules",
	"shared-codecs",
	"vite-server",
];

/** Wine creates no links to packages, so the tests' projects must be below this one. */
const CONFIG = String.raw`import { skein } from "skein/vitest";
process.env.TEMP = import.meta.dirname + "\\temp";
export default { plugins: [skein({ threads: true, stores: "configured" })], test: { testTimeout: 120_000 } };`;

const { packages } = JSON.parse(readFileSync(join(ROOT, "package-lock.json"), "utf8"));
const locked = (name: string): string =>
	`${name}@${(packages[`tests/node_modules/${name}`] ?? packages[`node_modules/${name}`]).version}`;
const { node, path } = useWindows(...[...TOOLS, ...LIBRARIES].map(locked));

it.for(FILES)("tests/bundlers/%s.test.ts passes", async (name) => {
	for (const part of ["tests/bundlers", "tests/support"]) cpSync(join(ROOT, part), path(part), { recursive: true });
	mkdirSync(path("temp"), { recursive: true });
	writeFileSync(path("vitest.config.mjs"), CONFIG);
	const { code, output } = await node("node_modules\\vitest\\vitest.mjs", "run", `bundlers/${name}.test.ts`).ended;
	expect(code, output).toBe(0);
});
