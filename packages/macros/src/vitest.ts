/** `skein/vitest` adds the macro to vitest and vite. */
import { createRequire } from "node:module";
import { resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { createIdIndex } from "./id-index.js";
import { isRuntimeBuild, isUserFile, nearestPackage, type PackageCache } from "./project/nearest-package.js";
import { mayConcernUs } from "./scan-source.js";
import { serveModules, THREADS, threadEnvironment, type ViteServer } from "./served/serve-modules.js";
import { SLICE_QUERY, sliceAsked } from "./slice-query.js";
import { transformSource } from "./transform-source.js";

/** The part of a vite plugin that this one uses. */
export interface SkeinPlugin {
	readonly name: string;
	readonly enforce: "pre";
	/** The type is `object`, so that it fits the configuration of vite as well as that of vitest. */
	config(config?: object): object;
	configureServer(server: object): void;
	configureVitest?(context: object): void;
	transform(code: string, id: string): { code: string; map: object } | undefined;
}

interface VitestContext {
	/** From Vitest 5 on, which stores transformed modules between runs. It does not store those for which `key` returns false. */
	defineCacheKeyGenerator?(key: (module: { id: string; sourceCode: string }) => false | undefined): void;
}

/** Vitest has vite load all packages, and then leaves these to Node itself. */
const INSTALLED = /[\\/]node_modules[\\/].*\.[cm]?js$/;
const TEST_FILE = /\.(?:test|spec)\.[cm]?[jt]sx?$/;

export interface VitestOptions {
	/**
	 * Runs calls in worker threads, as programs do. By default they run in the thread of the test, where `vi.mock`,
	 * spies and coverage work inside tasks. Arguments and results are encoded either way.
	 */
	readonly threads?: boolean;
	/**
	 * Where tests store workflow runs and the state of actors. With `"memory"`, each test process starts with empty stores,
	 * whatever the configuration file and the environment say. With `"configured"`, tests use the application's stores.
	 * Default: `SKEIN_TEST_STORES`, or else the application's stores, with a warning.
	 */
	readonly stores?: "memory" | "configured";
}

const setupFile = (url: URL): string => fileURLToPath(url);

/**
 * The Vitest plugin. It registers distributed functions, and by default runs calls in the test's own thread, so that
 * mocks, spies and coverage work inside tasks.
 *
 * @example export default defineConfig({ plugins: [skein({ stores: "memory" })] });
 */
export function skein({ threads = false, stores }: VitestOptions = {}): SkeinPlugin {
	const setupFiles = [setupFile(new URL("./vitest-setup.js", import.meta.url))];
	if (!threads) setupFiles.push(setupFile(new URL("./own-thread.js", import.meta.url)));
	const test = { setupFiles, ...(stores !== undefined && { env: { SKEIN_TEST_STORES: stores } }) };
	const packages: PackageCache = new Map();
	const shared = createIdIndex();
	let server: ViteServer | undefined;
	let query: string | undefined;
	/** Source text for the URL of a module that threads load from vite's server. Undefined if they do not. */
	const servedUrl = (): string | undefined => {
		if (!threads || server === undefined) return undefined;
		query ??= serveModules(server, INSTALLED);
		return query && `import.meta.url + ${JSON.stringify(query)}`;
	};
	return {
		name: "skein",
		enforce: "pre",
		config(given = {}) {
			if (stores === "memory") warnOfProjects(given);
			return { test, ...(threads ? threadEnvironment(given) : {}) };
		},
		configureServer(started) {
			server = started as ViteServer;
		},
		configureVitest(context) {
			// The result depends on more than the file: on its package, on the ids of other files, and on this run's socket.
			(context as VitestContext).defineCacheKeyGenerator?.(({ id, sourceCode }) =>
				sliceAsked(id) || mayConcernUs(sourceCode) ? false : undefined,
			);
		},
		transform(this: { readonly environment?: { readonly name: string } }, code, id) {
			const file = id.replace(/\?.*$/, "");
			if (!isUserFile(file)) return undefined;
			const { name, folder } = nearestPackage(file, packages);
			if (isRuntimeBuild(file, name)) return undefined;
			const isTest = TEST_FILE.test(file);
			return transformSource({
				code,
				file,
				packageName: name,
				packageDirectory: folder,
				// A thread must not run the tests. Test files are also separate programs, which may use the same names.
				slice: sliceAsked(id) || (isTest && this.environment?.name === THREADS),
				moduleSuffix: isTest ? SLICE_QUERY : "",
				moduleUrl: servedUrl() === undefined ? undefined : () => servedUrl()!,
				index: isTest ? createIdIndex() : shared,
			});
		},
	};
}

interface RootConfig {
	readonly root?: string;
	readonly test?: { readonly projects?: readonly unknown[] };
}

function warnOfProjects({ root = ".", test }: RootConfig): void {
	const projects = (test?.projects ?? []).map((project): Record<string, unknown> => Object(project));
	if (projects.some((project) => project.test && !project.plugins && !(project.extends ?? inheritsByDefault(root))))
		process.emitWarning(
			'stores: "memory" does not apply to a vitest project without `extends: true` or the plugin, so its tests use the application\'s stores',
			"SkeinWarning",
		);
}

/** Projects extend the root from Vitest 5 on. */
function inheritsByDefault(root: string): boolean {
	try {
		const { version } = createRequire(resolve(root, "package.json"))("vitest/package.json");
		return Number.parseInt(version, 10) >= 5;
	} catch {
		// It is installed elsewhere, so the warning may be right.
		return false;
	}
}
