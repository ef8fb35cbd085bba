/** Finds the shared values inside of a value: to wait for them, or to replace them by their contents if the value may outlive them. */
import { realClock } from "@skein/kernel";
import { SharedValue } from "./shared-value.js";

/** Resolves with a copy that has the contents in their places. Undefined if the value has no shared values. */
export function fetchInside<T>(value: T): Promise<T> | undefined {
	const found = findShared(value);
	return found.length === 0 ? undefined : withContents(value, found, (content) => content);
}

/**
 * Like `fetchInside`, for a result that is sent. Shared memory is copied, because it cannot go to another node.
 * @param check the contract of the result. If a release before 0.3.0 built it, it may take the contents for another
 * option of a union, and refuse them. Then the addresses are sent.
 */
export function fetchToSend(value: unknown, check?: (value: unknown) => unknown): Promise<unknown> | undefined {
	const found = findShared(value);
	if (found.length === 0) return undefined;
	return withContents(value, found, (content) => replace(content, unshared)).then((whole) => {
		if (check?.(whole) === undefined || check(value) !== undefined) return whole;
		holdInside(value).sent();
		return replace(value, (leaf) => (leaf instanceof SharedValue ? leaf.sent().by : leaf));
	});
}

/** In milliseconds. A caller begins to fetch a value as soon as it has the address, and does not say when it is done. */
const TIME_TO_FETCH = 60_000;

/** Refers to the shared values inside until a caller that got their addresses has had the time to fetch them. */
export function holdInside(value: unknown): { sent(): void } {
	const found = findShared(value);
	return {
		sent() {
			if (found.length > 0) realClock.schedule(TIME_TO_FETCH, () => found.splice(0));
		},
	};
}

/** Resolves when the shared values inside are ready. Undefined if they can be sent now. */
export function waitInside(value: unknown): Promise<unknown> | undefined {
	const waits = findShared(value).flatMap((shared) => shared.waitsFor() ?? []);
	return waits.length === 0 ? undefined : Promise.all(waits);
}

async function withContents<T>(value: T, found: SharedValue[], prepare: (content: unknown) => unknown): Promise<T> {
	const fetched = found.map(async (shared) => [shared, prepare(await shared.value())] as const);
	const contents = new Map<unknown, unknown>(await Promise.all(fetched));
	return replace(value, (leaf) => (contents.has(leaf) ? contents.get(leaf) : leaf)) as T;
}

function unshared(value: unknown): unknown {
	if (!ArrayBuffer.isView(value) || !(value.buffer instanceof SharedArrayBuffer)) return value;
	const { buffer } = new Uint8Array(value.buffer, value.byteOffset, value.byteLength).slice();
	if (Buffer.isBuffer(value)) return Buffer.from(buffer);
	return new (value.constructor as new (buffer: ArrayBuffer) => unknown)(buffer);
}

function findShared(value: unknown): SharedValue[] {
	const found: SharedValue[] = [];
	if (!SharedValue.wasMade) return found;
	// A loop over a set also comes to what is added meanwhile.
	const met = new Set([value]);
	for (const one of met) {
		if (one instanceof SharedValue) found.push(one);
		else for (const member of membersOf(one)) if (typeof member === "object") met.add(member);
	}
	return found;
}

function membersOf(value: unknown): Iterable<unknown> {
	if (value instanceof Map) return [...value.keys(), ...value.values()];
	if (value instanceof Set) return value;
	return Array.isArray(value) || isPlain(value) ? Object.values(value) : [];
}

/** Copies arrays, objects, maps and sets, and gives everything else in them to `change`. */
function replace(value: unknown, change: (leaf: unknown) => unknown): unknown {
	const inner = (member: unknown): unknown => replace(member, change);
	if (Array.isArray(value)) return value.map(inner);
	if (value instanceof Map) return new Map(Array.from(value, ([key, member]) => [inner(key), inner(member)]));
	if (value instanceof Set) return new Set(Array.from(value, inner));
	if (!isPlain(value)) return change(value);
	const copy = Object.fromEntries(Object.entries(value).map(([key, member]) => [key, inner(member)]));
	return Object.setPrototypeOf(copy, Object.getPrototypeOf(value) as object | null);
}

function isPlain(value: unknown): value is object {
	if (typeof value !== "object" || value === null) return false;
	const prototype: unknown = Object.getPrototypeOf(value);
	return prototype === Object.prototype || prototype === null;
}
