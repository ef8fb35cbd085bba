/** The configuration as a user writes it, and the function that gives it its type in `skein.config.ts`. */
import type { CapabilityConfig, Written } from "@skein/settings";
import type { clusterTable, logTable, ownTable } from "./own-settings.js";

type WrittenSplit = NonNullable<Written<typeof clusterTable>["split"]>;

export interface SkeinConfig extends Written<typeof ownTable>, CapabilityConfig {
	readonly cluster?: Written<typeof clusterTable> & {
		readonly split?: { readonly strategy: NonNullable<WrittenSplit["strategy"]> };
	};
	/**
	 * Makes the node retain the `console` output of tasks, for `skein logs` and the dashboard. With `json`, the node prints
	 * JSON lines with the level, the task and its trace. With `text`, output is unchanged. Default: nothing is retained.
	 *
	 * As an object, it also sets the minimum level and a log file.
	 */
	readonly logs?: "text" | "json" | Written<typeof logTable>;
}

/** Gives a configuration its type, and returns it unchanged. */
export const defineConfig = (config: SkeinConfig): SkeinConfig => config;
