/** Makes a file that TypeScript takes for CommonJS work although it runs as an ES module. */

import { extname } from "node:path";
import { pathToFileURL } from "node:url";
import type { ImportDeclaration, ImportDeclarationSpecifier, Statement, TSImportEqualsDeclaration } from "oxc-parser";
import { nearestPackage, type PackageCache } from "../project/nearest-package.js";
import type { ImportResolver } from "../reach/resolve-import.js";
import { hoistedNames, statementNames } from "../scope/find-binding.js";
import { forEachFreeReference } from "../scope/free-references.js";
import { parseModule } from "../source/parse-module.js";

const NAMES = new Set(["require", "module", "exports", "__filename", "__dirname"]);
const MAY_USE = new RegExp(`\\b(?:${[...NAMES].join("|")})\\b`);
const SCOPE = new URL("./script-scope.js", import.meta.url).href;

/**
 * Gives `__dirname`, `require` and similar variables to a file that TypeScript takes for CommonJS, but that runs as an
 * ES module because it has `import` and `export`.
 *
 * The import is written after the last line and takes effect from the start, so every character keeps its line and
 * column.
 * `isScript` is true if the compiler takes the file for CommonJS. In other files only `import x = require(…)` needs
 * these variables.
 */
export function withScriptScope(code: string, file: string, isScript: boolean): string {
	if (!MAY_USE.test(code)) return code;
	const { program } = parseModule({ code, file });
	const used = new Set<string>();
	forEachFreeReference(program, ({ name }) => void used.add(name));
	const declared = hoistedNames(program);
	for (const statement of program.body) {
		statementNames(statement, declared);
		if (statement.type !== "ImportDeclaration") continue;
		for (const { local } of statement.specifiers) declared.add(local.name);
	}
	const names = [...NAMES].filter((name) => isScript && used.has(name) && !declared.has(name));
	let text = code;
	for (const { start, end, id } of program.body.filter(isRequireImport)) {
		const written = used.has(id.name) ? `const ${code.slice(start + "import".length, end)}` : "";
		text = text.slice(0, start) + written.padEnd(end - start) + text.slice(end);
		if (written !== "" && !declared.has("require") && !names.includes("require")) names.push("require");
	}
	if (names.length === 0) return text;
	const from = `${SCOPE}?of=${encodeURIComponent(pathToFileURL(file).href)}`;
	return `${text}\nimport { ${names.join(", ")} } from ${JSON.stringify(from)};`;
}

/** True for `import fs = require("fs")`, which is not valid in an ES module without its types. */
const isRequireImport = (statement: Statement): statement is TSImportEqualsDeclaration =>
	statement.type === "TSImportEqualsDeclaration" && statement.moduleReference.type === "TSExternalModuleReference";

/** Packages have names like these. Of files of the project, Node knows all names. */
const PACKAGE = /^(?!skein(?:\/|$)|@skein\/|node:)(?:@[^/]+\/)?[\w-]/;
const MAY_IMPORT = /\bfrom\s*["'][\w@]/;

/**
 * Gives a file that TypeScript takes for CommonJS, but that runs as an ES module, what `require` would give it from
 * CommonJS packages. Of those, Node's `import` knows only the names that it can detect in their source, so
 * `import { sum } from "lodash"` would fail.
 *
 * Lines keep their numbers.
 */
export function withScriptImports(code: string, file: string, resolve: ImportResolver, packages: PackageCache): string {
	if (!MAY_IMPORT.test(code)) return code;
	const { program } = parseModule({ code, file });
	const used = new Set<string>();
	forEachFreeReference(program, ({ name }) => void used.add(name));
	let text = code;
	for (const statement of program.body.toReversed()) {
		if (statement.type !== "ImportDeclaration" || !PACKAGE.test(statement.source.value)) continue;
		const names = statement.specifiers.filter((one) => !isType(one) && used.has(one.local.name));
		if (names.length === 0 || !isScript(resolve(statement.source.value, file), packages)) continue;
		const { start, end } = statement;
		const breaks = code.slice(start, end).replace(/[^\n]+/g, "");
		text = text.slice(0, start) + asRequired(statement, names) + breaks + text.slice(end);
	}
	return text;
}

const isType = (one: ImportDeclarationSpecifier): boolean =>
	one.type === "ImportSpecifier" && one.importKind === "type";

const isScript = (path: string | undefined, packages: PackageCache): boolean =>
	path !== undefined &&
	/[\\/]node_modules[\\/]/.test(path) &&
	(extname(path) === ".cjs" || (extname(path) === ".js" && nearestPackage(path, packages).type !== "module"));

/** What the compiler would write with `esModuleInterop`. A function is its own namespace, so that it can be called. */
function asRequired({ start, source }: ImportDeclaration, names: readonly ImportDeclarationSpecifier[]): string {
	const all = `$skein${start}`;
	const isModule = `${all}?.__esModule`;
	const declared = names.map((one) => {
		const { name } = one.local;
		if (one.type === "ImportNamespaceSpecifier") {
			const copy = `Object.defineProperties({}, { ...Object.getOwnPropertyDescriptors(${all}), default: { value: ${all} } })`;
			return `${name} = typeof ${all} === "function" || ${isModule} ? ${all} : ${copy}`;
		}
		const member = one.type === "ImportDefaultSpecifier" ? "default" : nameOf(one.imported);
		if (member === "default") return `${name} = ${isModule} ? ${all}.default : ${all}`;
		return `${name} = ${all}[${JSON.stringify(member)}]`;
	});
	return `import ${all} from ${JSON.stringify(source.value)}; const ${declared.join(", ")};`;
}

const nameOf = (name: { type: string; name?: string; value?: unknown }): string => name.name ?? String(name.value);
