/**
 * The macro as a plugin for each bundler.
 *
 * The types are only those that the bundlers need to accept the plugins. With the bundlers' own types, all bundlers
 * would have to be installed.
 */
import { createUnplugin } from "unplugin";
import type { BundlerOptions } from "./bundler/bundler-macro.js";
import { macroPlugin } from "./bundler/macro-plugin.js";

export type { BundlerOptions } from "./bundler/bundler-macro.js";

type Maker<Plugin> = (options?: BundlerOptions) => Plugin;
type RollupPlugin = { name: string };
type EsbuildPlugin = { name: string; setup(build: object): void | Promise<void> };
type WebpackPlugin = { apply(compiler: object): void };

export interface Bundlers {
	readonly vite: Maker<RollupPlugin>;
	readonly rollup: Maker<RollupPlugin>;
	readonly rolldown: Maker<RollupPlugin>;
	readonly esbuild: Maker<EsbuildPlugin>;
	readonly webpack: Maker<WebpackPlugin>;
	readonly rspack: Maker<WebpackPlugin>;
}

export const bundlers = createUnplugin(macroPlugin) as unknown as Bundlers;
