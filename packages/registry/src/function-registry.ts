/**
 * The table of distributed functions in this realm. It has the function, the options and the module for each id.
 *
 * Registration happens while modules are imported, so this table must exist at module level. It is found through
 * `Symbol.for`, so that duplicate copies of this package share it.
 *
 * R1  an id or alias belongs to one function; the same module may register it again (reload), another may not.
 *     Default exports of different files are the exception: with the second one, each gets its full id.
 * R2  indexes increase and never change: they number the functions on links and in worker channels.
 */
import { isAbsolute } from "node:path";
import { pathToFileURL } from "node:url";
import type { CodecFactory } from "@skein/codec/typed";
import { checkOptions, type DistributedOptions, globalSlot, SkeinError } from "@skein/kernel";
import { type CapturedStack, readCallSite } from "./call-site.js";
import {
	type AnyFunction,
	describeMember,
	isOnlyNamed,
	type RegisteredFunction,
	Registration,
} from "./registration.js";

export interface RegistrationInfo {
	readonly id: string;
	/** The id that the function gets if another one has `id`. Others may call it by either. */
	readonly fullId?: string | undefined;
	/** A URL, or an absolute path. */
	readonly module?: string;
	readonly line?: number;
	readonly owner?: object;
	readonly name?: string;
	readonly options?: DistributedOptions;
	readonly contract?: string;
	readonly serves?: readonly string[];
	readonly calls?: readonly string[];
	readonly codec?: CodecFactory;
	/** True if the macro put checkpoints into the loops of the function. Default false. */
	readonly hasCheckpoints?: boolean;
	/** True if the function is a stub for one whose module is not imported here. Default false. */
	readonly isElsewhere?: boolean;
	/** True if another process named the module. It may have been started from another copy of the program. Default false. */
	readonly isForeign?: boolean;
}

interface Table {
	readonly byId: Map<string, RegisteredFunction>;
	/** The short ids that several functions would share, which therefore use their full ids. */
	readonly shared: Set<string>;
	readonly byFunction: Map<AnyFunction, RegisteredFunction>;
	readonly list: RegisteredFunction[];
	readonly listeners: Set<(added: RegisteredFunction) => void>;
	/**
	 * The options that `distributed()` got, and the position of the call, until the macro's registration gives the
	 * function its id.
	 */
	readonly declared: WeakMap<AnyFunction, Declaration>;
	/** Functions that `distributed()` got and that have no id yet. */
	readonly unnamed: Set<AnyFunction>;
	/** The names of services, by the ids of their functions. */
	readonly services: Map<string, string>;
}

export interface Declaration {
	readonly options: DistributedOptions;
	readonly site: CapturedStack | undefined;
}

const table: Table = globalSlot("skein.functions", () => ({
	byId: new Map(),
	shared: new Set(),
	byFunction: new Map(),
	list: [],
	listeners: new Set(),
	declared: new WeakMap(),
	unnamed: new Set(),
	services: new Map(),
}));

/**
 * Registers a function under its id and returns it unchanged. The macro generates this call; programs use
 * `distributed`.
 *
 * @throws SKEIN_FUNCTION_DUPLICATE, SKEIN_FUNCTION_OPTIONS, SKEIN_CONFIG_INVALID
 */
export function registerFunction<F extends AnyFunction>(fn: F, info: RegistrationInfo): F {
	const stated = table.declared.get(fn)?.options;
	const options = { ...stated, ...info.options };
	checkOptions(options.id ?? info.id, options);
	const fullId = options.id === undefined ? info.fullId : undefined;
	const module = urlOf(options.module ?? info.module);
	const id = options.id ?? freeId(info, fn, module);
	if (stated?.checkpoints === true && info.hasCheckpoints !== true) throw withoutCheckpoints(id);
	const names = [id, ...(options.aliases ?? []), ...(fullId === undefined ? [] : [fullId])];
	for (const name of names) {
		const holder = findConflict(name, fn, module);
		if (holder === undefined || moveToFullId(holder, name)) continue;
		// For the function of a service, the known module is the one that the service names. The function itself may be
		// in another module.
		if (holder.isElsewhere && holder.service !== undefined) continue;
		// The module that this process has loaded takes precedence over another process's copy.
		if (holder.isForeign) continue;
		throw duplicate(name, holder, { fn, module, line: info.line });
	}
	const known = table.byId.get(id);
	// If the entry was found by an alias, it belongs to another function, which keeps its index.
	// So does one that was only named. Other nodes learn from the new index that this one offers the function now.
	const before = known?.id === id && !isOnlyNamed(known) ? known : undefined;
	const entry = new Registration(
		{
			id,
			fullId,
			index: before?.index ?? table.list.length,
			fn,
			owner: info.owner,
			module,
			line: info.line,
			options,
			service: options.service ?? table.services.get(id),
			isElsewhere: info.isElsewhere === true,
			isForeign: info.isForeign === true,
			contract: info.contract ?? "",
			serves: info.serves ?? [],
			calls: info.calls ?? [],
		},
		info.codec,
	);
	table.list[entry.index] = entry;
	table.byFunction.set(fn, entry);
	table.unnamed.delete(fn);
	for (const name of names) table.byId.set(name, entry);
	if (info.owner !== undefined && info.name !== undefined) describeMember(info.owner, info.name, options);
	if (before === undefined) for (const listener of table.listeners) listener(entry);
	return fn;
}

/** The id of a function whose options give none. */
function freeId({ id, fullId }: RegistrationInfo, fn: AnyFunction, module: string | undefined): string {
	if (fullId === undefined) return id;
	if (table.shared.has(id)) return fullId;
	const holder = findConflict(id, fn, module);
	if (holder === undefined) return id;
	if (moveToFullId(holder, id)) table.shared.add(id);
	return fullId;
}

/** The other function that has this name. Undefined if the name is free for this one. */
function findConflict(name: string, fn: AnyFunction, module: string | undefined): RegisteredFunction | undefined {
	const holder = table.byId.get(name);
	return holder === undefined || holder.fn === fn || isSameModule(holder.module, module) ? undefined : holder;
}

/** Moves a function from its short id to its full one. Returns false if the program gave it this id explicitly. */
function moveToFullId(holder: RegisteredFunction, name: string): boolean {
	if (holder.fullId === undefined || holder.id !== name || holder.options.aliases?.includes(name)) return false;
	(holder as Registration).id = holder.fullId;
	table.byId.delete(name);
	return true;
}

/** From now on a service of nodes handles the calls of this function. The module of the function may be registered later. */
export function routeToService(id: string, service: string): void {
	table.services.set(id, service);
	const known = table.byId.get(id);
	if (known !== undefined) (known as Registration).service = service;
}

/** Records the options and the position of a function that has no id yet. */
export function declareFunction(fn: AnyFunction, declaration: Declaration): void {
	table.declared.set(fn, declaration);
	if (!table.byFunction.has(fn)) table.unnamed.add(fn);
}

/** Functions that `distributed()` got and that have no id yet. */
export const listUnnamed = (): readonly AnyFunction[] => [...table.unnamed];

export const findDeclaration = (fn: AnyFunction): Declaration | undefined => table.declared.get(fn);

/** The registration of exactly this function. */
export const findFunction = (fn: AnyFunction): RegisteredFunction | undefined => table.byFunction.get(fn);

/** The registration of an id or an alias. */
export const findFunctionById = (id: string): RegisteredFunction | undefined => table.byId.get(id);

/** All registered functions. The position of a function is its index. */
export const listFunctions = (): readonly RegisteredFunction[] => table.list;

/** Calls `listener` for each later registration, until the returned function is called. */
export function onFunctionRegistered(listener: (added: RegisteredFunction) => void): () => void {
	table.listeners.add(listener);
	return () => table.listeners.delete(listener);
}

function isSameModule(a: string | undefined, b: string | undefined): boolean {
	return a !== undefined && b !== undefined && a.split("?")[0] === b.split("?")[0];
}

/** A CommonJS module gives its path, `__filename`, in place of a URL. */
const urlOf = (module: string | undefined): string | undefined =>
	module !== undefined && isAbsolute(module) ? pathToFileURL(module).href : module;

const withoutCheckpoints = (id: string): SkeinError =>
	new SkeinError(
		"SKEIN_FUNCTION_OPTIONS",
		`${id}: no checkpoints were inserted into its loops; start the program with Skein's compiler or loader and write distributed({ checkpoints: true }, …) without id and module, or call checkpoint() from skein/sync in each long loop`,
		{ details: { id, option: "checkpoints" } },
	);

type Claim = Pick<RegisteredFunction, "fn" | "module" | "line">;

function duplicate(name: string, before: Claim, now: Claim): SkeinError {
	return new SkeinError(
		"SKEIN_FUNCTION_DUPLICATE",
		`two functions have the id "${name}": one in ${positionOf(before)}, one in ${positionOf(now)}; rename one, or give it a unique id with distributed({ id: "…" }, fn)`,
		{ details: { id: name, modules: [before.module, now.module] } },
	);
}

function positionOf({ fn, module = "an unknown module", line }: Claim): string {
	const site = table.declared.get(fn)?.site;
	const known = line ?? (site && readCallSite(site)?.line);
	return known === undefined ? module : `${module}:${known}`;
}
