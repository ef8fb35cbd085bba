/** The macro in esbuild: `plugins: [skein()]`. */
import { bundlers } from "@skein/macros/bundlers";

/**
 * The esbuild plugin. It registers distributed functions and emits the files that worker threads load.
 * @example await build({ plugins: [skein({ types: "tsconfig.json" })] });
 */
export const skein = bundlers.esbuild;
