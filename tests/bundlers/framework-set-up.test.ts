// Set-up in the start-up code of frameworks, of which only the layout is imitated. tests/release has the real frameworks.
import { join } from "node:path";
import { type Plugin, type RollupOptions, rollup } from "rollup";
import { skein as rollupSkein } from "skein/rollup";
import { skein as viteSkein } from "skein/vite";
import { build } from "vite";
import { expect, it, vi } from "vitest";
import { createProject, runProgram } from "./bundled-program.ts";

vi.setConfig({ testTimeout: 120_000 });

const IMPORTS = 'import Decimal from "decimal.js"; import dayjs from "dayjs"; import { marked } from "marked";\n';
const PACKAGES = [/^skein/, "decimal.js", "dayjs", "marked"];
const JOBS = `import { distributed } from "skein"; import Decimal from "decimal.js"; import { marked } from "marked";
export const price = distributed(() => new Decimal("1.005").toFixed(2) + marked(""));
export const save = distributed(() => useStorage("orders").setItem("a", 1));
export const start = () => {};`;

async function warningsOf(run: () => Promise<unknown>): Promise<string[]> {
	using warn = vi.spyOn(console, "warn").mockReturnValue();
	await run();
	return warn.mock.calls.map(([text]) => /[\w.-]+:\d+(?=:\d+: warning SKEIN_MACRO_LEFT_OUT)/.exec(text)?.[0] ?? text);
}

/** Nitro's entry is outside the project, reaches plugins through a virtual module, and takes modules to have no effects. */
function likeNitro(folder: string, plugins: readonly string[]): RollupOptions {
	const modules: Record<string, string> = {
		"\0entry": `import "\0virtual:#nitro-internal-virtual/plugins"; import(${JSON.stringify(join(folder, "route.js"))}).then((route) => route.default());`,
		"\0virtual:#nitro-internal-virtual/plugins": plugins
			.map((name, n) => `import p${n} from ${JSON.stringify(join(folder, name))}; p${n}();`)
			.join("\n"),
	};
	const virtual: Plugin = {
		name: "node-externals",
		resolveId: (id) => (id.startsWith("~/") ? join(folder, id.slice(2)) : id in modules ? id : null),
		load: (id) => modules[id],
	};
	return {
		input: { app: "\0entry" },
		external: PACKAGES,
		treeshake: { moduleSideEffects: (id) => id in modules },
		plugins: [rollupSkein(), virtual, { name: "import-meta" }],
	};
}

const ROUTE = `import { spawnFn } from "skein"; import { price } from "./jobs.js";
export default async () => console.log(price(), await spawnFn(price));`;

it("set-up in a plugin of Nitro gets a warning if a function uses what it changes", async () => {
	const plugins = {
		"top.js": `${IMPORTS}marked.use({ breaks: true });\ndayjs.extend(unused);\nexport default () => {};`,
		"body.js": `${IMPORTS}export default defineNitroPlugin(async () => {\nDecimal.set({ rounding: 1 });\n});`,
		"mount.js": `export default function () {\nconst storage = useStorage();\nstorage.mount("orders", a);\nstorage.mount("other", b);\n}`,
		"skein.js": 'import { start } from "./jobs.js"; export default defineNitroPlugin(start);',
	};
	const folder = createProject({ ...plugins, "jobs.js": JOBS, "route.js": ROUTE });
	const warnings = await warningsOf(() => rollup(likeNitro(folder, Object.keys(plugins))));
	expect(warnings.sort()).toEqual(["body.js:3", "mount.js:3", "top.js:2"]);
});

it("set-up that a function's module imports runs in both threads under Nitro, and gets no warning", async () => {
	const folder = createProject({
		"set-up.js": 'import Decimal from "decimal.js"; Decimal.set({ rounding: 1 });',
		"plugin.js": 'import "./set-up.js"; export default () => {};',
		"jobs.js": `import "~/set-up.js"; ${JOBS}`,
		"route.js": ROUTE,
	});
	const output = { dir: join(folder, "dist"), entryFileNames: "[name].mjs" };
	expect(await warningsOf(async () => (await rollup(likeNitro(folder, ["plugin.js"]))).write(output))).toEqual([]);
	expect(runProgram(folder)).toMatchObject({ stdout: "1.00 1.00\n", stderr: "" });
});

it.for(["", 'import "./jobs.js";'])("set-up in SvelteKit's hooks gets one warning (%s)", async (head) => {
	const root = createProject({
		"hooks.server.js": `${head}${IMPORTS}marked.use({ breaks: true });
export const init = () => Decimal.set({ rounding: 1 });
export const handle = () => Decimal.set({ rounding: 2 });`,
		"jobs.js": JOBS,
		"route.js": ROUTE,
	});
	const plugins = [viteSkein(), { name: "vite-plugin-sveltekit-compile" }];
	const rollupOptions = { input: ["hooks.server.js", "route.js"].map((name) => join(root, name)), external: PACKAGES };
	const warnings = await warningsOf(() =>
		build({ root, logLevel: "error", configFile: false, plugins, build: { ssr: true, write: false, rollupOptions } }),
	);
	expect(warnings.sort()).toEqual(["hooks.server.js:2", "hooks.server.js:3"]);
});
