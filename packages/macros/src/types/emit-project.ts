/** Compiles a project with added code, or with other texts in place of some files. Stack traces still show the lines of the user's own text. */

import { basename, dirname, join, relative } from "node:path";
import remapping from "@jridgewell/remapping";
import { isInside } from "@skein/kernel";
import { ts } from "ts-morph";
import type { Additions } from "../emit/emit-registrations.js";
import { enclosingDirectory } from "../project/enclosing-directory.js";
import { readLibraries, readReferredSources } from "./project-program.js";
import { type ImportedFiles, runnableImports } from "./runnable-imports.js";
import type { EmitSource, EmittedFile, SourceOf } from "./type-engine.js";

export interface EmitSettings {
	/** The project is compiled with these options, which come from `outputOptions`. */
	readonly settings: ts.CompilerOptions;
	readonly fileOf: ImportedFiles["fileOf"];
	readonly outputOf: ImportedFiles["outputOf"];
}

export interface Declarations {
	readonly files: readonly EmittedFile[];
	/** Why some declarations could not be written. */
	readonly diagnostics: readonly ts.Diagnostic[];
}

/** Where a project is compiled to. */
export const outputDirectory = ({ outDir }: ts.CompilerOptions, configDirectory: string): string =>
	outDir ?? `${configDirectory}/dist`;

/** The options with which a project is compiled, from its own. */
export function outputOptions(options: ts.CompilerOptions, configDirectory: string): ts.CompilerOptions {
	const { tsBuildInfoFile: _, ...others } = options;
	return {
		...others,
		noEmit: false,
		noEmitOnError: false,
		emitDeclarationOnly: false,
		allowImportingTsExtensions: options.rewriteRelativeImportExtensions === true,
		declaration: true,
		sourceMap: true,
		inlineSourceMap: false,
		incremental: false,
		composite: false,
		outDir: outputDirectory(options, configDirectory),
	};
}

/**
 * TypeScript 6 writes the output from the directory of the `tsconfig.json`. A project without `outDir` may have sources
 * outside of it, which then need a `rootDir` that contains them.
 */
export function withRoot(settings: ts.CompilerOptions, sources: readonly string[]): ts.CompilerOptions {
	const { rootDir, configFilePath: config } = settings;
	if (rootDir !== undefined || typeof config !== "string") return settings;
	// The compiler leaves a JSON file outside of the root where it is.
	const isAtHome = sources.every((file) => file.endsWith(".json") || isInside(file, dirname(config)));
	return isAtHome ? settings : { ...settings, rootDir: enclosingDirectory([config, ...sources]) };
}

/**
 * Returns JavaScript and source maps. The program that has checked the project compiles all files whose text stays, which
 * takes about half the time that a new program needs.
 */
export function emitCode(
	original: ts.Program,
	how: EmitSettings,
	{ textOf, added }: { readonly textOf: SourceOf; readonly added: readonly EmittedFile[] },
): EmittedFile[] {
	const imported = importedFiles(original, how);
	const files = added.map(({ path, text }) => ({ path: join(imported.directoryOf(path), basename(path)), text }));
	const { after = [] } = runnableImports(imported);
	const compile = (program: ts.Program, name: string, source: ReturnType<SourceOf>): void => {
		const write = (path: string, text: string): void =>
			void files.push({ path, text: source === undefined ? text : completed(path, text, source) });
		const transformers = source !== undefined && "wraps" in source ? withAdditions(source, after) : { after };
		program.emit(program.getSourceFile(name), write, undefined, false, transformers);
	};
	const options = { ...how.settings, declaration: false, declarationMap: false };
	const rewritten = new Map<string, EmitSource>();
	withOptions(original, options, () => {
		for (const file of original.getSourceFiles()) {
			if (file.isDeclarationFile || original.isSourceFileFromExternalLibrary(file)) continue;
			const source = textOf(file.fileName);
			if (source !== undefined && "code" in source) rewritten.set(file.fileName, source);
			else compile(original, file.fileName, source);
		}
	});
	if (rewritten.size === 0) return files;
	const program = programWith(original, { ...options, noCheck: true }, rewritten);
	for (const [name, source] of rewritten) compile(program, name, source);
	return files;
}

/** A program that has other texts in place of some files, and the syntax trees of the original for the rest. */
function programWith(
	original: ts.Program,
	settings: ts.CompilerOptions,
	sources: ReadonlyMap<string, EmitSource>,
): ts.Program {
	const host = ts.createCompilerHost(settings);
	readReferredSources(host);
	readLibraries(host);
	const { getSourceFile, fileExists } = host;
	// A file that was read is compiled, even if it has been deleted since. So the output shows the project as it was at
	// one moment.
	host.fileExists = (name) => original.getSourceFile(name) !== undefined || fileExists(name);
	host.getSourceFile = (name, ...more) => {
		const before = original.getSourceFile(name);
		const source = sources.get(name);
		// Files that only the inserted imports need were not in the program before.
		if (source === undefined) return before ?? getSourceFile(name, ...more);
		return ts.createSourceFile(name, source.code, {
			languageVersion: settings.target ?? ts.ScriptTarget.ES2022,
			...(before?.impliedNodeFormat === undefined ? {} : { impliedNodeFormat: before.impliedNodeFormat }),
		});
	};
	return ts.createProgram({
		rootNames: original.getRootFileNames(),
		options: settings,
		host,
		projectReferences: original.getProjectReferences() ?? [],
	});
}

/** Adds JavaScript to a file while it is compiled. `after` is what else is done to the output. */
function withAdditions(
	{ first, wraps }: Additions,
	after: NonNullable<ts.CustomTransformers["after"]>,
): ts.CustomTransformers {
	const { factory } = ts;
	// The compiler prints a name as it is, and counts its length in the source map.
	const asItIs = (code: string): ts.Expression => factory.createIdentifier(code);
	const wrapCalls: ts.TransformerFactory<ts.SourceFile> = (context) => (file) => {
		// The calls and the nodes both come in source order.
		let next = 0;
		const visit = (node: ts.Node): ts.Node => {
			const wrap = wraps[next];
			if (wrap === undefined || node.pos > wrap.start || node.end < wrap.end) return node;
			if (!ts.isCallExpression(node) || node.end !== wrap.end) return ts.visitEachChild(node, visit, context);
			next += 1;
			return factory.createCallExpression(asItIs(wrap.callee), undefined, [node, asItIs(wrap.argument)]);
		};
		return ts.visitEachChild(file, visit, context);
	};
	const addFirst: ts.TransformerFactory<ts.SourceFile> = () => (file) => {
		const { statements } = file;
		const at = statements.findIndex((one) => !ts.isExpressionStatement(one) || !ts.isStringLiteral(one.expression));
		const added = first.map((code) => factory.createExpressionStatement(asItIs(code)));
		const all = factory.createNodeArray(statements.toSpliced(at, 0, ...added));
		return factory.updateSourceFile(file, ts.setTextRange(all, statements));
	};
	return { before: [wrapCalls], after: [...after, addFirst] };
}

/** Declarations need the types of all exports, so they come from the program that has checked the user's own text. */
export function emitDeclarations(program: ts.Program, how: EmitSettings): Declarations {
	const files: EmittedFile[] = [];
	const transformers = runnableImports(importedFiles(program, how));
	const { diagnostics } = withOptions(program, how.settings, () =>
		program.emit(undefined, (path, text) => files.push({ path, text }), undefined, true, transformers),
	);
	return { files, diagnostics };
}

function importedFiles(program: ts.Program, { settings, fileOf, outputOf }: EmitSettings): ImportedFiles {
	return {
		fileOf,
		outputOf,
		directoryOf: (file) => join(settings.outDir!, relative(settings.rootDir ?? rootOf(program), dirname(file))),
		isScript: (file) => becomesScript(file, settings),
	};
}

/** The compiler takes no options for its output alone. It reads those of the program when it writes. */
function withOptions<T>(program: ts.Program, settings: ts.CompilerOptions, work: () => T): T {
	// The program keeps what it finds, so it must check with its own options first.
	program.getSemanticDiagnostics();
	const options = program.getCompilerOptions();
	const before = Object.keys(settings).map((name) => [name, options[name]]);
	Object.assign(options, settings);
	try {
		return work();
	} finally {
		Object.assign(options, Object.fromEntries(before));
	}
}

/** The directory that becomes the output directory. The compiler's declarations do not have this method. */
const rootOf = (program: ts.Program): string =>
	(program as unknown as { getCommonSourceDirectory(): string }).getCommonSourceDirectory();

/** With `node16` and later, the compiler decides for each file, as Node does. */
export function becomesScript({ impliedNodeFormat }: ts.SourceFile, { module, target }: ts.CompilerOptions): boolean {
	const kind =
		module ?? ((target ?? ts.ScriptTarget.ES2022) >= ts.ScriptTarget.ES2015 ? undefined : ts.ModuleKind.CommonJS);
	if (kind === undefined || kind < ts.ModuleKind.Node16 || kind > ts.ModuleKind.NodeNext) {
		return kind === ts.ModuleKind.CommonJS;
	}
	return impliedNodeFormat === ts.ModuleKind.CommonJS;
}

function completed(path: string, text: string, source: EmitSource | Additions): string {
	if ("map" in source && /\.[cm]?js\.map$/.test(path)) return composed(text, source);
	if (!/\.[cm]?jsx?$/.test(path)) return text;
	// The comment that names the source map must stay last.
	const end = text.lastIndexOf("\n//# sourceMappingURL=");
	return text.slice(0, end) + source.codecs + text.slice(end);
}

function composed(text: string, source: EmitSource): string {
	const outer = JSON.parse(text) as { sources: string[] };
	const map = remapping(outer as never, (_file, context) => (context.depth === 1 ? (source.map as never) : null));
	return JSON.stringify({ ...map, sources: outer.sources });
}
