/** For webpack and rspack. Corrects the URLs of the file for threads in the emitted code. */
import { posix } from "node:path";
import { fileOf, tracerMark } from "./bundler-macro.js";
import { statedModules } from "./own-module.js";

/** The part of the compilers' interface that is used here. */
export interface OutputCompiler {
	readonly hooks: { readonly thisCompilation: Hook<Compilation>; readonly afterEmit: Hook<Compilation> };
	readonly webpack: {
		readonly Compilation: Readonly<Record<`PROCESS_ASSETS_STAGE_${"PRE_PROCESS" | "DEV_TOOLING"}`, number>>;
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
	getAssets(): readonly { readonly name: string }[];
	updateAsset(name: string, source: Source): void;
}

interface Source {
	source(): string | Buffer;
}

interface ReplaceSource extends Source {
	replace(first: number, last: number, text: string): void;
}

/**
 * For webpack and rspack, which can write the program's files into other directories than the file of its functions. It writes the
 * relative path between them into the emitted code.
 * @param filename the name of the file with the functions, as the code has it
 */
export function leadToFunctions({ hooks, webpack }: OutputCompiler, filename: string): void {
	const stage = webpack.Compilation.PROCESS_ASSETS_STAGE_PRE_PROCESS;
	hooks.thisCompilation.tap("skein", (compilation) => {
		compilation.hooks.processAssets.tap({ name: "skein", stage }, (assets) => {
			for (const [name, asset] of Object.entries(assets)) {
				const relativePath = posix.relative(posix.dirname(name), filename);
				const text = programText(name, asset, filename);
				if (!text.includes(filename)) continue;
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
		});
	});
}

/**
 * Lets explicit modules name the program's own file again if that is all that threads need, because some programs
 * deploy it alone. Only the minified code shows whether the registrations are at its top level, where a slice finds them.
 * @param hasExplicit whether the program may have an explicit module. Otherwise its code is not parsed
 */
export function keepInProgram({ hooks, webpack }: OutputCompiler, filename: string, hasExplicit: () => boolean): void {
	const stage = webpack.Compilation.PROCESS_ASSETS_STAGE_DEV_TOOLING - 1;
	hooks.thisCompilation.tap("skein", (compilation) => {
		compilation.hooks.processAssets.tap({ name: "skein", stage }, (assets) => {
			if (!hasExplicit()) return;
			const users = Object.entries(assets).flatMap(([name, asset]) => {
				const text = programText(name, asset, filename);
				if (!text.includes(filename)) return [];
				const spans = statedModules(text, fileOf(name)).filter((one) =>
					text.slice(one.start, one.end).includes(filename),
				);
				// The mark for tracers has the name, too.
				return [{ name, asset, spans, hasOthers: text.split(filename).length - 2 > spans.length }];
			});
			if (users.some(({ hasOthers }) => hasOthers)) return;
			for (const { name, asset, spans } of users) {
				const replaced = new webpack.sources.ReplaceSource(asset);
				for (const { start, end } of spans) replaced.replace(start, end - 1, "import.meta.url");
				compilation.updateAsset(name, replaced);
			}
		});
	});
}

/** Empty unless the asset is code of the program. */
const programText = (name: string, asset: Source, filename: string): string =>
	name === filename || !/\.[cm]?js(?:\?|$)/.test(name) ? "" : String(asset.source());
