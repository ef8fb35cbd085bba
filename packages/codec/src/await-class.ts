/** Errors that arrived before their class was registered, and get it at the first `instanceof`. */
import { warnOfHiddenState } from "./class-table.js";
import {
	type ErrorClass,
	findErrorClass,
	idByCode,
	isSkeinPrototype,
	nameInId,
	nameOfErrorClass,
	registerErrorClass,
	warnOfName,
} from "./error-classes.js";

/** For errors whose nearest class is not known here: the ids of their classes, the nearest first. */
const unclaimed = new WeakMap<object, readonly string[]>();
const isInstance = Function.prototype[Symbol.hasInstance];
/** The classes that were registered because of their names. */
const claimed = new Map<string, ErrorClass>();
let isRequested = false;

/**
 * Gives an error its class when the program asks for it: `error instanceof PaymentError`. The macro registers error classes,
 * but in a program that runs without it, nobody knows the class before this check. From then on it is registered.
 *
 * The check reaches `Error[Symbol.hasInstance]`, which every error class inherits. It is replaced only in a program that
 * gets an error of an unknown class.
 * @param ids of the error's classes. The first one is not registered
 */
export function awaitClass(error: Error, ids: readonly string[]): void {
	unclaimed.set(error, ids);
	if (isRequested) return;
	isRequested = true;
	// If the built-in objects are frozen, this does nothing, and such errors stay plain ones.
	Reflect.defineProperty(Error, Symbol.hasInstance, { value: hasInstance, configurable: true, writable: true });
}

/** The ids with which an error arrived, if its class is not known here. Code that forwards or stores the error sends these again. */
export const findUnclaimedIds = (error: Error): readonly string[] | undefined => unclaimed.get(error);

function hasInstance(this: ErrorClass, value: unknown): boolean {
	if (isInstance.call(this, value) || (unclaimed.has(value as object) && claim(this, value as Error))) return true;
	const other = claimed.get(this.name);
	if (other !== undefined && isInstance.call(other, value)) {
		// Nothing but its name shows which class an error had, so the first one that was checked may be the wrong one.
		claimed.delete(this.name);
		warnOfName(this.name, "tested first with instanceof");
	}
	return false;
}

function claim(requested: ErrorClass, error: Error): boolean {
	const ids = unclaimed.get(error)!;
	const name = nameOfErrorClass(requested);
	const at = ids.findIndex((id) => findErrorClass(id) === undefined && nameInId(id) === name);
	const known = Object.getPrototypeOf(error);
	const { prototype } = requested;
	if (at < 0 || !isInstance.call(known.constructor, prototype)) return false;
	// Only an error that came with the marks of a SkeinError can be one.
	if (isSkeinPrototype(prototype) && !isSkeinPrototype(known)) return false;
	// It may also be another version or build of the same class, so it is not refused.
	if (ids[at]!.startsWith("#") && ids[at] !== idByCode(requested)) warnOfOtherCode(name);
	registerErrorClass(ids[at]!, requested);
	claimed.set(name, requested);
	Object.setPrototypeOf(error, prototype);
	warnOfHiddenState(error);
	if (at === 0) unclaimed.delete(error);
	return true;
}

const warnOfOtherCode = (name: string): void =>
	process.emitWarning(
		`a received error was matched by name to the local class ${name}, although the sender's class has different source code. If they are unrelated classes, and not two versions or builds of one, instanceof gives a wrong result; give each class an id after its declaration: registerErrorClass("my-app/users/${name}", ${name})`,
		{ type: "SkeinWarning", code: "SKEIN_CODEC_UNSENDABLE" },
	);
