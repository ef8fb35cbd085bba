// @ts-check
/**
 * Creates what users install out of the built packages: the directory `dist` in the repository's root, which `npm pack`
 * puts into one file.
 *
 * Each file `packages/skein/src/NAME.ts` becomes the entry `skein/NAME`. This is the file `dist/NAME.js`, with its
 * types in `dist/types`. The entries share all other code of this repository, which is in `dist/internal`. Programs
 * and worker threads load the same files, and each module is in one of them only. So what a module keeps exists once in
 * a thread, whichever entry leads there.
 *
 * Users install the packages under "dependencies" in the root's package.json, so these stay outside. Those under
 * "devDependencies" become a part of `dist`, with their licences. They are small packages of which little is used.
 */
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { isBuiltin } from "node:module";
import { basename, isAbsolute, join } from "node:path";
import { fileURLToPath } from "node:url";
import { rolldown } from "rolldown";
import { asciiOnly } from "./ascii-only.mjs";
import { bundleTypes } from "./bundle-types.mjs";
import { emitNamedFiles } from "./emit-named-files.mjs";
import { importApart } from "./import-apart.mjs";
import { listForTracers } from "./list-for-tracers.mjs";
import { writeRequired } from "./write-required.mjs";

const root = fileURLToPath(new URL("..", import.meta.url));
const built = (/** @type {string} */ path) => join(root, "packages", path);
const dist = join(root, "dist");
const { dependencies, peerDependencies, devDependencies } = JSON.parse(
	readFileSync(join(root, "package.json"), "utf8"),
);

const names = readdirSync(built("skein/src"))
	.filter((file) => file.endsWith(".ts"))
	.map((file) => basename(file, ".ts"));

/** What the macro and the runtime share. The loader must not load the runtime with it. */
const WORDS = {
	name: "words",
	test: /[\\/]packages[\\/](?:kernel[\\/]dist|macros[\\/]dist[\\/]slice-query)/,
	priority: 1,
};

/**
 * The modules of other packages that became a part of `dist`, by the directory of their package. @type {Map<string,
 * Set<string>>}
 */
const taken = new Map();

/**
 * These packages do nothing when they are imported, and threads use little of them. So a module of theirs is loaded only by
 * those who use one of its names.
 */
const PASSIVE = /[\\/](?:packages[\\/](?:scheduler|transport|pool|settings)[\\/]dist|@bufbuild)[\\/]/;

/**
 * Nearly every module with functions loads these two. If it is CommonJS, it must find them linked: Node.js may abort the process
 * if a thread is ended while `require` links an ES module, and a short program ends its threads at any moment.
 */
const AT_THREAD_START = 'import "../index.js";\nimport "../register-function.js";';

rmSync(dist, { recursive: true, force: true });
await bundle();
await bundleClient();
writeFileSync(join(dist, "LICENSES.txt"), licences());
await bundleTypes({ packages: built(""), names, folder: join(dist, "types") });
writeRequired(join(dist, "require"), names);

async function bundle() {
	const build = await rolldown({
		input: {
			...Object.fromEntries(
				names.filter((name) => name !== "client").map((name) => [name, built(`skein/dist/${name}.js`)]),
			),
			// No entry exports it, and the simulation of events (tests/simulation/promises) needs it under a fixed name.
			"internal/listen-to-actor": built("actors/dist/events/listen-to-actor.js"),
			"internal/register-bun": built("macros/dist/register-bun.js"),
			"internal/skein": built("skein/bin/skein.js"),
		},
		platform: "node",
		external: staysOutside,
		treeshake: { moduleSideEffects: (id) => (PASSIVE.test(id) ? false : undefined) },
		plugins: [emitNamedFiles(), importApart()],
		logLevel: "warn",
		checks: { pluginTimings: false },
	});
	const core = await loadedBy(build, [
		built("skein/dist/index.js"),
		built("runtime/dist/thread/open-worker-channel.js"),
	]);
	const { output } = await build.write({
		dir: dist,
		format: "esm",
		entryFileNames: "[name].js",
		chunkFileNames: "internal/[name]-[hash].js",
		assetFileNames: "internal/[name][extname]",
		comments: false,
		plugins: [asciiOnly(), listForTracers(names)],
		footer: ({ name }) => (name === "thread-entry" ? AT_THREAD_START : ""),
		// Each file costs a starting thread about half a millisecond, so all that it needs is one.
		codeSplitting: { groups: [WORDS, { name: "core", test: (id) => core.has(id) }] },
	});
	await build.close();
	/** @type {Map<string, string>} */
	const places = new Map();
	for (const file of output) {
		for (const id of file.type === "chunk" ? file.moduleIds : file.originalFileNames) {
			const other = places.get(id);
			if (other !== undefined)
				throw new Error(`${id} is in two files, so its state would exist twice: ${other}, ${file.fileName}`);
			places.set(id, file.fileName);
			const directory = /^.*[\\/]node_modules[\\/](?:@[^\\/]+[\\/])?[^\\/]+/.exec(id)?.[0];
			if (directory !== undefined) taken.set(directory, (taken.get(directory) ?? new Set()).add(id));
		}
	}
}

/** `skein/client` is one file that a page can load as it is. */
async function bundleClient() {
	const build = await rolldown({ input: built("skein/dist/client.js"), platform: "neutral" });
	// Names and lines stay, for stack traces.
	const minify = { compress: { target: "es2022" }, mangle: false, codegen: { removeWhitespace: false } };
	await build.write({ file: join(dist, "client.js"), comments: false, minify });
	await build.close();
}

/** Packages with the same licence text are listed together above one copy of it. */
function licences() {
	/** @type {Map<string, string>} */
	const titles = new Map();
	for (const [directory, modules] of [...taken].sort()) {
		const { title, text } = licenceOf(directory, modules);
		titles.set(text, `${titles.get(text) ?? ""}${title}\n`);
	}
	return [...titles].map(([text, title]) => `${title}\n${text}`).join("\n\n");
}

/**
 * Returns the licence of a package, from a file or from a comment above the code.
 * @param {string} directory
 * @param {Set<string>} modules
 */
function licenceOf(directory, modules) {
	const { name, version, license } = JSON.parse(readFileSync(join(directory, "package.json"), "utf8"));
	const files = readdirSync(directory).filter((file) => /^(?:licen[cs]e|notice)/i.test(file));
	const heads = [...modules].map((file) => /^(?:\/\/.*\n)+/.exec(readFileSync(file, "utf8"))?.[0] ?? "");
	const texts = files.length > 0 ? files.map((file) => readFileSync(join(directory, file), "utf8")) : new Set(heads);
	return { title: `${name} ${version} (${license})`, text: [...texts].join("\n\n") };
}

/**
 * Whether a module stays outside. This includes what the root's package.json decides when a thread starts.
 * @param {string} id
 * @param {string | undefined} importer
 */
function staysOutside(id, importer) {
	if (isBuiltin(id)) return true;
	if (isAbsolute(id)) return false;
	const name = /^(?:@[^/]+\/)?[^./#@\0][^/]*/.exec(id)?.[0];
	if (name === undefined || name.startsWith("@skein/")) return false;
	if (name in { ...dependencies, ...peerDependencies }) return true;
	if (name in devDependencies || importer?.includes("node_modules")) return false;
	throw new Error(`the root's package.json must name ${name}: under "dependencies", if users are to install it`);
}

/**
 * Finds `modules` and all that they load. An import of a package's index counts only for the modules whose names are used.
 * @param {import("rolldown").RolldownBuild} build
 * @param {readonly string[]} modules
 */
async function loadedBy(build, modules) {
	const { output } = await build.generate({ preserveModules: true });
	const chunks = new Map(output.flatMap((one) => (one.type === "chunk" ? [[one.fileName, one]] : [])));
	const found = new Set([...chunks.values()].filter(({ moduleIds }) => moduleIds.some((id) => modules.includes(id))));
	for (const { imports } of found) for (const one of imports.flatMap((name) => chunks.get(name) ?? [])) found.add(one);
	return new Set([...found].flatMap(({ moduleIds }) => moduleIds));
}
