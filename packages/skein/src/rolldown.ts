/** The macro in rolldown: `plugins: [skein()]`. */
import { bundlers } from "@skein/macros/bundlers";

/**
 * The Rolldown plugin. It registers distributed functions and emits the files that worker threads load.
 * @example export default { plugins: [skein({ types: "tsconfig.json" })] };
 */
export const skein = bundlers.rolldown;
