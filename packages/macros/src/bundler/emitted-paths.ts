/** For webpack and rspack. Writes the paths between their output files into the emitted code. */
import { posix } from "node:path";
import { fileOf, tracerMark } from "./bundler-macro.js";

/** The part of the compilers' interface that is used here. */
export interface OutputCompiler {
	readonly hooks: { readonly thisCompilation: Hook<Compilation>; readonly afterEmit: Hook<Compilation> };
	readonly webpack: {
		readonly Compilation: { readonly PROCESS_ASSETS_STAGE_PRE_PROCESS: number };
		readonly sources: {
			readonly ReplaceSource: new (source: Source) => ReplaceSource;
			readonly ConcatSource: new (source: Source, text: string) => Source;
		};
	};
}

interface Hook<Given> {
	tap(options: string | { readonly name: string; readonly stage: number }, run: (given: Given) => void): void;
}

export interface Compilation {
	readonly errors: unknown[];
	readonly warnings: unknown[];
	readonly hooks: {
		readonly processAssets: Hook<Readonly<Record<string, Source>>>;
		readonly finishModules: Hook<Iterable<{ readonly resource?: string; readonly layer?: string | null }>>;
	};
	readonly entrypoints: ReadonlyMap<string, { getEntrypointChunk(): Chunk }>;
	getAsset(name: string): { readonly source: Source } | undefined;
	getAssets(): readonly { readonly name: string }[];
	updateAsset(name: string, source: Source): void;
}

interface Chunk {
	readonly files: Iterable<string>;
	getAllAsyncChunks(): Iterable<Chunk>;
}

interface Source {
	source(): string | Buffer;
}

interface ReplaceSource extends Source {
	replace(first: number, last: number, text: string): void;
}

const SCRIPT = /\.[cm]?js(?:\?|$)/;

/**
 * The program's files can be in other directories than the file of its functions. This writes the relative path between them into the code.
 * @param filename the name of the file with the functions, as the code has it
 */
export function leadToFunctions({ hooks, webpack }: OutputCompiler, filename: string): void {
	const stage = webpack.Compilation.PROCESS_ASSETS_STAGE_PRE_PROCESS;
	hooks.thisCompilation.tap("skein", (compilation) => {
		compilation.hooks.processAssets.tap({ name: "skein", stage }, (assets) => {
			const withFunctions = new Set<string>();
			for (const [name, asset] of Object.entries(assets)) {
				const relativePath = posix.relative(posix.dirname(name), filename);
				const text = name === filename || !SCRIPT.test(name) ? "" : String(asset.source());
				if (!text.includes(filename)) continue;
				withFunctions.add(name);
				const replaced = new webpack.sources.ReplaceSource(asset);
				for (let at = text.indexOf(filename); at >= 0; at = text.indexOf(filename, at + 1)) {
					replaced.replace(at, at + filename.length - 1, relativePath);
				}
				const mark = tracerMark(relativePath, filename.endsWith(".mjs"));
				compilation.updateAsset(
					name,
					new webpack.sources.ConcatSource(relativePath === filename ? asset : replaced, mark),
				);
			}
			for (const [name, mark] of chunkMarks(compilation, withFunctions))
				compilation.updateAsset(name, new webpack.sources.ConcatSource(compilation.getAsset(name)!.source, mark));
		});
	});
}

/**
 * These bundlers compute the paths of chunks that are loaded on demand, and a node follows only literal imports. So each entry's file gets
 * a statement that names those of its chunks that have functions, and loads none of them.
 */
function* chunkMarks(
	{ entrypoints }: Compilation,
	withFunctions: ReadonlySet<string>,
): Iterable<[name: string, mark: string]> {
	for (const entrypoint of entrypoints.values()) {
		const entry = entrypoint.getEntrypointChunk();
		const chunks = [...entry.getAllAsyncChunks()]
			.flatMap(({ files }) => [...files])
			.filter((one) => withFunctions.has(one));
		if (chunks.length === 0) continue;
		for (const name of [...entry.files].filter((one) => SCRIPT.test(one))) {
			const imports = chunks.map(
				(one) => `import(${JSON.stringify(`./${posix.relative(posix.dirname(name), fileOf(one))}`)})`,
			);
			yield [name, `\n;globalThis.__skeinChunks = function () { return [${imports.join(", ")}]; };\n`];
		}
	}
}
