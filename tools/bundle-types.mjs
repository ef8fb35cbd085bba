// @ts-check
/**
 * Writes the declarations of the entries of `skein`: a file for each entry, and a few that they share. Hundreds of small files would take
 * four times the space on a disk. The directory counts as CommonJS, whose types TypeScript lets both kinds of modules
 * import. `import` gets `NAME.d.mts`, which only re-exports `NAME.d.ts`. So a class is one type in a program with both
 * kinds of modules.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { dirname, isAbsolute, join, relative, sep } from "node:path";
import { rollup } from "rollup";
import { dts } from "rollup-plugin-dts";
import { refuseInternal, stripInternal } from "./strip-internal.mjs";

const OURS = /(?<=\b(?:from|import|module)\s*\(?\s*")(?:@skein\/|#)[^"]+(?=")/g;

/** These entries have no types to give, and types of ours that no entry exports stay private. */
const EXPECTED = /^Generated an empty chunk|still references private shared type exports/;

/**
 * @param {object} options
 * @param {string} options.packages the directory of the built packages
 * @param {readonly string[]} options.names the entries
 * @param {string} options.folder
 */
export async function bundleTypes({ packages, names, folder }) {
	const entries = names.map((name) => [name, join(packages, "skein/dist", `${name}.d.ts`)]);
	// Entries add methods to an interface of this module, so it keeps its name.
	const verbs = typesOf("@skein/runtime/verbs");
	const build = await rollup({
		input: { ...Object.fromEntries(entries), "internal/verbs": verbs },
		plugins: [{ name: "packages of ours", load: withRelativePaths }, dts()],
		external: (id) => /^[^./#\0]/.test(id) && !isAbsolute(id),
		onwarn: ({ message }) => {
			if (!EXPECTED.test(message)) throw new Error(message);
		},
	});
	const { output } = await build.write({
		dir: folder,
		entryFileNames: "[name].d.ts",
		chunkFileNames: ({ name }) => `internal/${name.replace(/\.d$/, "")}.d.ts`,
	});
	await build.close();
	for (const file of output) if (file.type === "chunk") refuseInternal(file.code);
	for (const name of names) writeFileSync(join(folder, `${name}.d.mts`), `export * from "./${name}.js";\n`);
	writeFileSync(join(folder, "package.json"), '{ "type": "commonjs" }\n');
	// TypeScript lets a program add to an interface of another module only if the module exports it in this way.
	const extend = join(folder, "extend.d.ts");
	writeFileSync(extend, readFileSync(extend, "utf8").replace("export { PlaceVerbs } from", "export * from"));

	function withRelativePaths(/** @type {string} */ file) {
		return stripInternal(readFileSync(file, "utf8")).replace(OURS, (name) => {
			const path = relative(dirname(file), typesOf(name)).split(sep).join("/");
			return `./${path.replace(/\.d\.ts$/, ".js")}`;
		});
	}

	function typesOf(/** @type {string} */ specifier) {
		if (specifier.startsWith("#")) {
			const { imports } = JSON.parse(readFileSync(join(packages, "skein/package.json"), "utf8"));
			return join(packages, "skein", imports[specifier].types);
		}
		const [, name = "", entry = ""] = /^@skein\/([^/]+)(.*)$/.exec(specifier) ?? [];
		const { exports } = JSON.parse(readFileSync(join(packages, name, "package.json"), "utf8"));
		return join(packages, name, exports[`.${entry}`].types);
	}
}
