/** Compiles a project into JavaScript with the macro applied and codecs included, declarations, and the manifest. */

import { chmodSync, mkdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { retryWhileOpenSync, SkeinError, withoutStack, withSlashes } from "@skein/kernel";
import { wireName } from "../contract/contract-of.js";
import type { GeneratedTypes } from "../emit/emit-registrations.js";
import { shareCodecs } from "../emit/shared-codecs.js";
import { generateCodec, generateMethodCodec } from "../generate/generate-codec.js";
import { createIdIndex } from "../id-index.js";
import { compatibleContracts } from "../lock/compare-lock.js";
import type { Lock } from "../lock/lock.js";
import { manifestOf, sourceHash } from "../manifest/manifest.js";
import { transformForCompiler } from "../transform-source.js";
import type { EmittedFile, SourceOf, TypeEngine } from "../types/type-engine.js";
import type { ProjectFile, ProjectFunction } from "./describe-project.js";
import { enclosingDirectory } from "./enclosing-directory.js";
import { nearestPackage, type PackageCache } from "./nearest-package.js";

export interface BuildInput {
	readonly engine: TypeEngine;
	/** The path of the `tsconfig.json`. */
	readonly config: string;
	readonly described: readonly ProjectFile[];
	/** The files of the projects that this one refers to. The manifest lists their functions, too. */
	readonly referred?: readonly ProjectFile[];
	readonly lock: Lock | undefined;
}

/** Returns all files to be written, the manifest last. It writes nothing itself, so a failed build leaves no files behind. */
export function buildProject({ engine, config, described, lock, referred = [] }: BuildInput): EmittedFile[] {
	const directory = dirname(config);
	const own = described.flatMap((one) => one.functions);
	const types = generateAllTypes(own, lock);
	const byFile = new Map(described.map((one) => [one.file, one]));
	const index = createIdIndex();
	const shared = placeCodecs(engine, described, types);
	const textOf: SourceOf = (file) => {
		const one = byFile.get(file);
		if (one === undefined) return undefined;
		const importOf = (codec: string): string | undefined => shared.importOf(file, codec);
		const input = { packageName: one.packageName, types, index, importOf };
		return transformForCompiler(one.scanned, input, isScript(engine, one));
	};
	const emitted = engine.emit(textOf, shared.files);
	const listed = [...referred, ...described].filter((one) => one.functions.length > 0);
	const functions = listed.flatMap((one) => one.functions);
	const sources = [...new Set(listed.map(({ scanned }) => sourceHash(scanned.module.code)))].sort();
	const manifest = `${JSON.stringify({ ...manifestOf(functions, directory), sources }, null, "\t")}\n`;
	const output = emitted.length === 0 ? directory : enclosingDirectory(emitted.map(({ path }) => path));
	return [...emitted, { path: join(output, "skein.manifest.json"), text: manifest }];
}

interface PlacedCodecs {
	/** With paths among the sources. */
	readonly files: readonly EmittedFile[];
	importOf(file: string, codec: string): string | undefined;
}

/**
 * Modules share codecs if their output is of one package and has one extension and format. The codecs have these, too, and
 * are in the directory that has all output of the package. So whatever copies or publishes that output takes them along.
 */
function placeCodecs(
	engine: TypeEngine,
	described: readonly ProjectFile[],
	types: ReadonlyMap<string, GeneratedTypes>,
): PlacedCodecs {
	const packages: PackageCache = new Map();
	const kindOf = (file: string): string => {
		const { folder, type } = nearestPackage(file, packages);
		return `${type} ${folder}`;
	};
	const sources = Map.groupBy(engine.files(), kindOf);
	const files: EmittedFile[] = [];
	const paths = new Map<string, ReadonlyMap<string, string>>();
	const formOf = (one: ProjectFile): string => `${isScript(engine, one)} ${extensionOf(one.file)} ${kindOf(one.file)}`;
	for (const group of Map.groupBy(described, formOf).values()) {
		const { file } = group[0]!;
		const directory = enclosingDirectory(sources.get(kindOf(file))!);
		const placed = new Map<string, string>();
		for (const [codec, { name, text }] of shareCodecs(group, types, isScript(engine, group[0]!))) {
			const path = join(directory, name + extensionOf(file));
			placed.set(codec, path);
			files.push({ path, text });
		}
		for (const one of group) paths.set(one.file, placed);
	}
	return {
		files,
		importOf(file, codec) {
			const path = paths.get(file)?.get(codec);
			return path && withSlashes(relative(dirname(file), path)).replace(/^(?!\.\.\/)/, "./");
		},
	};
}

/** Returns true if the output for a file is CommonJS: either the source is CommonJS already, or the compiler turns it into that. */
const isScript = (engine: TypeEngine, { file, scanned }: ProjectFile): boolean =>
	scanned.module.isScript || engine.becomesScript(file);

/** The extension of the JavaScript for a source. */
const extensionOf = (file: string): string => `.${/\.([cm])[jt]s$/.exec(file)?.[1] ?? ""}js`;

/** The generated parts by the ids of the functions. The codec for the same types is generated once. */
export function generateAllTypes(
	functions: readonly ProjectFunction[],
	lock: Lock | undefined,
): Map<string, GeneratedTypes> {
	const codecs = new Map<string, string>();
	return new Map(functions.map((one) => [one.id, generateTypes(one, lock, codecs)]));
}

/** @param codecs those that were generated already */
export function generateTypes(
	one: ProjectFunction,
	lock: Lock | undefined,
	codecs = new Map<string, string>(),
): GeneratedTypes {
	const { hash, signature } = one.contract;
	const generate = one.kind === "method" ? generateMethodCodec : generateCodec;
	// The hash is not enough, because a codec also depends on the order in which members are declared.
	const key = JSON.stringify([generate.name, hash, signature], (_, part) =>
		typeof part === "bigint" ? `${part}` : part,
	);
	const codec = codecs.get(key) ?? generate(signature);
	codecs.set(key, codec);
	const { serves, calls } = compatibleContracts(lock, one);
	// Programs with version 1 of the encoding use the generic encoding for their calls, and are called in it.
	const withEncodings = (earlier: readonly string[]): string[] => [
		hash,
		...earlier.flatMap((other) => [wireName(other), other]),
	];
	return {
		contract: wireName(hash),
		serves: withEncodings(serves),
		calls: withEncodings(calls),
		codec,
	};
}

interface Change extends EmittedFile {
	/** The earlier text. Undefined if there was no file. */
	readonly before: string | undefined;
	readonly tempPath: string;
}

/**
 * Writes files as a set. Each one is first written next to its final path. Only when all were written, they are renamed
 * in order.
 *
 * If one of them cannot be written, all paths get their earlier contents back. Nobody ever reads half a file, but a process that
 * reads several files during the renaming may see old and new ones together.
 * Returns how many files were written. Of several with one path, the last counts. Files whose text has not changed are left alone.
 * @throws SKEIN_MACRO_PROJECT if one cannot be written; then none is
 */
export function writeFiles(files: readonly EmittedFile[]): number {
	const changes = [...new Map(files.map((file) => [file.path, file])).values()]
		.map((file): Change => ({ ...file, before: readBefore(file.path), tempPath: `${file.path}.${process.pid}.tmp` }))
		.filter(({ text, before }) => text !== before);
	const renamed: Change[] = [];
	let file = "";
	try {
		for (const change of changes) {
			file = change.path;
			writeTemporary(change, change.text);
		}
		for (const change of changes) {
			file = change.path;
			retryWhileOpenSync(() => renameSync(change.tempPath, change.path));
			renamed.push(change);
		}
	} catch (cause) {
		const lost = renamed.filter((change) => !putBack(change)).map(({ path }) => path);
		for (const { tempPath } of changes) attempt(() => rmSync(tempPath, { force: true }));
		const rest =
			lost.length === 0
				? "the previous output is unchanged"
				: `build again, because ${lost.join(", ")} could not be rolled back`;
		const what = `${file} cannot be written (${(cause as Error).message}); ${rest}`;
		throw withoutStack(new SkeinError("SKEIN_MACRO_PROJECT", what, { cause, details: { file } }));
	}
	return changes.length;
}

function writeTemporary({ path, tempPath }: Change, text: string): void {
	mkdirSync(dirname(path), { recursive: true });
	writeFileSync(tempPath, text);
	// npm makes the `bin` of a package executable only when it links it. Some file systems have no permissions.
	attempt(() => chmodSync(tempPath, statSync(path).mode));
}

function putBack(change: Change): boolean {
	return attempt(() => {
		if (change.before === undefined) return rmSync(change.path);
		writeTemporary(change, change.before);
		retryWhileOpenSync(() => renameSync(change.tempPath, change.path));
	});
}

function attempt(work: () => void): boolean {
	try {
		work();
		return true;
	} catch {
		return false;
	}
}

function readBefore(path: string): string | undefined {
	try {
		return readFileSync(path, "utf8");
	} catch {
		return undefined;
	}
}
