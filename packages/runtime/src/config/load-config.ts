/**
 * Loads the configuration of a process: first `skein.config.ts|js|mjs|json`, then `SKEIN_*` variables, then flags.
 * Later ones replace earlier ones.
 */
import { existsSync, readFileSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import {
	decodeText,
	type ErrorCode,
	errorMessage,
	findExecutable,
	isSkeinError,
	isUtf8,
	nearestFileHint,
	resolveModulePath,
	SkeinError,
	withoutLogin,
	withoutStack,
} from "@skein/kernel";
import {
	capabilitiesOfRun,
	checkShape,
	findTestStores,
	refuseDatabaseInTest,
	setAt,
	settingsOf,
	valueAt,
	warnOfRemovedStores,
} from "@skein/settings";
import { configFromEnvironment } from "./environment.js";
import { noteConfigFile, noteDefinition } from "./extensions.js";
import { inFull, mergeConfig } from "./merge-config.js";
import { settings } from "./own-settings.js";
import { resolveConfig } from "./resolve-config.js";
import type { ResolvedConfig } from "./resolved-config.js";
import { findRunSettings } from "./run-file.js";
import type { SkeinConfig } from "./skein-config.js";

export const CONFIG_FILES: readonly string[] = ["ts", "js", "mjs", "json"].map((kind) => `skein.config.${kind}`);

export interface LoadOptions {
	/** A file to read instead of searching for one. It must exist. */
	readonly file?: string | undefined;
	/** The directory in which a file is searched. Default: the working directory. */
	readonly directory?: string;
	readonly flags?: SkeinConfig;
	/** The number of earlier readings of the same file. Node would give the earlier result again. Default 0. */
	readonly readings?: number;
	/** Loads a file in JavaScript through the macro, too, so that it may import TypeScript. Default false. */
	readonly withMacro?: boolean;
}

/** @throws SKEIN_CONFIG_LOAD, SKEIN_CONFIG_UNKNOWN_KEY, SKEIN_CONFIG_INVALID, SKEIN_TRANSPORT_ADDRESS */
export async function loadConfig(options: LoadOptions = {}): Promise<ResolvedConfig> {
	try {
		return await load(options);
	} catch (error) {
		throw isSkeinError(error) ? withoutStack(error) : error;
	}
}

async function load(options: LoadOptions): Promise<ResolvedConfig> {
	const { written } = await readFile(options);
	const entry = findExecutable()?.entries;
	const packed = entry === undefined ? {} : { entry };
	warnOfRemovedStores(written, environment());
	const merged = mergeConfig(
		byRun(),
		written,
		packed,
		configFromEnvironment(environment(), warn),
		findTestStores() ?? {},
		options.flags ?? {},
	);
	const resolved = resolveConfig(merged, "configuration");
	refuseDatabaseInTest(resolved);
	return resolved;
}

/** The settings that were set explicitly, with the variable or the file that sets it. @throws as `loadConfig` */
export async function explainConfig(options: LoadOptions = {}): Promise<readonly ListedSetting[]> {
	await loadConfig(options);
	const { file, written } = await readFile(options);
	const variables = Object.entries(environment()).map(([variable, value]) => ({
		from: variable,
		config: configFromEnvironment({ [variable]: value }, () => undefined),
	}));
	return listSettings([...(file === undefined ? [] : [{ from: file, config: written }]), ...variables]);
}

async function readFile(options: LoadOptions): Promise<{ file: string | undefined; written: SkeinConfig }> {
	const file = findFile(options);
	if (file === undefined) return { file, written: {} };
	const written = inFull(await readConfig(file, options));
	checkShape(written, settings, file);
	return { file, written: anchored(written, file) };
}

const byRun = (): SkeinConfig => (findRunSettings() === undefined ? {} : capabilitiesOfRun);

function environment(): NodeJS.ProcessEnv {
	const runSettings = findRunSettings();
	return runSettings === undefined
		? process.env
		: { ...process.env, ...(JSON.parse(runSettings) as NodeJS.ProcessEnv) };
}

const warn = (message: string, code: ErrorCode = "SKEIN_CONFIG_UNKNOWN_KEY"): void =>
	process.emitWarning(message, { type: "SkeinWarning", code });

function findFile({ file, directory = process.cwd() }: LoadOptions): string | undefined {
	const requested = file ?? environment().SKEIN_CONFIG;
	if (requested === undefined) {
		const found = CONFIG_FILES.map((name) => resolve(directory, name)).find((path) => existsSync(path));
		return found ?? findExecutable()?.config;
	}
	const path = resolve(directory, requested);
	if (!existsSync(path))
		throw new SkeinError("SKEIN_CONFIG_LOAD", `there is no configuration file ${path}${nearestFileHint(path)}`);
	return path;
}

/** Paths are relative to the file that names them. An executable's file is in a cache, where no data may go. */
function anchored(config: SkeinConfig, file: string): SkeinConfig {
	const directory = file === findExecutable()?.config ? process.cwd() : dirname(file);
	const absolute = {};
	for (const [path, setting] of settingsOf(settings)) {
		const written = valueAt(config, path);
		if (written === undefined || setting.anchor === undefined) continue;
		setAt(
			absolute,
			path,
			setting.anchor(written, (one) => resolve(directory, one)),
		);
	}
	return mergeConfig(config, absolute);
}

async function readConfig(file: string, { readings = 0, withMacro = false }: LoadOptions): Promise<SkeinConfig> {
	try {
		if (/\.jsonc?$/i.test(file)) return await readJson(file);
		if (withMacro || file.endsWith(".ts") || !isUtf8(readFileSync(file)))
			await import(import.meta.resolve("@skein/macros/register"));
		const url = pathToFileURL(resolveModulePath(file)).href;
		const module = (await import(url + (readings === 0 ? "" : `?reading=${readings}`))) as {
			default?: SkeinConfig;
		};
		noteConfigFile(url);
		if (module.default?.context !== undefined) noteDefinition();
		if (module.default !== undefined) return module.default;
	} catch (cause) {
		const why = await explain(cause, file);
		throw new SkeinError("SKEIN_CONFIG_LOAD", `${file} could not be read: ${why}`, { cause });
	}
	throw new SkeinError("SKEIN_CONFIG_LOAD", `${file} has no default export; write: export default defineConfig({ … })`);
}

/** Node does not say where a module has a syntax error, but our parser does. */
async function explain(cause: unknown, file: string): Promise<string> {
	if (cause instanceof SyntaxError) {
		const { parseModule } = await import("@skein/macros");
		try {
			parseModule({ file, code: decodeText(readFileSync(file)) });
		} catch (error) {
			return (error as Error).message;
		}
	}
	return errorMessage(cause);
}

/** The file may have comments and trailing commas. Their parser is loaded only if JSON's own parser fails. */
async function readJson(file: string): Promise<SkeinConfig> {
	const text = decodeText(readFileSync(file));
	try {
		return withoutSchema(JSON.parse(text));
	} catch {
		const { parseJsonc } = await import("@skein/macros");
		const written = parseJsonc(text, file);
		if (written === undefined) warn(`${file} is empty, so it provides no settings`, "SKEIN_CONFIG_LOAD");
		return withoutSchema(written ?? {});
	}
}

/** `$schema` is only for editors. */
function withoutSchema(value: unknown): SkeinConfig {
	if (typeof value !== "object" || value === null || !("$schema" in value)) return value as SkeinConfig;
	const { $schema, ...config } = value;
	return config;
}

export interface ListedSetting {
	/** `node.name` */
	readonly key: string;
	/** As JSON. Secrets and passwords are left out. */
	readonly value: string;
	/** The file or the variable. */
	readonly from: string;
}

interface Place {
	readonly from: string;
	readonly config: SkeinConfig;
}

/**
 * Lists the settings of a configuration with the source that has set each of them.
 * @param places later ones replace earlier ones
 */
const listSettings = (places: readonly Place[]): readonly ListedSetting[] =>
	settingsOf(settings).flatMap(([path, { isSecret }]) => {
		const setter = places.findLast(({ config }) => valueAt(config, path) !== undefined);
		if (setter === undefined) return [];
		const value = isSecret ? "…" : shown(valueAt(setter.config, path));
		return [{ key: path.join("."), value, from: setter.from }];
	});

const shown = (value: unknown): string =>
	JSON.stringify(value, (_, part) => (typeof part === "string" ? hideLogin(part) : part)) ?? String(value);

function hideLogin(text: string): string {
	const bare = withoutLogin(text);
	// PostgreSQL also takes passwords as parameters.
	return (bare === text ? text : bare.replace("://", "://…@")).replace(/([?&]\w*password=)[^&]*/gi, "$1…");
}
