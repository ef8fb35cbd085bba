// @ts-check
/**
 * A plugin for rolldown. If a module names a file by its path and does not import it, this file becomes a file of the
 * output, and the path leads there. Such files are modules of worker threads, loaders, modules that are loaded only
 * when they are needed, and the files of web pages.
 */
import { existsSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { basename, extname } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";

/**
 * The forms in which files are named. The group is the name, and the function returns the code that replaces the form.
 */
const FORMS = [
	{
		pattern: /new URL\("(\.[^"]+\.(?:c?js|mjs|html|css|svg))", import\.meta\.url\)/g,
		write: (/** @type {string} */ url) => `new URL(${url})`,
	},
	{ pattern: /import\.meta\.resolve\("(@skein\/[^"]+)"\)/g, write: (/** @type {string} */ url) => url },
	{
		// The loaders of unplugin for webpack and rspack.
		pattern: /\bresolve\(import\.meta\.dirname, "([^"]+\.mjs)"\)/g,
		write: (/** @type {string} */ url) => `pathOfUrl(${url})`,
	},
	{ pattern: /\brequire\("(@skein\/[^"]+)"\)/g, write: (/** @type {string} */ url) => `require(pathOfUrl(${url}))` },
];
/** A CommonJS file of another package that needs no other file is copied without changes. */
const SCRIPT = /\brequire\.resolve\("([^"]+)"\)/g;
/** The packaged product has no such packages, so a call that loads one in another form would fail only for users. */
const UNKNOWN_FORM = /(?:\)|\brequire\w*|\.resolve)\(\s*"(@skein\/[^"]+)"/;
const PATH_OF_URL = 'import { fileURLToPath as pathOfUrl } from "node:url";\n';

/** @returns {import("rolldown").Plugin} */
export function emitNamedFiles() {
	return {
		name: "files that are named by a path",
		async transform(code, id) {
			let text = code;
			for (const { pattern, write } of FORMS) {
				for (const [whole, name = ""] of code.matchAll(pattern)) {
					const file = name.startsWith("@")
						? (await this.resolve(name, id))?.id
						: fileURLToPath(new URL(name, pathToFileURL(id)));
					if (file === undefined || !existsSync(file)) return this.error(`${id} names ${name}, which is not there`);
					const reference = this.emitFile(
						extname(file) === ".js" || file.includes("node_modules")
							? { type: "chunk", id: file, name: chunkName(name) }
							: { type: "asset", name: basename(file), source: readFileSync(file, "utf8") },
					);
					text = text.replace(whole, write(`import.meta.ROLLUP_FILE_URL_${reference}`));
				}
			}
			for (const [whole, name = ""] of code.matchAll(SCRIPT)) {
				// A package that users install is resolved where they have it.
				if ((await this.resolve(name, id))?.external) continue;
				const file = createRequire(id).resolve(name);
				const source = readFileSync(file, "utf8");
				const script = { name: `${basename(file, ".js")}.cjs`, source, originalFileName: file };
				const reference = this.emitFile({ type: "asset", ...script });
				text = text.replace(whole, `pathOfUrl(import.meta.ROLLUP_FILE_URL_${reference})`);
			}
			const [, left] = UNKNOWN_FORM.exec(text) ?? [];
			if (left !== undefined) return this.error(`${id} must load ${left} with require("${left}")`);
			if (text === code) return null;
			return { code: text.includes("pathOfUrl(") ? PATH_OF_URL + text : text, map: null };
		},
	};
}

/**
 * Chunks of packages get the name of the package. Two chunks with the same name, such as "index", would get the same
 * address.
 */
const chunkName = (/** @type {string} */ name) =>
	name.startsWith(".") ? basename(name, ".js") : name.replace(/^@skein\/|\.mjs$/g, "").replaceAll("/", "-");
