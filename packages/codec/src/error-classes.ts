/**
 * The error classes that this realm knows. An id in a message stands for a class only if the class was registered here.
 *
 * The table is stored under a registered symbol, so that all copies of this package share it.
 */
import { globalSlot, hashText, isSkeinError, SkeinError } from "@skein/kernel";

/** An error class, whatever its constructor takes: it is never called. */
export type ErrorClass = abstract new (...args: never[]) => Error;

const SKEIN_ERROR = "SkeinError";
const builtIns: readonly ErrorClass[] = [
	Error,
	EvalError,
	RangeError,
	ReferenceError,
	SyntaxError,
	TypeError,
	URIError,
	AggregateError,
	DOMException,
];

/**
 * The built-in class with this prototype. It may belong to another realm: Jest, for example, gives each test file its own
 * classes.
 */
function builtInWith(prototype: object): ErrorClass | undefined {
	const name: unknown = Object.getOwnPropertyDescriptor(prototype, "name")?.value;
	return builtIns.find(
		(known) => known.prototype === prototype || (known.name === name && prototype.constructor?.name === name),
	);
}

/** Whether the encoding of errors has the whole state of the class's own instances. */
export const isBuiltInError = ({ prototype }: { readonly prototype: object }): boolean =>
	prototype !== undefined && builtInWith(prototype) !== undefined;

function isErrorPrototype(prototype: object | null | undefined): boolean {
	if (prototype === null || prototype === undefined) return false;
	return builtInWith(prototype) !== undefined || isErrorPrototype(Object.getPrototypeOf(prototype));
}

function table(): Map<string, ErrorClass> {
	return globalSlot(
		"skein.error-classes",
		() => new Map([...builtIns.map((known): [string, ErrorClass] => [known.name, known]), [SKEIN_ERROR, SkeinError]]),
	);
}

/**
 * Makes errors of a class arrive as instances of it. Register the same id on both sides; a later registration of an id
 * replaces the earlier, as when a module is reloaded.
 *
 * The constructor does not run when an error arrives: message, stack, cause and own fields are put on an
 * object of the class. State in `#private` fields does not travel: use `sendable` with `write` and `read` for that.
 *
 * @throws SKEIN_CONFIG_INVALID for an id of a built-in class, an empty id, or a class that is not an error class
 * @example registerErrorClass("my-app/PaymentError", PaymentError);
 */
export function registerErrorClass(id: string, errorClass: ErrorClass): void {
	const invalid = (why: string) => new SkeinError("SKEIN_CONFIG_INVALID", `error class ${JSON.stringify(id)}: ${why}`);
	if (typeof id !== "string" || id === "") throw invalid("the id must be a non-empty string");
	if (id === SKEIN_ERROR || builtIns.some((known) => known.name === id))
		throw invalid("the id belongs to a built-in class");
	if (typeof errorClass !== "function" || !isErrorPrototype(errorClass.prototype)) throw invalid("not an error class");
	table().set(id, errorClass);
}

/** For each id from the macro, its classes by their full ids. */
const declared = new Map<string, Map<string, ErrorClass>>();
/** The ids that stand for several classes, and have not been warned of yet. */
const ambiguous = new Set<string>();

/**
 * Registers an error class for the macro, which gives classes of one name and package the same id.
 * @param fullId has the path of the file, too. It is used only once a second file has declared the name
 * @throws SKEIN_CONFIG_INVALID for an id of a built-in class, an empty id, or a class that is not an error class
 */
export function registerDeclaredErrorClass(id: string, errorClass: ErrorClass, fullId?: string): void {
	registerErrorClass(id, errorClass);
	if (fullId === undefined) return;
	const classes = (declared.get(id) ?? new Map<string, ErrorClass>()).set(fullId, errorClass);
	declared.set(id, classes);
	if (classes.size === 1) return;
	ambiguous.add(id);
	for (const [one, of] of classes) registerErrorClass(one, of);
}

/** Called with the first id of an arriving error. A sender that has loaded only one of the classes does not say which. */
export function warnIfAmbiguous(id: string): void {
	if (ambiguous.delete(id)) warnOfName(nameInId(id), "loaded last");
}

export const warnOfName = (name: string, chosen: string): void =>
	process.emitWarning(
		`two error classes are named ${name}, and errors of both may arrive as the one that was ${chosen}; give each an id after its declaration: registerErrorClass("my-app/users/${name}", ${name})`,
		{ type: "SkeinWarning", code: "SKEIN_CODEC_UNSENDABLE" },
	);

/** The class registered under an id. */
export function findErrorClass(id: string): ErrorClass | undefined {
	return table().get(id);
}

/**
 * The ids of the classes that an error is an instance of, the nearest first; `Error` is left out. The id of a class that is
 * not registered is that of `idByCode`. No class is registered under such an id before somebody claims it.
 */
export function errorClassIds(error: object): string[] {
	const ids: string[] = [];
	const known = [...table()];
	for (let at: object | null = Object.getPrototypeOf(error); at !== null; at = Object.getPrototypeOf(at)) {
		// The macro registers a class first, under an id that another class of its name has, too. A later id is more exact.
		const [id = builtInWith(at)?.name, ...earlier] = known
			.filter(([, errorClass]) => errorClass.prototype === at)
			.map(([one]) => one)
			.reverse();
		if (id === Error.name) break;
		const name = Object.hasOwn(at, "constructor") ? nameOfErrorClass(at.constructor) : "";
		if (id !== undefined) ids.push(id, ...earlier);
		else if (name !== "" && isErrorPrototype(at)) ids.push(idByCode(at.constructor));
	}
	if (isSkeinError(error) && !ids.includes(SKEIN_ERROR)) ids.push(SKEIN_ERROR);
	return ids;
}

const idsByCode = new WeakMap<object, string>();

/** `#1x2y3z/PaymentError`, with a hash of the class's source. Nothing else distinguishes unregistered classes of one name. */
export function idByCode(errorClass: object): string {
	let id = idsByCode.get(errorClass);
	if (id === undefined) {
		const source = typeof errorClass === "function" ? Function.prototype.toString.call(errorClass) : "";
		id = `#${(hashText(source.replace(/\s+/g, "")) >>> 0).toString(36)}/${nameOfErrorClass(errorClass)}`;
		idsByCode.set(errorClass, id);
	}
	return id;
}

/**
 * Empty if it has none. An anonymous class, such as that of Joi, goes by the `name` of its prototype. Parentheses keep it
 * apart from a class that is declared with that name.
 */
export function nameOfErrorClass(errorClass: object | undefined): string {
	const { name, prototype } = (errorClass ?? {}) as { readonly name?: unknown; readonly prototype?: object };
	if (typeof name === "string" && name !== "") return name;
	const given: unknown = Object.getOwnPropertyDescriptor(prototype ?? {}, "name")?.value;
	return typeof given === "string" && given !== "" ? `(${given})` : "";
}

/** The name of the class in the id that the macro gives it: `my-app/PaymentError`. */
export const nameInId = (id: string): string => id.slice(id.lastIndexOf("/") + 1);

/** Whether instances of a prototype must satisfy what a SkeinError promises. */
export function isSkeinPrototype(prototype: object): boolean {
	const known = table().get(SKEIN_ERROR)!.prototype;
	return prototype === known || Object.prototype.isPrototypeOf.call(known, prototype);
}
