/**
 * The classes whose instances are actors. Each class is registered as one distributed function, and everything that is
 * done with its actors is a call of that function. So a thread finds the module of the class in the same way as that of
 * any function.
 *
 * `useActorHost` says how to load the code that runs actors. This happens with the first call.
 */
import { isMainThread } from "node:worker_threads";
import { type CodecFactory, createFunctionCodec, type FunctionCodec, type GeneratedCodec } from "@skein/codec/typed";
import { globalSlot, SkeinError } from "@skein/kernel";
import { findFunctionById, type RegistrationInfo, registerFunction } from "./function-registry.js";
import type { AnyFunction } from "./registration.js";

// biome-ignore lint/suspicious/noExplicitAny: any class may be an actor's; types are checked where it is spawned
export type ActorClass = new (...args: any[]) => object;

export interface ActorInfo extends RegistrationInfo {
	/** The methods that others may not call: `private` and `protected` ones. */
	readonly hidden?: readonly string[];
	/** What `actor(…)` was given, for the package that runs actors. */
	readonly actor?: object | undefined;
	/** What the compiler generated for inherited methods, by name. */
	readonly inherited?: Readonly<Record<string, CodecFactory>>;
}

export interface RegisteredActor {
	readonly id: string;
	/** The distributed function that represents the class. */
	readonly entry: AnyFunction;
	readonly hidden: ReadonlySet<string>;
	/** What `actor(…)` was given. */
	readonly options: object;
	/** The codec for the types of an inherited method. The class's own methods are functions, which have their codecs. */
	readonly inherited: (method: string) => FunctionCodec | undefined;
}

/** Handles one call to an actor of the class, in the actor's thread. */
export type ActorHost = (actorClass: ActorClass, ...call: unknown[]) => unknown;

/**
 * Takes a call of which some arguments are still being read, so that it keeps its position among the calls to its actor.
 * @param head the first argument, which is always ready
 */
type LateEntry = (head: unknown, whole: Promise<readonly unknown[]>) => unknown;

interface Table {
	readonly byClass: WeakMap<ActorClass, RegisteredActor>;
	readonly late: WeakMap<AnyFunction, LateEntry>;
	/** Options of classes, which may be known before their names. */
	readonly options: WeakMap<ActorClass, object>;
	load: (() => ActorHost) | undefined;
	/** Undefined until an actor of this thread is called. */
	host: ActorHost | undefined;
}

const table: Table = globalSlot("skein.actors", () => ({
	byClass: new WeakMap(),
	late: new WeakMap(),
	options: new WeakMap(),
	load: undefined,
	host: undefined,
}));

/** The classes by their functions. It is not part of `table`, which a copy of an earlier release may have created. */
const classes: WeakMap<AnyFunction, ActorClass> = globalSlot("skein.actor-classes", () => new WeakMap());

/** Creates the function through which one method of an actor class is called. The macro generates this call. */
export function actorEntry(actorClass: ActorClass): AnyFunction {
	const entry: AnyFunction = (...call) => {
		table.host ??= table.load!();
		return table.host(actorClass, ...call);
	};
	table.late.set(entry, (head, whole) => entry(["late", head, whole]));
	return entry;
}

/** Returns undefined for a function that is not for calls to actors. */
export const findLateEntry = (fn: AnyFunction): LateEntry | undefined => table.late.get(fn);

/**
 * Registers an actor class under its id and returns it. The macro generates this call; programs use `actor`.
 * @throws SKEIN_FUNCTION_DUPLICATE, SKEIN_FUNCTION_OPTIONS
 */
export function registerActor<C extends ActorClass>(
	actorClass: C,
	{ hidden = [], actor, inherited: factories, ...info }: ActorInfo,
): C {
	const entry = actorEntry(actorClass);
	const inherited = codecsOf(info.id, factories);
	let last = { method: "", id: "" };
	const codec = createActorCodec((method) => {
		// A string that was just concatenated is slow as a key.
		if (method !== last.method) last = { method, id: `${info.id}#${method}` };
		const { id } = last;
		const types = (inherited(method) ?? findFunctionById(id)?.codec)?.generated;
		return types && { id, types };
	});
	registerFunction(entry, { ...info, codec });
	if (actor !== undefined) table.options.set(actorClass, actor);
	const options = table.options.get(actorClass) ?? {};
	const { id = info.id } = options as { readonly id?: string };
	// Threads load the same modules, and would only repeat the warning.
	if (id !== info.id && isMainThread) warnOfIgnoredId(info.id, id);
	classes.set(entry, actorClass);
	table.byClass.set(actorClass, { id: info.id, entry, hidden: new Set(hidden), options, inherited });
	return actorClass;
}

/** The id is not applied, because states may be stored under the one that the macro gave. */
function warnOfIgnoredId(used: string, given: string): void {
	process.emitWarning(
		`the actor class ${used} does not get the id "${given}", because Skein's source transform reads an id only from an object literal in the call of actor(). Move the id there, but note that states and reminders stored under ${used} are then no longer found`,
		{ type: "SkeinWarning", code: "SKEIN_FUNCTION_OPTIONS" },
	);
}

/** Each codec is created lazily, because most are never used in a thread. */
function codecsOf(actor: string, factories: ActorInfo["inherited"]): RegisteredActor["inherited"] {
	if (factories === undefined) return () => undefined;
	const codecs = new Map<string, FunctionCodec>();
	return (method) => {
		if (!Object.hasOwn(factories, method)) return undefined;
		let codec = codecs.get(method);
		if (codec === undefined) {
			codec = createFunctionCodec(`${actor}#${method}`, factories[method]!);
			codecs.set(method, codec);
		}
		return codec;
	};
}

/** Records the options of `actor(Class, options)` for a class that the macro names. */
export function describeActor(actorClass: ActorClass, options: object): void {
	table.options.set(actorClass, options);
	const known = table.byClass.get(actorClass);
	if (known !== undefined) table.byClass.set(actorClass, { ...known, options });
}

/** Sets the loader of the code that runs actors. The first loader wins, because that code knows the actors of the thread. */
export const useActorHost = (load: () => ActorHost): void => {
	table.load ??= load;
};

/** Returns undefined for anything but a class of actors. */
export const findActor = (of: object): RegisteredActor | undefined => table.byClass.get(of as ActorClass);

/** Returns undefined if this thread has not loaded the class with that id. */
export function findActorClass(id: string): ActorClass | undefined {
	const entry = findFunctionById(id)?.fn;
	return entry && classes.get(entry);
}

/** @throws SKEIN_FUNCTION_UNREGISTERED */
export function requireActor(actorClass: ActorClass): RegisteredActor {
	const known = table.byClass.get(actorClass);
	if (known !== undefined) return known;
	const name = typeof actorClass === "function" ? actorClass.name || "the class" : String(actorClass);
	throw new SkeinError(
		"SKEIN_FUNCTION_UNREGISTERED",
		`${name} is not registered as an actor. Write @actor() above the class or actor(${name}) below it, at the top level of its module, and run the program with Skein's source transform (skein run, node --import skein/register, or skein/vitest). Without the transform, give it an id: actor(${name}, { id: "my-app/${name}", module: import.meta.url }). Jest has no such transform; there and in CommonJS, write module: __filename`,
	);
}

/** The kinds of calls that name a method in the third element of their first argument. */
const namesMethod = (kind: unknown): boolean => kind === "call" || kind === "tell" || kind === "stream";

/**
 * The codec of the function that represents an actor class. Calls with `tell` and calls of inherited methods go to
 * that function. They travel in the generic encoding, which every node reads, and are checked against the types of the
 * method that they name.
 * @param typesOf returns what the compiler generated for a method, which has the name `id` in error messages
 */
const createActorCodec =
	(typesOf: (method: string) => { readonly id: string; readonly types: GeneratedCodec } | undefined): CodecFactory =>
	({ version }) => ({
		version,
		ahead: 1,
		encodeArguments: () => false,
		encodeResult: () => false,
		decodeArguments: neverTyped,
		decodeResult: neverTyped,
		checkArguments(args) {
			const head = args[0];
			// The sender may have encoded the names already. Then only the receiver checks the call.
			if (!Array.isArray(head) || !namesMethod(head[0])) return undefined;
			const known = typesOf(head[2] as string);
			const found = known?.types.checkArguments(args);
			return found && { ...found, id: known!.id };
		},
		checkResult: () => undefined,
	});

const neverTyped = (): never => {
	throw new TypeError("an actor class has no codec of its own");
};
