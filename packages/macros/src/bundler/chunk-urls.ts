/**
 * For Rollup, rolldown and vite. Writes the URLs of the files for threads into a bundle. This happens after all other plugins, because
 * some of them, such as Nitro's, replace `import.meta`.
 */
import { posix } from "node:path";
import MagicString, { type SourceMap } from "magic-string";
import { tracerMark } from "./bundler-macro.js";

const PLACEHOLDER = /__skein_url_([\da-f]+)/g;

/** Source text that stands for the URL of an emitted chunk. */
export const urlPlaceholder = (reference: string): string => `__skein_url_${Buffer.from(reference).toString("hex")}`;

export interface RenderedChunk {
	readonly fileName: string;
	readonly format: string;
	/** True if a second bundler reads the output, as in SvelteKit's adapters. */
	readonly isBundledAgain: boolean;
	fileNameOf(reference: string): string;
}

/** Returns null if the code has no placeholder. */
export function writeUrls(code: string, chunk: RenderedChunk): { code: string; map: SourceMap } | null {
	const text = new MagicString(code);
	const paths = new Set<string>();
	for (const { 0: whole, 1: reference, index } of code.matchAll(PLACEHOLDER)) {
		const file = chunk.fileNameOf(Buffer.from(reference!, "hex").toString());
		const path = posix.relative(posix.dirname(chunk.fileName), file);
		paths.add(path);
		text.update(index, index + whole.length, urlOf(path, chunk));
	}
	if (chunk.format !== "cjs" && !chunk.isBundledAgain) for (const path of paths) text.append(tracerMark(path, true));
	return text.hasChanged() ? { code: text.toString(), map: text.generateMap({ hires: true }) } : null;
}

function urlOf(path: string, { format, isBundledAgain }: RenderedChunk): string {
	if (format === "cjs") return `__dirname + ${JSON.stringify(`/${path}`)}`;
	// The program may have a variable named URL.
	if (!isBundledAgain) return `new globalThis.URL(${JSON.stringify(path)}, import.meta.url).href`;
	// The second bundler keeps and renames only files that are imported. So the name is read from an import that never runs.
	// It has none if that bundler has put the module into the same file.
	return `new globalThis.URL(String(() => import(${JSON.stringify(`./${path}`)})).split(/["'\`]/)[1] ?? "", import.meta.url).href`;
}
