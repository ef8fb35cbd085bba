/**
 * The classes whose instances this thread can send and receive. Bytes never name a constructor: an id is looked up here and
 * nowhere else.
 *
 * The table is stored under a registered symbol, so that all copies of this package share it.
 */

import { globalSlot } from "@skein/kernel";
import { isBuiltInError } from "./error-classes.js";

/** A class, whatever its constructor takes and even if that is private. Skein never calls it. */
export interface AnyClass<T = object> {
	readonly name: string;
	readonly prototype: T;
}

export interface SendableClass {
	/** The tag of its value kind, which contains its id. */
	readonly tag: string;
	readonly of: AnyClass;
	/** Undefined if instances are sent with their own fields. */
	readonly custom: { write(value: object): unknown; read(data: unknown): unknown } | undefined;
	/** True if it stands in for a class that this thread has not loaded, so that values can be forwarded or shown. */
	readonly isStandIn?: boolean;
	/** True if each instance has its class in an own field `constructor`, as in decimal.js. Set only for stand-ins. */
	readonly hasOwnConstructor?: boolean;
}

interface ClassTable {
	readonly byTag: Map<string, SendableClass>;
	readonly byPrototype: WeakMap<object, SendableClass>;
	allowsStandIns: boolean;
}

export const classTable: ClassTable = globalSlot("skein.sendable-classes", () => ({
	byTag: new Map(),
	byPrototype: new WeakMap(),
	allowsStandIns: false,
}));

/** The entry of an instance's own class. A subclass needs its own entry, or its instances would arrive as something else. */
export const findClassOf = (value: object): SendableClass | undefined =>
	classTable.byPrototype.get(Object.getPrototypeOf(value));

/**
 * Lets this thread decode instances of classes that it does not know. For the main thread of a node or a command, which
 * loads none of the user's modules, and only forwards or shows values.
 */
export function allowStandIns(): void {
	classTable.allowsStandIns = true;
}

/** The check of a contract. Instances of registered subclasses fit, too. */
export function isOfClass(value: unknown, tag: string): boolean {
	const own = typeof value === "object" && value !== null ? findClassOf(value) : undefined;
	if (own === undefined) return false;
	const expected = classTable.byTag.get(tag)?.of.prototype;
	// The contract has the name in the source. If a bundler has renamed the class, nothing is registered under it.
	if (own.tag === tag || expected === undefined || own.isStandIn === true) return true;
	return Object.prototype.isPrototypeOf.call(expected, value as object);
}

/** What TypeScript, esbuild, Babel and SWC write for a private member if the target has none. */
const COMPILED_PRIVATE = /\b_+(?:classPrivateField|private|class_private_field_)(?:Get|Set|Add|InitSpec|get|set|init)/;

/**
 * Says why the own fields of an instance are not its whole state. Undefined if nothing shows that. Only the source text of
 * a class reveals its private members.
 */
export function findHiddenState(of: AnyClass): string | undefined {
	for (let at: unknown = of; typeof at === "function" && at !== Function.prototype; at = Object.getPrototypeOf(at)) {
		if (at === Object && at !== of) return undefined;
		if (isBuiltInError(at as AnyClass)) return undefined;
		const source = Function.prototype.toString.call(at);
		if (/\{\s*\[native code\]\s*\}$/.test(source)) return `the internal state of ${at.name}`;
		if (COMPILED_PRIVATE.test(source)) return "private members";
		const member = findPrivateMember(source);
		if (member !== undefined) return `the private member ${member}`;
	}
	return undefined;
}

interface PrivateUses {
	readonly getters: readonly string[];
	readonly methods: readonly string[];
}

const NO_USES: PrivateUses = { getters: [], methods: [] };
const privateUses = new WeakMap<object, PrivateUses>();

/** The getters and methods of an error class that use private members, and would throw without its constructor. */
export function findPrivateUses(prototype: object | null): PrivateUses {
	if (prototype === null) return NO_USES;
	const known = privateUses.get(prototype);
	if (known !== undefined) return known;
	if (isBuiltInError({ prototype })) return NO_USES;
	const inherited = findPrivateUses(Object.getPrototypeOf(prototype));
	const [getters, methods] = [[...inherited.getters], [...inherited.methods]];
	for (const [key, { get, value }] of Object.entries(Object.getOwnPropertyDescriptors(prototype))) {
		const member: unknown = get ?? value;
		if (key === "constructor" || typeof member !== "function") continue;
		const source = Function.prototype.toString.call(member);
		if (/\.#[\p{ID_Start}$_]/u.test(source) || COMPILED_PRIVATE.test(source)) (get ? getters : methods).push(key);
	}
	privateUses.set(prototype, { getters, methods });
	return { getters, methods };
}

const warnedErrors = new WeakSet<object>();

/** An error arrives with the values of such getters as own fields. This warns once for each class of what will still throw. */
export function warnOfHiddenState(error: Error): void {
	const prototype: Error = Object.getPrototypeOf(error);
	const { getters, methods } = findPrivateUses(prototype);
	const broken = [...getters, ...methods].find((key) => !Object.hasOwn(error, key));
	// Inside a thrown value, an error with `write` and `read` is sent twice. The whole one replaces this one.
	if (broken === undefined || warnedErrors.has(prototype) || classTable.byPrototype.has(prototype)) return;
	warnedErrors.add(prototype);
	const { name } = prototype.constructor;
	process.emitWarning(
		`an error of class ${name} arrived without its private members, so "${broken}" will throw; make them public fields, or say what to send: sendable(${name}, { write: (error) => …, read: (data) => … })`,
		{ type: "SkeinWarning", code: "SKEIN_CODEC_UNSENDABLE" },
	);
}

/** The first own enumerable field whose key is a symbol. Such fields are not sent. */
export const findSymbolField = (value: object): symbol | undefined =>
	Object.getOwnPropertySymbols(value).find((key) => Object.prototype.propertyIsEnumerable.call(value, key));

const examined = new WeakSet<SendableClass>();

/** Examines the first instance of each class, so that the others pay almost nothing. */
export function warnOfSymbolFields(known: SendableClass, value: object): void {
	if (examined.has(known)) return;
	examined.add(known);
	const key = findSymbolField(value);
	if (key === undefined) return;
	const { name } = known.of;
	process.emitWarning(
		`instances of class ${name} arrive without their field ${String(key)}, because symbol keys are not sent; say what to send: sendable(${name}, { write: (value) => …, read: (data) => … })`,
		{ type: "SkeinWarning", code: "SKEIN_CODEC_UNSENDABLE" },
	);
}

/** A private member of instances is used after a dot, and declared without one and without `static`. */
function findPrivateMember(source: string): string | undefined {
	const used = new Set(Array.from(source.matchAll(/\.(#[\p{ID_Continue}$]+)/gu), ([, name]) => name));
	const mentions = [
		...source.matchAll(/(\.|\bstatic\s*(?:(?:async|get|set|accessor|\*)\s*)*)?(#[\p{ID_Continue}$]+)/gu),
	];
	const statics = new Set(mentions.filter(([, before]) => before?.startsWith("static")).map(([, , name]) => name));
	return mentions.find(([, before, name]) => before === undefined && used.has(name) && !statics.has(name))?.[2];
}
