/**
 * The macro as one plugin for all bundlers.
 *
 * B1  The runtime stays out of the bundle, because its threads start from files of its own.
 * B2  Threads load files of their own, which the bundler creates from the modules in which functions are declared:
 *     another entry in webpack and rspack, chunks in rollup, rolldown and vite, and a second build in esbuild.
 * B3  A module with functions depends on the files from which their types come. Bundlers do not know these, because
 *     imports of types are removed, so the plugin adds them as dependencies.
 */
import { existsSync } from "node:fs";
import { resolve, sep } from "node:path";
import { SkeinError, withoutStack } from "@skein/kernel";
import type { UnpluginBuildContext, UnpluginContext, UnpluginFactory, UnpluginOptions } from "unplugin";
import { formatDiagnostic } from "../diagnose/diagnostic.js";
import { leftOutWarning } from "../diagnose/find-left-out.js";
import { warnOfSkippedSetUp } from "../diagnose/find-skipped-set-up.js";
import type { GeneratedTypes } from "../emit/emit-registrations.js";
import { createIdIndex, type IdIndex } from "../id-index.js";
import { isRuntimeBuild, isUserFile, nearestPackage, type PackageCache } from "../project/nearest-package.js";
import { withCompiler } from "../project/with-compiler.js";
import { createSourceResolver } from "../reach/resolve-import.js";
import { transformSource } from "../transform-source.js";
import { createArgumentsMarker } from "./bundled-arguments.js";
import { type BundlerMacro, type BundlerOptions, fileOf } from "./bundler-macro.js";
import { CodecModules } from "./codec-modules.js";
import { functionBuild } from "./function-build.js";
import { functionChunks } from "./function-chunks.js";
import { functionEntry } from "./function-entry.js";

type Context = UnpluginBuildContext & UnpluginContext;

const RUNTIME = /^(?:skein(?:\/|$)|@skein\/)/;

export const macroPlugin: UnpluginFactory<BundlerOptions | undefined, false> = ({ types } = {}, { framework }) => {
	const packages: PackageCache = new Map();
	let index: IdIndex = createIdIndex();
	let project: ProjectTypes | undefined;
	let markOf: ((file: string) => string) | undefined;
	const printed: Set<string> = new Set();
	const codecs = new CodecModules();
	const macro: BundlerMacro = (code, file, { isAlone = false, entries, ...placing }) => {
		const { name: packageName, folder: packageDirectory } = nearestPackage(file, packages);
		if (isRuntimeBuild(file, packageName)) return undefined;
		const isEntry = placing.slice;
		const generated = project?.generated;
		const input = { code, file, packageName, packageDirectory, index, types: generated, isBundled: true, isEntry };
		const importOf = isAlone ? undefined : (codec: string) => codecs.importOf(codec);
		const transformed = transformSource({ ...input, ...placing, importOf, isInThread: entries !== undefined });
		for (const one of transformed?.leftOut ?? []) console.warn(formatDiagnostic(leftOutWarning(file, one), code));
		for (const one of transformed?.warnings ?? []) console.warn(formatDiagnostic(one, code));
		if (transformed === undefined || entries === undefined)
			return transformed && { ...transformed, code: transformed.code + transformed.codecs };
		// A bundler may prefer a source to the JavaScript next to it, and otherwise that JavaScript was compiled from it.
		if (markOf === undefined) for (const entry of entries) warnOfSkippedSetUp(entry, printed, createSourceResolver());
		markOf ??= createArgumentsMarker([...entries]);
		return { ...transformed, code: transformed.code + transformed.codecs + markOf(file) };
	};
	const parts = partsOf(framework)(macro, RUNTIME, printed);
	let reading: Promise<void> | undefined;
	const readTypes = async (context: Context): Promise<void> => {
		if (types === undefined) return;
		reading ??= generateFrom(resolve(types), context, codecs).then((read) => {
			project = read;
		});
		await reading;
	};
	const sourcesOf = (id: string): readonly string[] => project?.sources.get(resolve(fileOf(id))) ?? [];
	/** The modules whose functions have types from a file, as vite writes their paths. */
	const usersOf = (file: string): string[] =>
		[...(project?.sources ?? [])].flatMap(([module, sources]) =>
			sources.includes(resolve(file)) ? module.replaceAll(sep, "/") : [],
		);
	let server: WatchingServer | undefined;
	const withTypes: Partial<UnpluginOptions> = {
		...codecs.hooks(parts),
		async transform(code, id) {
			// Webpack does not wait for `buildStart`, and vite's server calls it only once.
			await readTypes(this);
			// Vite's server would take these files for imports, and it reports no edit in an import cycle.
			if (server !== undefined) server.watcher.add(sourcesOf(id));
			else for (const file of sourcesOf(id)) this.addWatchFile(file);
			return (parts.transform as Transform).call(this, code, id);
		},
		rollup: {
			...parts.rollup,
			shouldTransformCachedModule(module) {
				const own = parts.rollup!.shouldTransformCachedModule as (module: object) => boolean | null;
				return sourcesOf(module.id).length > 0 || own.call(this, module);
			},
		},
		vite: {
			...parts.vite,
			watchChange(file) {
				if (server === undefined || !(isUserFile(file) || project?.settings.includes(resolve(file)))) return;
				reading = undefined;
				// The server would keep the code of a module if only something that it imports has changed.
				for (const module of usersOf(file)) server.moduleGraph.onFileChange(module);
			},
			/** The server notifies threads of an edit only if it concerns a module that they have loaded. */
			hotUpdate({ file, modules }) {
				const users = usersOf(file).flatMap((one) => [...(this.environment.moduleGraph.getModulesByFile(one) ?? [])]);
				return [...new Set([...modules, ...users])];
			},
			configureServer(started) {
				server = started;
				(parts.vite!.configureServer as (server: object) => void)(started);
			},
		},
	};
	return {
		...parts,
		...(types === undefined ? {} : withTypes),
		name: "skein",
		enforce: "pre",
		async buildStart(...given: unknown[]) {
			(parts.buildStart as ((...given: unknown[]) => void) | undefined)?.(...given);
			index = createIdIndex();
			packages.clear();
			markOf = undefined;
			printed.clear();
			reading = undefined;
			await readTypes(this as Context);
		},
		transformInclude: (id) => isUserFile(fileOf(id)) || parts.transformInclude?.(id),
	};
};

type Transform = Extract<UnpluginOptions["transform"], (...given: never[]) => unknown>;

/** The part of vite's server that is used here. */
interface WatchingServer {
	readonly watcher: { add(files: readonly string[]): unknown };
	readonly moduleGraph: { onFileChange(file: string): void };
}

interface ProjectTypes {
	/** By the ids of functions. */
	readonly generated: ReadonlyMap<string, GeneratedTypes>;
	/** For each module with functions, the files on which their contracts and codecs depend. */
	readonly sources: ReadonlyMap<string, readonly string[]>;
	/** The `tsconfig.json`, and the lock if there is one. */
	readonly settings: readonly string[];
}

type Parts = (macro: BundlerMacro, outside: RegExp, printed: Set<string>) => Partial<UnpluginOptions>;

function partsOf(framework: string): Parts {
	if (framework === "esbuild") return functionBuild;
	return framework === "webpack" || framework === "rspack" ? functionEntry : functionChunks;
}

/** @throws SKEIN_MACRO_PROJECT if a diagnostic is an error */
async function generateFrom(config: string, context: Context, codecs: CodecModules): Promise<ProjectTypes> {
	// A TypeScript compiler is loaded only if types are needed.
	const { createTsMorphEngine, describeProject, diagnoseProject, generateAllTypes, lockFileOf, readLockOf, textsOf } =
		await withCompiler(() => import("../project.js"));
	if (!existsSync(config)) throw withoutStack(new SkeinError("SKEIN_MACRO_PROJECT", `there is no ${config}`));
	const engine = createTsMorphEngine({ config });
	const described = describeProject(engine);
	const failed: string[] = [];
	for (const one of diagnoseProject({ engine, described, entries: [] })) {
		const text = formatDiagnostic(one, engine.read(one.file));
		if (one.severity === "error") failed.push(text);
		else if (typeof context.warn === "function") context.warn(text);
		else console.warn(text);
	}
	if (failed.length > 0) throw withoutStack(new SkeinError("SKEIN_MACRO_PROJECT", failed.join("\n\n")));
	const lock = readLockOf(config);
	const generated = generateAllTypes(
		described.flatMap((one) => one.functions),
		lock,
	);
	codecs.update(described, generated);
	const settings = lock === undefined ? [config] : [config, lockFileOf(config)];
	const ambient = engine.ambient();
	const sources = described.map(({ file }) => {
		const files = [...textsOf(engine, [file, ...ambient]).keys(), ...settings];
		return [resolve(file), files.map((one) => resolve(one))] as const;
	});
	return { generated, sources: new Map(sources), settings };
}
