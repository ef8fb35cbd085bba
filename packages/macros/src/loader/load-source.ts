/**
 * Produces the source that Node.js gets in place of a user's file: the macro is applied, types are removed, and a source map leads back
 * to the user's lines.
 */

import { readFileSync } from "node:fs";
import { extname } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import remapping from "@jridgewell/remapping";
import { decodeText, isUtf8 } from "@skein/kernel";
import type { ImportDeclaration, ImportSpecifier } from "oxc-parser";
import { formatDiagnostic } from "../diagnose/diagnostic.js";
import { leftOutWarning } from "../diagnose/find-left-out.js";
import { warnOfSkippedSetUp } from "../diagnose/find-skipped-set-up.js";
import { createIdIndex, type IdIndex } from "../id-index.js";
import { isLoggingLoads, logSourceMap } from "../load-log.js";
import { readSource } from "../loaded-sources.js";
import { type CompilerOptionsCache, compilerOptionsFor } from "../project/compiler-options.js";
import {
	isRuntimeBuild,
	isTypeScript,
	isUserFile,
	nearestPackage,
	type PackageCache,
} from "../project/nearest-package.js";
import { createImportResolver } from "../reach/resolve-import.js";
import { forEachFreeReference } from "../scope/free-references.js";
import { sliceAsked } from "../slice-query.js";
import { parseModule } from "../source/parse-module.js";
import { field, forEachChild, type SyntaxNode } from "../source/syntax-node.js";
import { type TransformResult, transformSource } from "../transform-source.js";
import { withScriptImports, withScriptScope } from "./as-script.js";
import { stripTypes } from "./strip-types.js";

export interface LoadedSource {
	readonly format: ModuleFormat;
	readonly source: string;
}

/** `undefined` if Node should load the file itself. `format` is what Node takes the file for, if it knows. */
export type SourceLoader = (url: string, options: LoadOptions) => LoadedSource | undefined;

export interface LoadOptions {
	readonly format: string | null | undefined;
	/** True if the program's entry imports the file without using a name from it, and this is a thread. */
	readonly isForEffect: boolean;
	/** True for the file with which the program was started. */
	readonly isEntry: boolean;
}

/** With `inThread`, the program is running already. */
export function createSourceLoader({ inThread }: { readonly inThread: boolean }): SourceLoader {
	const load = createUnloggedLoader(inThread);
	if (!isLoggingLoads) return load;
	return (url, options) => {
		const loaded = load(url, options);
		if (loaded !== undefined) logSourceMap(fileURLToPath(url), loaded.source, inThread);
		return loaded;
	};
}

function createUnloggedLoader(inThread: boolean): SourceLoader {
	const packages: PackageCache = new Map();
	const configs: CompilerOptionsCache = new Map();
	const index = createIdIndex();
	const resolve = createImportResolver();
	return (url, { format, isForEffect, isEntry }) => {
		if (!url.startsWith("file:")) return undefined;
		const file = fileURLToPath(url);
		if (!isUserFile(file)) return undefined;
		const { name, folder, type } = nearestPackage(file, packages);
		if (isTypeScript(file)) {
			const original = decodeText(readSource(file));
			const made = moduleFormat(file, original, type);
			const result = applyMacro({
				url,
				code: original,
				packageName: name,
				packageDirectory: folder,
				index,
				leavesStrays: inThread,
				isInThread: inThread,
				isForEffect,
				isEntry,
				...(made === "commonjs" ? { moduleUrl: () => "__filename" } : {}),
			});
			const compilerOptions = compilerOptionsFor(file, configs);
			const isScript = file.endsWith(".cts") || (type !== "module" && !file.endsWith(".mts"));
			const text = result?.code ?? original;
			const imported = made === "module" && isScript ? withScriptImports(text, file, resolve, packages) : text;
			const code = made === "module" ? withScriptScope(imported, file, isScript) : text;
			const source = stripTypes({
				code: compilerOptions.emitDecoratorMetadata === true ? loosenTypeImports(code, file) : code,
				file,
				format: made,
				compilerOptions,
				map: result?.map,
				original,
			});
			return { format: made, source };
		}
		const isSlice = sliceAsked(url);
		const isCode = format === "module" || format === "commonjs" || format === null || format === undefined;
		if ((!isCode && !isSlice) || isRuntimeBuild(file, name)) return undefined;
		const bytes = readSource(file);
		const code = decodeText(bytes);
		const result = applyMacro({
			url,
			code,
			packageName: name,
			packageDirectory: folder,
			index,
			leavesStrays: inThread || format === "commonjs",
			isInThread: inThread,
			isForEffect,
			isEntry,
		});
		if (result !== undefined) {
			// Functions that `distributed(…)` declares are found while the file runs as it is.
			if (result.isScript && !isSlice && result.functions.every(({ kind }) => kind === "call")) return undefined;
			const source = withInlineMap(result, code, file);
			if (!result.isScript) return { format: "module", source };
			return isSlice ? { format: "module", source: runningScript(file, source) } : { format: "commonjs", source };
		}
		// Node reads every file as UTF-8.
		return isUtf8(bytes) || format === "commonjs" ? undefined : { format: "module", source: code };
	};
}

const RUN_SCRIPT = new URL("./run-script.js", import.meta.url).href;

/** A module that runs a slice of a CommonJS file. Only Node's own CommonJS loader can do that well. */
const runningScript = (file: string, source: string): string =>
	`import { runScript } from ${JSON.stringify(RUN_SCRIPT)}; export default runScript(${JSON.stringify(file)}, ${JSON.stringify(source)});`;

interface MacroInput {
	readonly url: string;
	readonly code: string;
	readonly packageName: string;
	readonly packageDirectory: string;
	readonly index: IdIndex;
	readonly leavesStrays: boolean;
	readonly isInThread: boolean;
	readonly moduleUrl?: () => string;
	readonly isForEffect: boolean;
	readonly isEntry: boolean;
}

function applyMacro({ url, ...input }: MacroInput): TransformResult | undefined {
	const result = transformSource({ ...input, file: url, slice: sliceAsked(url) });
	for (const one of result?.leftOut ?? [])
		console.warn(formatDiagnostic(leftOutWarning(fileURLToPath(url), one), input.code));
	for (const one of result?.warnings ?? []) console.warn(formatDiagnostic(one, input.code));
	if (input.isEntry && !input.isInThread) warnOfSkippedSetUp(fileURLToPath(url));
	return result;
}

function withInlineMap({ code, map }: TransformResult, original: string, file: string): string {
	const text = Buffer.from(originalMap(map, original, file)).toString("base64");
	// If there are two such comments, the last one counts.
	return `${code}\n//# sourceMappingURL=data:application/json;charset=utf-8;base64,${text}`;
}

export type ModuleFormat = "module" | "commonjs";

const EXPORTS_ONE_VALUE = /^\s*export\s*=/m;
const ES_SYNTAX = /^\s*(?:import|export)\b(?!\s+[\w$]+\s*=\s*require\s*\()|\bimport\.meta\b/m;

/**
 * A file with `import` or `export` always runs as an ES module, so top-level `await` works in it. If the compiler takes
 * it for CommonJS, it also gets `require` and `__dirname`. For a file without them, the package decides.
 */
function moduleFormat(file: string, code: string, packageType: string | undefined): ModuleFormat {
	const extension = extname(file);
	if (extension === ".mts") return "module";
	if (EXPORTS_ONE_VALUE.test(code)) return "commonjs";
	if (ES_SYNTAX.test(code)) return "module";
	return packageType === "module" && extension !== ".cts" ? "module" : "commonjs";
}

const MODULE = "__skein_types";

/**
 * With `emitDecoratorMetadata`, the types in the constructor of a decorated class become values. A single file does not
 * show whether such an import is a class or an interface, and an interface does not exist at run time. So the name is
 * read from its module in a way that allows it to be missing.
 */
function loosenTypeImports(code: string, file: string): string {
	if (!code.includes("@") || !/\bimport\b/.test(code)) return code;
	const { program } = parseModule({ code, file });
	const typeNames = new Set<number>();
	collectTypeNames(program, typeNames);
	const asValue = new Set<string>();
	const asMetadata = new Set<string>();
	forEachFreeReference(program, ({ name, node }) => (typeNames.has(node.start) ? asMetadata : asValue).add(name));
	const isLoose = (one: SyntaxNode): one is ImportSpecifier => {
		if (one.type !== "ImportSpecifier" || field(one, "importKind") === "type") return false;
		const { name } = (one as ImportSpecifier).local;
		return asMetadata.has(name) && !asValue.has(name);
	};
	let text = code;
	const imports = program.body.filter(
		(statement): statement is ImportDeclaration =>
			statement.type === "ImportDeclaration" && statement.importKind !== "type",
	);
	imports.reverse().forEach((statement, at) => {
		const loose = statement.specifiers.filter(isLoose);
		if (loose.length === 0) return;
		const from = code.slice(statement.source.start, statement.source.end);
		const found = loose.map(({ imported, local }) => {
			const name = imported.type === "Literal" ? imported.value : imported.name;
			return `var ${local.name} = ${MODULE}${at}[${JSON.stringify(name)}];`;
		});
		const named = statement.specifiers.filter((one) => one.type === "ImportSpecifier");
		const open = code.lastIndexOf("{", named[0]!.start) + 1;
		const close = code.indexOf("}", named.at(-1)!.end);
		const kept = named.filter((one) => !loose.includes(one)).map(({ start, end }) => code.slice(start, end));
		const breaks = code.slice(open, close).replace(/[^\n]+/g, "");
		const added = `;import * as ${MODULE}${at} from ${from}; ${found.join(" ")}`;
		text = `${text.slice(0, open)} ${kept.join(", ")} ${breaks}${text.slice(close, statement.end)}${added}${text.slice(statement.end)}`;
	});
	return text;
}

function collectTypeNames(node: SyntaxNode, into: Set<number>): void {
	if (node.type === "TSTypeReference") {
		let name = field(node, "typeName") as SyntaxNode;
		while (name.type === "TSQualifiedName") name = field(name, "left") as SyntaxNode;
		into.add(name.start);
	}
	forEachChild(node, (child) => collectTypeNames(child, into));
}

const COMMENT = /\/\/# sourceMappingURL=(\S+)\s*$/m;
const INLINE = /^data:application\/json[^,]*;base64,(.*)$/s;

/**
 * Extends the source map of a compiled file to the original source, if the compiled file refers to one.
 * Returns the map as JSON, with URLs as sources. `file` is the compiled file, and `code` is its text.
 */
function originalMap(map: object, code: string, file: string): string {
	const url = pathToFileURL(file);
	const compiled = readMap(code, url);
	const own = { ...map, sources: [url.href] };
	if (compiled === undefined) return JSON.stringify(own);
	return remapping(own as never, (_source, context) => (context.depth === 1 ? (compiled as never) : null)).toString();
}

/** Undefined if there is no readable map. Lines of the compiled file are better than an error. */
function readMap(code: string, url: URL): object | undefined {
	const target = COMMENT.exec(code)?.[1];
	if (target === undefined) return undefined;
	try {
		const inline = INLINE.exec(target)?.[1];
		const place = inline === undefined ? new URL(target, url) : url;
		const text =
			inline === undefined ? readFileSync(fileURLToPath(place), "utf8") : Buffer.from(inline, "base64").toString();
		const map = JSON.parse(text) as { sources: string[]; sourceRoot?: string };
		const root = new URL(map.sourceRoot === undefined ? "." : `${map.sourceRoot.replace(/\/?$/, "/")}`, place);
		return { ...map, sourceRoot: undefined, sources: map.sources.map((source) => new URL(source, root).href) };
	} catch {
		return undefined;
	}
}
