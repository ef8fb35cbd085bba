/** The configuration as a user writes it, and the function that gives it its type in `skein.config.ts`. */
import type { CapabilityConfig, SettingInput } from "@skein/settings";
import type { clusterTable, logTable, ownTable } from "./own-settings.js";

type SplitInput = NonNullable<SettingInput<typeof clusterTable>["split"]>;

/**
 * The configuration of a runtime: transport, discovery, worker threads, limits and capabilities. Every key is optional.
 * By default, a runtime runs calls on its own worker threads and does not listen. docs/SETTINGS.md lists all settings
 * with their environment variables.
 */
export interface SkeinConfig extends SettingInput<typeof ownTable>, CapabilityConfig {
	/** The name of the cluster, and its split-brain resolution. */
	readonly cluster?: SettingInput<typeof clusterTable> & {
		readonly split?: { readonly strategy: NonNullable<SplitInput["strategy"]> };
	};
	/**
	 * Makes the node retain the `console` output of tasks, for `skein logs` and the dashboard. With `json`, the node prints
	 * JSON lines with the level, the task and its trace. With `text`, output is unchanged. Default: nothing is retained.
	 *
	 * As an object, it also sets the minimum level and a log file.
	 */
	readonly logs?: "text" | "json" | SettingInput<typeof logTable>;
}

/**
 * Returns a configuration unchanged, so that an editor can check and complete it.
 * @example export default defineConfig({ transport: "tcp://127.0.0.1:7420", pool: { threads: 4 } });
 */
export const defineConfig = (config: SkeinConfig): SkeinConfig => config;
