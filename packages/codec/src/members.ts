/**
 * Walks over the containers of a value: arrays, plain objects, maps, sets, errors, and instances that are sent with their
 * fields. Nothing here recurses, so values may have cycles and any depth.
 */
import { types } from "node:util";
import { isObject } from "@skein/kernel";
import { findClassOf } from "./class-table.js";

type Fields = Record<string, unknown>;

type Shape = "array" | "map" | "set" | "fields" | "error";

/** Undefined for anything but a container. Containers of other realms count, too. */
function shapeOf(value: unknown): Shape | undefined {
	if (typeof value !== "object" || value === null) return undefined;
	const known = findClassOf(value);
	if (known !== undefined) return known.custom === undefined ? "fields" : undefined;
	if (Array.isArray(value)) return "array";
	const prototype: object | null = Object.getPrototypeOf(value);
	if (prototype === Object.prototype || prototype === null) return "fields";
	if (types.isMap(value)) return "map";
	if (types.isSet(value)) return "set";
	if (value instanceof Error || types.isNativeError(value)) return "error";
	const isForeign = Object.getPrototypeOf(prototype) === null && prototype.constructor?.name === "Object";
	return isForeign ? "fields" : undefined;
}

/** The getters of an error may throw, so only its data is read. */
const errorKeys = (error: object): string[] =>
	Object.getOwnPropertyNames(error).filter((key) => "value" in Object.getOwnPropertyDescriptor(error, key)!);

/** The members of a container, including the keys of a map. Empty for every other value. */
export function membersOf(value: object, skipsErrors = false): Iterable<unknown> {
	switch (shapeOf(value)) {
		case "set":
			return value as Iterable<unknown>;
		case "map":
			return [...(value as Map<unknown, unknown>)].flat();
		// The length of a sparse array may be billions.
		case "array":
		case "fields":
			return Object.values(value);
		case "error":
			return skipsErrors ? [] : errorKeys(value).map((key) => (value as Fields)[key]);
		default:
			return [];
	}
}

/** A value and all objects in it, each once. With `skipsErrors`, these are the objects that `copyWith` comes to. */
export function objectsIn(value: unknown, { skipsErrors = false } = {}): ReadonlySet<object> {
	const found = new Set(isObject(value) ? [value] : []);
	// A loop over a set also visits what is added during the loop.
	for (const one of found) for (const member of membersOf(one, skipsErrors)) if (isObject(member)) found.add(member);
	return found;
}

/**
 * Replaces the members of one container in place. It writes nothing if none changes: the contents of a shared value may be
 * frozen, or another task may be iterating over them.
 */
export function replaceMembers(container: object, change: (member: unknown) => unknown): void {
	const shape = shapeOf(container);
	if (shape === "map") {
		const map = container as Map<unknown, unknown>;
		const [keys, values] = [[...map.keys()], [...map.values()]];
		const [newKeys, newValues] = [keys.map((key) => change(key)), values.map((member) => change(member))];
		if (isSameList(keys, newKeys) && isSameList(values, newValues)) return;
		map.clear();
		for (const [at, key] of newKeys.entries()) map.set(key, newValues[at]);
	} else if (shape === "set") {
		const set = container as Set<unknown>;
		const members = [...set];
		const newMembers = members.map((member) => change(member));
		if (isSameList(members, newMembers)) return;
		set.clear();
		for (const member of newMembers) set.add(member);
	} else if (shape === "array") {
		(container as unknown[]).forEach((member, index, array) => {
			const value = change(member);
			if (!Object.is(value, member)) array[index] = value;
		});
		if (Object.hasOwn(container, "groups")) replaceField(container, "groups", change);
	} else if (shape !== undefined) {
		const keys = shape === "error" ? errorKeys(container) : Object.keys(container);
		for (const key of keys) replaceField(container, key, change);
	}
}

const isSameList = (a: readonly unknown[], b: readonly unknown[]): boolean =>
	a.every((member, at) => Object.is(member, b[at]));

/** An assignment could call a setter of the prototype, such as that of `__proto__`. */
function replaceField(object: object, key: string, change: (member: unknown) => unknown): void {
	const before = (object as Fields)[key];
	const value = change(before);
	if (!Object.is(value, before)) Object.defineProperty(object, key, { value });
}

/**
 * Copies the containers of a value, and passes everything else through `change`, including errors. The copy has the same
 * cycles.
 */
export function copyWith(value: unknown, change: (leaf: unknown) => unknown): unknown {
	const copies = new Map<unknown, object>();
	const copyOf = (member: unknown): unknown => {
		const copy = copies.get(member) ?? (isObject(member) ? shallowCopy(member) : undefined);
		if (copy === undefined) return change(member);
		copies.set(member, copy);
		return copy;
	};
	const root = copyOf(value);
	for (const copy of copies.values()) replaceMembers(copy, copyOf);
	return root;
}

function shallowCopy(value: object): object | undefined {
	switch (shapeOf(value)) {
		case "array": {
			const { index, groups } = value as RegExpExecArray;
			const copy = (value as unknown[]).slice();
			return Object.hasOwn(value, "groups") ? Object.assign(copy, { index, groups }) : copy;
		}
		case "map":
			return new Map(value as Map<unknown, unknown>);
		case "set":
			return new Set(value as Set<unknown>);
		case "fields":
			return Object.setPrototypeOf({ ...value }, Object.getPrototypeOf(value));
		default:
			return undefined;
	}
}

/** Removes objects that nothing refers to any more, until none is left or only cycles are. */
export function hasCycle(value: unknown): boolean {
	const references = new Map<object, number>(Array.from(objectsIn(value), (one) => [one, 0]));
	const count = (container: object, step: number, onZero?: (member: object) => void): void => {
		for (const member of membersOf(container)) {
			if (!isObject(member)) continue;
			const before = references.get(member);
			if (before === undefined) continue;
			references.set(member, before + step);
			if (before + step === 0) onZero?.(member);
		}
	};
	for (const one of references.keys()) count(one, 1);
	const free = isObject(value) && references.get(value) === 0 ? [value] : [];
	for (const one of free) count(one, -1, (member) => free.push(member));
	return free.length < references.size;
}
