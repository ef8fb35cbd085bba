/** Builds the same small project with each tool, through the API that its users have. */
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import commonjsPlugin from "@rollup/plugin-commonjs";
import { nodeResolve } from "@rollup/plugin-node-resolve";
import * as esbuild from "esbuild";
import type { Plugin } from "rollup";
import { skein as esbuildSkein } from "skein/esbuild";
import { skein as rolldownSkein } from "skein/rolldown";
import { skein as rollupSkein } from "skein/rollup";
import { skein as rspackSkein } from "skein/rspack";
import { skein as viteSkein } from "skein/vite";
import { skein as webpackSkein } from "skein/webpack";

export interface BuildOptions {
	readonly folder: string;
	/** The path of a tsconfig.json, for contracts and codecs. */
	readonly types?: string;
	/** Whether the output is CommonJS. By default it consists of ES modules. */
	readonly commonjs?: boolean;
}

/** Writes `dist/app.mjs`, or `dist/app.cjs`. */
export type Build = (options: BuildOptions) => Promise<void>;

const entryOf = (folder: string): string => join(folder, "src/app.ts");

const extension = (commonjs: boolean): string => (commonjs ? ".cjs" : ".mjs");
const format = (commonjs: boolean): "cjs" | "es" => (commonjs ? "cjs" : "es");

/** The types belong to the CommonJS copy of this package. */
export const commonjsModules = commonjsPlugin as unknown as () => Plugin;

const rollup: Build = async ({ folder, commonjs = false, ...options }) => {
	const { rollup: run } = await import("rollup");
	const stripTypes = {
		name: "strip-types",
		async transform(code: string, id: string) {
			const { code: stripped, map } = await esbuild.transform(code, { loader: "ts", sourcefile: id, sourcemap: true });
			return { code: stripped, map };
		},
	};
	const bundle = await run({
		input: entryOf(folder),
		plugins: [rollupSkein(options), nodeResolve(), stripTypes, commonjsModules()],
	});
	const entryFileNames = `[name]${extension(commonjs)}`;
	await bundle.write({ dir: join(folder, "dist"), format: format(commonjs), sourcemap: true, entryFileNames });
};

const rolldown: Build = async ({ folder, commonjs = false, ...options }) => {
	const { build } = await import("rolldown");
	await build({
		input: entryOf(folder),
		platform: "node",
		plugins: [rolldownSkein(options)],
		output: {
			dir: join(folder, "dist"),
			format: format(commonjs),
			sourcemap: true,
			entryFileNames: `[name]${extension(commonjs)}`,
		},
	});
};

const vite: Build = async ({ folder, commonjs = false, ...options }) => {
	const { build } = await import("vite");
	await build({
		root: folder,
		logLevel: "warn",
		configFile: false,
		plugins: [viteSkein(options)],
		ssr: { noExternal: true },
		build: {
			ssr: entryOf(folder),
			outDir: "dist",
			sourcemap: true,
			rollupOptions: { output: { format: format(commonjs), entryFileNames: `[name]${extension(commonjs)}` } },
		},
	});
};

const esbuildBuild: Build = async ({ folder, commonjs = false, ...options }) => {
	await esbuild.build({
		entryPoints: [entryOf(folder)],
		bundle: true,
		platform: "node",
		format: commonjs ? "cjs" : "esm",
		sourcemap: true,
		outdir: join(folder, "dist"),
		outExtension: { ".js": extension(commonjs) },
		logLevel: "silent",
		plugins: [esbuildSkein(options)],
	});
};

const packed = (folder: string, loader: object, commonjs: boolean) => ({
	context: folder,
	mode: "production" as const,
	target: "node26",
	devtool: "source-map" as const,
	entry: { app: entryOf(folder) },
	...(commonjs ? {} : { experiments: { outputModule: true } }),
	output: {
		path: join(folder, "dist"),
		filename: `[name]${extension(commonjs)}`,
		chunkFilename: `parts/[id].[contenthash]${extension(commonjs)}`,
		...(commonjs ? {} : { module: true }),
		devtoolModuleFilenameTemplate: "[absolute-resource-path]",
	},
	module: { rules: [{ test: /\.ts$/, use: loader }] },
});

interface Stats {
	hasErrors(): boolean;
	toString(options: object): string;
}

function finished(resolve: () => void, reject: (error: Error) => void): (error: Error | null, stats?: Stats) => void {
	return (error, stats) => {
		if (error !== null) reject(error);
		else if (stats?.hasErrors()) reject(new Error(stats.toString({ all: false, errors: true })));
		else resolve();
	};
}

const webpack: Build = async ({ folder, commonjs = false, ...options }) => {
	const { default: run } = await import("webpack");
	const loader = { loader: fileURLToPath(new URL("./strip-types-loader.mjs", import.meta.url)) };
	const config = packed(folder, loader, commonjs);
	await new Promise<void>((resolve, reject) => {
		run({ ...config, plugins: [webpackSkein(options)] } as never, finished(resolve, reject) as never);
	});
};

const rspack: Build = async ({ folder, commonjs = false, ...options }) => {
	const { rspack: run } = await import("@rspack/core");
	const parser = { syntax: "typescript", decorators: true };
	const loader = { loader: "builtin:swc-loader", options: { jsc: { parser, target: "es2022" } } };
	const config = packed(folder, loader, commonjs);
	await new Promise<void>((resolve, reject) => {
		run({ ...config, plugins: [rspackSkein(options)] } as never, finished(resolve, reject) as never);
	});
};

export const builds: Readonly<Record<string, Build>> = {
	rollup,
	rolldown,
	vite,
	esbuild: esbuildBuild,
	webpack,
	rspack,
};
