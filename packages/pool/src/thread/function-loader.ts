/** Finds the function for the index in a CALL frame. It imports the function's module at the first use. */
import { errorMessage, type FunctionSource, SkeinError, setGlobalFlag } from "@skein/kernel";
import { findFunctionById, nameFunctions, prepareNames, type RegisteredFunction } from "@skein/registry";
import type { ChannelOpening, Definition } from "../channel-messages.js";
import { useContext } from "./call-context.js";
import { watchImport } from "./outlive-errors.js";

export type Loaded = RegisteredFunction | SkeinError;

/** Slices and TypeScript. */
const NEEDS_LOADER = /\?skein=|\.[cm]?tsx?$/;

/** The end of `jobs.ts?skein-by=URL`. It names the module that loads `jobs.ts`, and loads it again after an edit. */
const SERVED = /\?skein-by=([^&#]*)/;

interface ModuleServer {
	load(url: string): Promise<unknown>;
	/** Whether the module was loaded since the last edit. */
	isLoaded(url: string): boolean;
}

interface ImportFailure {
	/** The module of the function, or of one of its classes. */
	readonly module: string;
	readonly cause: unknown;
}

export class FunctionLoader {
	readonly #sources: FunctionSource[] = [];
	readonly #loaded: (Loaded | undefined)[] = [];
	readonly #opening: ChannelOpening;
	#prepared: Promise<void> | undefined;
	#extended: Promise<void> | undefined;
	/** By their URLs. Undefined until the first one is used. */
	#servers: Map<string, ModuleServer> | undefined;
	/**
	 * Why modules could not be imported. Node remembers a failed module and every module that was being loaded with it,
	 * so only another thread can import it again.
	 */
	readonly #failed = new Map<string, ImportFailure>();
	/** The functions whose modules were edited, and then failed to load. */
	readonly #outdated = new WeakSet<RegisteredFunction>();

	constructor(opening: ChannelOpening) {
		this.#opening = opening;
	}

	define({ index, id, module, classModules = [] }: Definition): void {
		this.#sources[index] = { id, module, classModules: this.#opening.isOwnThread === true ? [] : classModules };
		this.#loaded[index] = undefined;
	}

	/** The function, or the error that says why it cannot be used. Undefined if `load` must be awaited first. */
	get(index: number): Loaded | undefined {
		const loaded = this.#loaded[index];
		if (loaded === undefined || (this.#opening.isOwnThread !== true && this.#servers === undefined)) return loaded;
		// A test may import a module again with other mocks. A test file fails in a thread, but only after it has declared its functions.
		const source = this.#sources[index]!;
		const found = this.#findCurrent(source);
		if (found !== undefined || !(loaded instanceof SkeinError)) return found;
		// This call gets the error, and the next one tries again, because the module may have been corrected by then.
		this.#loaded[index] = undefined;
		return loaded;
	}

	/** Never rejects. Afterwards `get` has a result. */
	async load(index: number): Promise<void> {
		const source = this.#sources[index];
		const loaded = source === undefined ? unknown(`function ${index}`) : await this.#find(source);
		// The function may have been defined again meanwhile, with more class modules.
		if (this.#sources[index] !== source) return this.load(index);
		this.#loaded[index] = loaded;
	}

	async #find(source: FunctionSource): Promise<Loaded> {
		const failure = this.#failed.get(source.module);
		if (failure !== undefined) return importError(source.id, failure);
		const before = findFunctionById(source.id);
		const isEdited = this.#isEdited(source);
		const isLoaded = before !== undefined && !before.isElsewhere && this.#findCurrent(source) === before;
		const { classModules = [] } = source;
		if (isLoaded && classModules.length === 0) return before;
		let { module } = source;
		try {
			await watchImport(() => {
				this.#extended ??= this.#extend();
				return this.#extended;
			});
			// The function's module comes first, because it may import something that the others rely on.
			const modules = isLoaded ? classModules : [source.module, ...classModules];
			// A module that is imported before the loader is active would stay untransformed.
			for (const one of modules) await this.#prepareFor(one);
			const { exitCode } = process;
			for (module of modules) await watchImport(() => this.#import(module));
			// The program has run the top level of these modules itself, so only the code that a task sets counts.
			if (this.#opening.program !== undefined && process.exitCode !== exitCode) process.exitCode = exitCode ?? 0;
			// The macro does not transform installed packages, so their functions are named here.
			if (findFunctionById(source.id) === undefined) {
				await prepareNames();
				nameFunctions();
			}
		} catch (cause) {
			if (!SERVED.test(source.module)) this.#failed.set(source.module, { module, cause });
			if (isEdited && before !== undefined) this.#outdated.add(before);
			return importError(source.id, { module, cause });
		}
		// If the module no longer declares the function, `get` must still have a result.
		if (before !== undefined) this.#outdated.delete(before);
		return findFunctionById(source.id) ?? unknown(source.id, source.module);
	}

	async #prepareFor(module: string): Promise<void> {
		// The loader would make stacks show the lines of the sources, too.
		if (this.#opening.built?.includes(module)) process.setSourceMapsEnabled(true);
		else if (!SERVED.test(module) && (this.#opening.loaderActive || NEEDS_LOADER.test(module))) {
			this.#prepared ??= this.#prepare();
			await this.#prepared;
		}
	}

	async #import(module: string): Promise<void> {
		const by = SERVED.exec(module)?.[1];
		if (by === undefined) return import(module);
		const server = (await import(decodeURIComponent(by))) as ModuleServer;
		this.#servers ??= new Map();
		this.#servers.set(by, server);
		await server.load(module);
	}

	#findCurrent(source: FunctionSource): RegisteredFunction | undefined {
		const found = this.#isEdited(source) ? undefined : findFunctionById(source.id);
		return found !== undefined && this.#outdated.has(found) ? undefined : found;
	}

	#isEdited({ module }: FunctionSource): boolean {
		const by = this.#servers && SERVED.exec(module)?.[1];
		return by !== undefined && this.#servers!.get(by)?.isLoaded(module) !== true;
	}

	async #extend(): Promise<void> {
		const { extensions = [], isOwnThread } = this.#opening;
		if (isOwnThread === true) return;
		let context: Parameters<typeof useContext>[0];
		for (const module of extensions) {
			if (this.#opening.loaderActive || NEEDS_LOADER.test(module)) {
				this.#prepared ??= this.#prepare();
				await this.#prepared;
			}
			const { default: config } = await import(module).catch((cause: unknown) => {
				throw new Error(`${module}: ${errorMessage(cause)}`, { cause });
			});
			context = config?.context ?? context;
		}
		useContext(context);
	}

	async #prepare(): Promise<void> {
		// This is not an environment variable, because programs that a task starts would inherit it.
		if (this.#opening.slicedEntry !== "") setGlobalFlag("skein.slicedEntry", this.#opening.slicedEntry);
		await import(this.#opening.loader);
	}
}

const importError = (id: string, { module, cause }: ImportFailure): SkeinError =>
	new SkeinError("SKEIN_FUNCTION_LOAD", `${id}: importing ${module} failed: ${errorMessage(cause)}`, { cause });

function unknown(id: string, module?: string): SkeinError {
	const where = module === undefined ? "" : ` in ${module}`;
	return new SkeinError(
		"SKEIN_FUNCTION_UNKNOWN",
		`no distributed function "${id}"${where}: it must be declared at the top level of that module, and Skein's source transform (skein run, node --import skein/register, or skein/vitest) must be applied to the module. If a bundler made that file with Skein's plugin, remove \`module\` from the options. If it did so without the plugin, name the file that declares the function: distributed({ id: "${id}", module: \`\${process.cwd()}/jobs.js\` }, fn)`,
		{ details: { id, module } },
	);
}
