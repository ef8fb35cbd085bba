// @ts-check
/**
 * A plugin for rolldown. Tracers such as `@vercel/nft` copy only the files that they find by reading a program, and Skein loads many
 * in ways that they cannot follow. This writes a module that names all of those plainly. Nothing runs it.
 */
import { posix } from "node:path";

export const TRACED = "traced-files.js";

/** Entries that no server loads. They would bring compilers into a deployment. */
const TOOLS = /^(?:esbuild|rolldown|rollup|rspack|vite|vitest|webpack|jest|testing|extend-tests)$/;
/** A package may have other files for `require` than for `import`. Tracers skip those that are not installed. */
const REQUIRED = ["piscina", "oxc-resolver", "oxc-transform", "koffi", "apache-arrow"];
const IMPORTED = ["pino", "pg", "redis", "koffi", "apache-arrow", "@aws-sdk/credential-provider-node"];

/**
 * @param {readonly string[]} entries
 * @returns {import("rolldown").Plugin}
 */
export function listForTracers(entries) {
	return {
		name: "list of files for tracers",
		generateBundle(_, bundle) {
			const reached = new Set(entries.filter((name) => !TOOLS.test(name)).map((name) => `${name}.js`));
			// Only package.json names this one.
			reached.add("internal/register-bun.js");
			for (const name of reached) {
				const file = bundle[name];
				for (const [, path = ""] of file?.type === "chunk" ? file.code.matchAll(/"([\w./-]+\.\w+)"/g) : []) {
					const named = posix.join(posix.dirname(name), path);
					if (named in bundle) reached.add(named);
				}
			}
			// Only a gateway reads types while it runs, so only its entry names the files that import the compiler.
			const compiling = new Set(["ts-morph"]);
			for (const imported of compiling)
				for (const file of Object.values(bundle))
					if (file.type === "chunk" && file.imports.includes(imported)) compiling.add(file.fileName);
			const urls = [...compiling]
				.filter((name) => reached.delete(name))
				.map((name) => `new URL("./${name}", import.meta.url);`);
			const gateway = /** @type {import("rolldown").OutputChunk} */ (bundle["gateway.js"]);
			gateway.code += `\nfunction forTracers() { ${urls.join(" ")} }\n`;
			reached.delete("gateway.js");
			const files = [...reached].sort().map((name) => {
				const path = JSON.stringify(`../${name}`);
				return /\.c?js$/.test(name) ? `import(${path});` : `new URL(${path}, import.meta.url);`;
			});
			const optional = (/** @type {string} */ load) => `try { ${load}; } catch {}`;
			/** @type {(name: string, lines: string[]) => void} */
			const emit = (name, lines) => {
				const source = `// Read by tools that trace the files of a deployment, and never run.\n${lines.join("\n")}\n`;
				this.emitFile({ type: "asset", fileName: `internal/${name}`, source });
			};
			emit(TRACED, [
				...files,
				'import("./traced-packages.cjs");',
				...IMPORTED.map((name) => optional(`await import("${name}")`)),
			]);
			emit("traced-packages.cjs", [
				'require("../require/index.cjs");',
				'require("../require/register-function.cjs");',
				...REQUIRED.map((name) => optional(`require("${name}")`)),
			]);
		},
	};
}
