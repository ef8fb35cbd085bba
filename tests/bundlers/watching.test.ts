/** Tests bundlers that build again after an edit. */
import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { rspack } from "@rspack/core";
import { context } from "esbuild";
import { type RollupCache, rollup, watch } from "rollup";
import { skein as esbuildSkein } from "skein/esbuild";
import { skein as rollupSkein } from "skein/rollup";
import { skein as rspackSkein } from "skein/rspack";
import { skein as viteSkein } from "skein/vite";
import { skein as webpackSkein } from "skein/webpack";
import { build, createServer } from "vite";
import { expect, it, vi } from "vitest";
import webpack from "webpack";
import { createProject, runProgram } from "./bundled-program.ts";

vi.setConfig({ testTimeout: 120_000 });

/** The responses to an order without sugar and to one with it. */
const BEFORE = '{"tea":1} {"tea":1,"sugar":2}';
const AFTER = 'SKEIN_CONTRACT_VIOLATION {"tea":1,"sugar":2}';

function project(name: string) {
	const compilerOptions = { module: "nodenext", lib: ["es2023"], types: [], allowJs: true, noEmit: true };
	const folder = createProject({
		"tsconfig.json": JSON.stringify({ compilerOptions, include: ["src"] }),
		"src/types.ts": "export interface Order { tea: number }",
		"src/names.ts": 'export type { Order } from "./types.js";',
		"src/job.js": `/** @distributed\n * @param {import("./names.js").Order} order */
export function ${name}(order) { return JSON.stringify(order); }`,
		"src/ask.js": `import { spawnFn } from "skein";\nimport { ${name} } from "./job.js";
const send = async (order) => { try { return await spawnFn(${name}, order); } catch (error) { return error.code; } };
export const ask = async () => (await send({ tea: 1 })) + " " + (await send({ tea: 1, sugar: 2 }));`,
		"src/app.js": 'import { ask } from "./ask.js";\nask().then(console.log);',
	});
	return {
		folder,
		input: join(folder, "src/app.js"),
		dir: join(folder, "dist"),
		types: join(folder, "tsconfig.json"),
		edit: () => writeFileSync(join(folder, "src/types.ts"), "export interface Order { tea: number; sugar: number }"),
	};
}

type Project = Pick<ReturnType<typeof project>, "folder" | "input" | "dir"> & { readonly types?: string };
/** Calls `built` after each build, and returns what ends the watching. */
type Watch = (project: Project, built: () => void) => Promise<() => unknown>;

const packed = ({ folder, input, dir }: Project) => ({
	context: folder,
	mode: "development" as const,
	devtool: false as const,
	target: "node26" as const,
	entry: { app: input },
	experiments: { outputModule: true } as object,
	output: { path: dir, filename: "[name].js", module: true },
});

const watchers: Readonly<Record<string, Watch>> = {
	async esbuild(given, built) {
		const { input, dir } = given;
		const last = { name: "last", setup: (made: { onEnd(run: () => void): void }) => made.onEnd(built) };
		const plugins = [esbuildSkein(given), last];
		const made = await context({ entryPoints: [input], outdir: dir, bundle: true, format: "esm", plugins });
		await made.watch();
		return () => made.dispose();
	},
	async rollup(given, built) {
		const { input, dir } = given;
		const watcher = watch({ input, output: { dir }, plugins: [rollupSkein(given)] });
		watcher.on("event", ({ code }) => void (code === "END" && built()));
		return () => watcher.close();
	},
	async vite(given, built) {
		const { folder, input } = given;
		const plugins = [viteSkein(given), { name: "last", writeBundle: built }];
		const options = { root: folder, logLevel: "error", configFile: false, plugins } as const;
		const watcher = await build({ ...options, build: { ssr: input, watch: {} } });
		return () => (watcher as { close(): unknown }).close();
	},
	async webpack(given, built) {
		const watching = webpack({ ...packed(given), plugins: [webpackSkein(given)] }).watch({}, built);
		return () => new Promise((resolve) => watching!.close(resolve));
	},
	async rspack(given, built) {
		const watching = rspack({ ...packed(given), plugins: [rspackSkein(given)] }).watch({}, built);
		return () => new Promise<void>((resolve) => watching.close(() => resolve()));
	},
};

/** A watcher may begin to watch the files only after its first build, so the edit is repeated, with longer and longer delays. */
async function editUntil(edit: () => void, check: () => unknown): Promise<void> {
	let checks = 0;
	await vi.waitFor(() => {
		if ([0, 40, 200, 600].includes(checks)) edit();
		checks += 1;
		return check();
	}, 60_000);
}

it.for(Object.keys(watchers))("%s, while it watches, checks a member that a type has got", async (tool) => {
	const made = project("watched");
	let hasMember: boolean | undefined;
	const close = await watchers[tool]!(made, () => {
		hasMember = /\.sugar\b/.test(readFileSync(join(made.dir, "app.js"), "utf8"));
	});
	try {
		await vi.waitFor(() => expect(hasMember).toBe(false), 60_000);
		await editUntil(made.edit, () => expect(hasMember).toBe(true));
	} finally {
		await close();
	}
	expect(runProgram(made.folder, "dist/app.js")).toMatchObject({ stdout: `${AFTER}\n`, stderr: "" });
});

it("rollup with the cache of an earlier build checks a member that a type has got", async () => {
	const { folder, input, dir, types, edit } = project("cached");
	const { cache } = await rollup({ input, plugins: [rollupSkein({ types })] });
	edit();
	await (await rollup({ input, cache: cache!, plugins: [rollupSkein({ types })] })).write({ dir });
	expect(runProgram(folder, "dist/app.js")).toMatchObject({ stdout: `${AFTER}\n`, stderr: "" });
});

it.for([false, true])(
	"rollup with a cache keeps the entry's statements out of threads (types: %s)",
	async (isTyped) => {
		const compilerOptions = { module: "nodenext", types: [], allowJs: true, noEmit: true };
		const folder = createProject({
			"tsconfig.json": JSON.stringify({ compilerOptions, include: ["src"] }),
			"src/tax.js": `import { distributed } from "skein";
import { RATE } from "./app.js";
export const tax = distributed(() => RATE);`,
			"src/app.js": `import { spawnFn } from "skein";
import { tax } from "./tax.js";
export const RATE = 7;
console.log("started");
spawnFn(tax).then(console.log);`,
		});
		const input = join(folder, "src/app.js");
		const types = isTyped ? { types: join(folder, "tsconfig.json") } : {};
		const options = () => ({ input, logLevel: "silent" as const, plugins: [rollupSkein(types)] });
		const { cache } = await rollup(options());
		await (await rollup({ ...options(), cache: cache! })).write({ dir: join(folder, "dist") });
		expect(runProgram(folder, "dist/app.js")).toMatchObject({ stdout: "started\n7\n", stderr: "" });
	},
);

it("vite's development server checks a member that a type has got", async () => {
	const { folder, types, edit } = project("served");
	const server = await createServer({
		root: folder,
		configFile: false,
		logLevel: "error",
		appType: "custom",
		plugins: [viteSkein({ types })],
		server: { middlewareMode: true, ws: false },
		optimizeDeps: { noDiscovery: true },
	});
	const ask = async (): Promise<string> => (await server.ssrLoadModule("/src/ask.js")).ask();
	try {
		expect(await ask()).toBe(BEFORE);
		await editUntil(edit, async () => expect(await ask()).toBe(AFTER));
	} finally {
		await server.close();
	}
});

const jobOf = (result: string, imports = ""): string => `import { distributed } from "skein";${imports}
export const job = distributed(() => ${result});`;
const appOf = (imports = ""): string => `import { spawnFn } from "skein";${imports}
import { job } from "./job.js";
spawnFn(job).then(console.log);`;

function untypedProject(files: Readonly<Record<string, string>> = {}) {
	const folder = createProject({ "src/job.js": jobOf("1"), "src/app.js": appOf(), ...files });
	return {
		folder,
		input: join(folder, "src/app.js"),
		dir: join(folder, "dist"),
		write: (name: string, text: string) => writeFileSync(join(folder, name), text),
	};
}

type UntypedProject = ReturnType<typeof untypedProject>;

const compilers = {
	webpack: (made: UntypedProject) => webpack({ ...packed(made), plugins: [webpackSkein()] }),
	rspack: (made: UntypedProject) =>
		rspack({ ...packed(made), plugins: [rspackSkein()] }) as unknown as webpack.Compiler,
};

it.for(["webpack", "rspack"] as const)("%s reports an error of the macro, and continues watching", async (tool) => {
	const made = untypedProject({ "src/job.js": jobOf("(((") });
	const ended = vi.fn();
	const watching = compilers[tool](made).watch({}, (error, stats) => ended(error, stats?.toString("errors-only")));
	try {
		await vi.waitFor(() => expect(ended).toHaveBeenCalled(), 60_000);
		expect(ended).toHaveBeenLastCalledWith(null, expect.stringContaining("job.js:2:"));
		await editUntil(
			() => made.write("src/job.js", jobOf("2")),
			() => expect(ended).toHaveBeenLastCalledWith(null, ""),
		);
	} finally {
		await new Promise((resolve) => watching!.close(resolve));
	}
	expect(runProgram(made.folder, "dist/app.js")).toMatchObject({ stdout: "2\n", stderr: "" });
});

/** Builds with one plugin and the cache of the last successful build, as the watch mode does. */
function rollupAgain({ input, dir }: UntypedProject): () => Promise<void> {
	const plugins = [rollupSkein()];
	let cache: RollupCache | undefined;
	return async () => {
		const bundle = await rollup({ input, plugins, cache: cache ?? true });
		cache = bundle.cache;
		await bundle.write({ dir });
	};
}

it("rollup keeps an edit out of threads that was undone after a failed build", async () => {
	const files = { "src/job.js": jobOf("rate", 'import { rate } from "./rate.js";') };
	const made = untypedProject({ ...files, "src/rate.js": "export const rate = 1;" });
	const build = rollupAgain(made);
	await build();
	made.write("src/rate.js", "export const rate = 2;");
	made.write("src/app.js", appOf('import { missing } from "./rate.js"; missing();'));
	await expect(build()).rejects.toThrow("missing");
	made.write("src/rate.js", "export const rate = 1;");
	made.write("src/app.js", appOf());
	await build();
	expect(runProgram(made.folder, "dist/app.js")).toMatchObject({ stdout: "1\n", stderr: "" });
});

/** Watches until `check` passes. */
async function watchUntil(tool: string, made: UntypedProject, edit: () => void, check: () => unknown): Promise<void> {
	const built = vi.fn();
	const close = await watchers[tool]!(made, built);
	try {
		await vi.waitFor(() => expect(built).toHaveBeenCalled(), 60_000);
		await editUntil(edit, check);
	} finally {
		await close();
	}
}

it.for([
	["rollup", false],
	["webpack", false],
	["webpack", true],
	["rspack", false],
] as const)("%s, while it watches, follows an entry's import for effect (added: %s)", async ([tool, isAdded]) => {
	const effect = 'import "./timer.js";';
	const made = untypedProject({
		"src/timer.js": "setInterval(() => {}, 1000).unref();",
		"src/job.js": jobOf("1", effect),
		"src/app.js": appOf(isAdded ? "" : effect),
	});
	const edit = () => made.write("src/app.js", `${appOf(isAdded ? effect : "")}\nconsole.log("edited");`);
	const read = (name: string): string => readFileSync(join(made.dir, name), "utf8");
	await watchUntil(tool, made, edit, () => {
		expect(read("app.js")).toContain("edited");
		const forThreads = read(/[\w-]+-functions[\w-]*\.m?js/.exec(read("app.js"))![0]);
		expect(/if \(!.*setInterval/.test(forThreads)).toBe(isAdded);
	});
});

it.for(Object.keys(watchers))("%s, while it watches, takes ids from the new name of the package", async (tool) => {
	const made = untypedProject();
	const edit = () => made.write("package.json", JSON.stringify({ name: "renamed", type: "module" }));
	await watchUntil(tool, made, edit, () => {
		expect(readFileSync(join(made.dir, "app.js"), "utf8")).toContain("renamed/job");
		expect(runProgram(made.folder, "dist/app.js")).toMatchObject({ stdout: "1\n", stderr: "" });
	});
});

it.for(["webpack", "rspack"])("%s, while it watches, finds a new action on the program's arguments", async (tool) => {
	const made = untypedProject({
		"src/flags.js": "export const words = process.argv.slice(2);",
		"src/migrate.js": 'import { words } from "./flags.js";',
		"src/job.js": jobOf("1", 'import "./migrate.js";'),
	});
	const migrate = `import { writeSync } from "node:fs";
import { words } from "./flags.js";
if (words[0] === "migrate") writeSync(1, "migrated\\n");`;
	const edit = () => made.write("src/migrate.js", migrate);
	await watchUntil(tool, made, edit, () => {
		expect(readFileSync(join(made.dir, "app.js"), "utf8")).toContain("migrated");
		const options = { cwd: made.folder, encoding: "utf8" } as const;
		expect(spawnSync(process.execPath, ["dist/app.js", "migrate"], options).stdout).toBe("migrated\n1\n");
	});
});
