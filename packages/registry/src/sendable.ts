/**
 * Registers classes whose instances can be sent, and remembers the modules that do so. Threads import these modules before
 * they run a function, so that they know the same classes as the program.
 */
import { isAbsolute } from "node:path";
import { pathToFileURL } from "node:url";
import { type AnyClass, classTable, findHiddenState, isBuiltInPrototype, registerErrorClass } from "@skein/codec";
import { CLASS_KIND, globalSlot, SkeinError, unknownOptionCheck } from "@skein/kernel";
import { captureCallSite, readCallSite } from "./call-site.js";

/** The options of `sendable`: the id of the class, and optionally a custom serialization. */
export type SendableOptions<T, Data> = {
	/**
	 * Distinguishes classes with the same name. It is stored with each instance, so keep it stable. Default: the name of
	 * the class.
	 */
	readonly id?: string;
} & (
	| {
			/** Returns what is sent in place of an instance: any value that can be sent. */
			write(value: T): Data;
			/** Rebuilds an instance from what `write` returned. Both are synchronous. */
			read(data: Data): T;
	  }
	| {
			/** Omit both `write` and `read` to send the instance's own enumerable fields. */
			readonly write?: undefined;
			/** Omit both `write` and `read` to send the instance's own enumerable fields. */
			readonly read?: undefined;
	  }
);

interface Registrations {
	/** What threads import, in the order in which the program loaded it. */
	readonly modules: Set<string>;
	/** The running files whose modules the macro has named. */
	readonly named: Set<string>;
	/** For each tag, the file that registered it. */
	readonly files: Map<string, string | undefined>;
	/** The tags that were registered since the last microtask checkpoint. */
	readonly recent: Set<string>;
}

const warnOfOptions = unknownOptionCheck<SendableOptions<object, unknown>>({ id: true, write: true, read: true });

const registrations: Registrations = globalSlot("skein.sendable-modules", () => ({
	modules: new Set(),
	named: new Set(),
	files: new Map(),
	recent: new Set(),
}));

/**
 * Lets instances of a class be arguments, results, values of streams, saved states and results of steps. Call it at the top
 * level of a module: threads and nodes then load that call, too, also from the program's entry.
 *
 * By default an instance is sent with its own enumerable fields, and arrives with the class's prototype. The constructor
 * does not run. A class with `#private` members, or one that extends a built-in class, needs `write` and `read`. Each
 * subclass needs its own call.
 *
 * @throws SKEIN_CONFIG_INVALID if the class needs `write` and `read`, or if another class has the same id
 * @example
 * sendable(Money);
 * sendable(Decimal, { write: (d) => d.toString(), read: (text) => new Decimal(text) });
 */
export function sendable<T extends object, Data>(valueClass: AnyClass<T>, options?: SendableOptions<T, Data>): void;
/** @param sourceName the plugins of bundlers add this, because bundlers rename classes */
export function sendable(valueClass: AnyClass, options?: SendableOptions<object, unknown>, sourceName?: string): void {
	if (typeof valueClass !== "function" || typeof (valueClass as AnyClass).prototype !== "object") {
		throw new SkeinError("SKEIN_CONFIG_INVALID", "sendable: the first argument is not a class");
	}
	const { prototype, name } = valueClass as AnyClass;
	const invalid = (why: string): SkeinError => new SkeinError("SKEIN_CONFIG_INVALID", `sendable(${name}): ${why}`);
	warnOfOptions(options, `sendable(${name})`);
	const { id = sourceName ?? name, write, read } = options ?? {};
	if (typeof id !== "string" || id === "") throw invalid('the class needs a name or an id: { id: "my-app/Money" }');
	const custom = typeof write === "function" && typeof read === "function" ? { write, read } : undefined;
	if (custom === undefined && (write ?? read) !== undefined) throw invalid("write and read must both be functions");
	if (isBuiltInPrototype(prototype)) throw invalid("this built-in class can be sent already");
	const file = callerOf(sendable);
	if (file !== undefined && !registrations.named.has(file)) addClassModule(file);
	if (options === undefined && classTable.byPrototype.has(prototype)) return;
	const hidden = custom === undefined ? findHiddenState(valueClass) : undefined;
	if (hidden !== undefined) {
		throw invalid(
			`instances have ${hidden}, which cannot be copied; say what to send: sendable(${name}, { write: (value) => …, read: (data) => … })`,
		);
	}
	// Errors keep their stack and cause in their own encoding, which needs only an id.
	if (custom === undefined && prototype instanceof Error) {
		registerErrorClass(options?.id ?? `/${id}`, valueClass as never);
		return;
	}
	const entry = { tag: `${CLASS_KIND}${id}`, of: valueClass, custom };
	if (!claimTag(entry.tag, prototype, file)) {
		throw invalid(`another class has the id "${id}"; give each its own: sendable(${name}, { id: "my-app/${name}" })`);
	}
	classTable.byTag.set(entry.tag, entry);
	classTable.byPrototype.set(prototype, entry);
}

/** A new class takes over a tag only if the same file is evaluated again, as after an edit or in a test. */
function claimTag(tag: string, prototype: object, file: string | undefined): boolean {
	const { files, recent } = registrations;
	const earlier = classTable.byTag.get(tag)?.of.prototype ?? prototype;
	if (earlier !== prototype && (files.get(tag) !== file || recent.has(tag))) return false;
	files.set(tag, file);
	recent.add(tag);
	void Promise.resolve().then(() => recent.delete(tag));
	return true;
}

/** The URL of the running file that called `below`. Undefined for code that is not in a file. */
function callerOf(below: (...args: never[]) => unknown): string | undefined {
	const file = readCallSite(captureCallSite(below))?.file ?? "";
	if (file.startsWith("file:")) return file.replace(/[?#].*$/, "");
	return isAbsolute(file) && !/[\\/]\[(?:eval|stdin)\d*\]$/.test(file) ? pathToFileURL(file).href : undefined;
}

/** Records that a module calls `sendable`, so that worker threads load it. The macro generates this call. */
export function registerClasses({ module }: { readonly module: string }): void {
	const file = callerOf(registerClasses);
	if (file !== undefined) registrations.named.add(file);
	addClassModule(module);
}

/** Makes threads import a module that calls `sendable`. */
export function addClassModule(module: string): void {
	registrations.modules.add(module);
}

/** URLs, or paths for modules that have `__filename`. It grows when the program imports another one. */
export const classModules: ReadonlySet<string> = registrations.modules;
