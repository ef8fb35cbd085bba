/**
 * Describes all distributed functions of a project with their types. The lock, the manifest, codecs and diagnostics are
 * made from this.
 */
import { type Contract, contractOf } from "../contract/contract-of.js";
import type { Capture, FunctionKind } from "../find/found-function.js";
import { createIdIndex } from "../id-index.js";
import { type NamedFunction, type ScannedSource, scanSource, unregisteredMethods } from "../scan-source.js";
import { evaluateLiteral } from "../source/literals.js";
import type { Span } from "../source/position.js";
import type { DescribedSignature, TypeEngine } from "../types/type-engine.js";
import type { ItemModel, TypeModel } from "../types/type-model.js";
import { isUserFile, nearestPackage, type PackageCache } from "./nearest-package.js";

export interface ProjectFunction {
	readonly id: string;
	/** For a default export: the id that it has if other files of the package have one, too. */
	readonly fullId: string | undefined;
	/** `fib`, `Images.thumbnail` or `default`. For a closure, `main~3f9a2c1b`. */
	readonly name: string;
	readonly kind: FunctionKind;
	/** How many of the first arguments were captured by a closure. They are not in the text of the signature. */
	readonly captured: number;
	readonly file: string;
	readonly line: number;
	readonly column: number;
	/** The position of the function's own syntax. */
	readonly span: Span;
	/** The options, as far as they are literals. */
	readonly options: Readonly<Record<string, unknown>>;
	readonly optionsSpan: Span | undefined;
	readonly signature: DescribedSignature;
	readonly contract: Contract;
}

export interface ProjectFile {
	readonly file: string;
	readonly packageName: string;
	readonly packageDirectory: string;
	readonly scanned: ScannedSource;
	readonly functions: readonly ProjectFunction[];
}

/**
 * Returns the files that have distributed functions or error classes. The ids are those of the syntactic pass, which
 * uses the same code.
 * @throws SKEIN_MACRO_SYNTAX, SKEIN_MACRO_UNSUPPORTED, SKEIN_MACRO_CLASH and the other errors of that pass
 */
export function describeProject(engine: TypeEngine, cache?: DescribeCache): ProjectFile[] {
	const packages: PackageCache = new Map();
	const index = createIdIndex();
	const ambient = engine.ambient();
	const files = engine.files().flatMap((file) => {
		if (!isUserFile(file)) return [];
		const described =
			cache === undefined
				? describeFile(engine, file, packages)
				: describeCached(engine, file, { packages, cache, ambient });
		if (described === undefined) return [];
		index.record(file, described.scanned.functions);
		return [described];
	});
	return withFullIds(files);
}

/** Gives default exports their full ids if several files of a package have one. */
function withFullIds(files: readonly ProjectFile[]): ProjectFile[] {
	const counts = new Map<string, number>();
	for (const { id } of files.flatMap((one) => one.functions)) counts.set(id, (counts.get(id) ?? 0) + 1);
	const isShared = ({ id, fullId }: ProjectFunction): boolean => fullId !== undefined && counts.get(id) !== 1;
	return files.map((file) => {
		if (!file.functions.some(isShared)) return file;
		return { ...file, functions: file.functions.map((one) => (isShared(one) ? { ...one, id: one.fullId! } : one)) };
	});
}

/** Earlier results, by file. Code that describes a project repeatedly should keep one cache. */
export type DescribeCache = Map<
	string,
	{ readonly texts: ReadonlyMap<string, string>; readonly described: ProjectFile | undefined }
>;

interface Memory {
	readonly packages: PackageCache;
	readonly cache: DescribeCache;
	readonly ambient: readonly string[];
}

/**
 * A file is described again if its text has changed, or the text of a file that it imports directly or indirectly, or
 * that of a file with global declarations.
 */
function describeCached(
	engine: TypeEngine,
	file: string,
	{ packages, cache, ambient }: Memory,
): ProjectFile | undefined {
	const known = cache.get(file);
	if (known?.described === undefined) {
		// A file without functions does not get any because an imported file has changed.
		if (known?.texts.get(file) === engine.read(file)) return undefined;
	} else {
		const now = textsOf(engine, [file, ...ambient]);
		if (now.size === known.texts.size && [...now].every(([name, text]) => known.texts.get(name) === text)) {
			return known.described;
		}
	}
	cache.delete(file);
	const described = describeFile(engine, file, packages);
	cache.set(file, {
		texts: described === undefined ? new Map([[file, engine.read(file)]]) : textsOf(engine, [file, ...ambient]),
		described,
	});
	return described;
}

/** The texts of these files, and of all files of the project that they import, also indirectly. */
export function textsOf(engine: TypeEngine, files: readonly string[]): Map<string, string> {
	const texts = new Map<string, string>();
	const visit = (one: string): void => {
		if (texts.has(one)) return;
		texts.set(one, engine.read(one));
		for (const imported of engine.imports(one)) visit(imported);
	};
	for (const file of files) visit(file);
	return texts;
}

function describeFile(engine: TypeEngine, file: string, packages: PackageCache): ProjectFile | undefined {
	const { name: packageName, folder: packageDirectory } = nearestPackage(file, packages);
	const scanned = scanSource({ code: engine.read(file), file, packageName, packageDirectory });
	if (scanned === undefined) return undefined;
	// A class of actors has no types of its own. Its methods do.
	const typed = scanned.functions.filter(({ kind }) => kind !== "actor");
	const signatures = engine.signatures(
		file,
		typed.map(({ fn }) => fn),
	);
	const own = typed.map((found, at) => {
		const captures = found.registration.how === "lift" ? found.registration.captures : [];
		const types = engine.valueTypes(
			file,
			captures.map(({ span }) => span),
		);
		return describeFunction(file, found, withCaptures(signatures[at]!, captures, types));
	});
	const inherited = scanned.functions.flatMap((found) => describeInherited(engine, file, found));
	return { file, packageName, packageDirectory, scanned, functions: [...own, ...inherited] };
}

/** The methods that have no contract, because their class registers itself. */
export const describeUnregistered = (engine: TypeEngine, { file, scanned }: ProjectFile): ProjectFunction[] =>
	unregisteredMethods(scanned).map((found) => describeFunction(file, found, engine.signatures(file, [found.fn])[0]!));

/** The inherited methods of an actor. They are at the position of its class. */
function describeInherited(engine: TypeEngine, file: string, actor: NamedFunction): ProjectFunction[] {
	if (actor.kind !== "actor" || actor.registration.how === "itself") return [];
	return engine.inheritedMethods(file, actor.fn).map(({ name, signature }) => {
		const method = { id: `${actor.id}#${name}`, name: `${actor.name}#${name}`, kind: "method" } as const;
		return describeFunction(file, { ...actor, ...method }, signature);
	});
}

function describeFunction(file: string, found: NamedFunction, signature: DescribedSignature): ProjectFunction {
	const { id, fullId, name, kind, line, column, fn, options, registration } = found;
	const evaluated = options === undefined ? {} : evaluateLiteral(options);
	return {
		id,
		fullId,
		name,
		kind,
		captured: registration.how === "lift" ? registration.captures.length : 0,
		file,
		line,
		column,
		span: fn,
		options: typeof evaluated === "object" && evaluated !== null ? (evaluated as Record<string, unknown>) : {},
		optionsSpan: options === undefined ? undefined : { start: options.start, end: options.end },
		signature,
		contract: contractOf(signature),
	};
}

/** The signature of a lifted closure: the captured values come before its own parameters. */
function withCaptures(
	signature: DescribedSignature,
	captures: readonly Capture[],
	types: readonly TypeModel[],
): DescribedSignature {
	if (captures.length === 0) return signature;
	const items = types.map((type): ItemModel => ({ type, optional: false }));
	const { parameters } = signature;
	return {
		...signature,
		parameters: { ...parameters, items: [...items, ...parameters.items] },
		names: [...captures, ...signature.names],
	};
}
