/** Finds the shared values inside of a value: to wait for them, or to replace them by their contents if the value may outlive them. */
import { copyWith, hasCycle, objectsIn } from "@skein/codec";
import { realClock } from "@skein/kernel";
import { sharedInResults } from "@skein/pool/thread";
import { copyExceptReferences } from "./call-arguments.js";
import { SharedValue } from "./shared-value.js";

/** Resolves with a copy that has the contents inlined. Undefined if the value has no shared values. */
export function fetchInside<T>(value: T): Promise<T> | undefined {
	const found = findShared(value);
	return found.length === 0 ? undefined : withContents(value, found, (content) => content);
}

/**
 * Like `fetchInside`, for a result that is sent. Shared memory is copied, because it cannot go to another node.
 * @param check the contract of the result. If a release before 0.3.0 built it, it may take the contents for another
 * option of a union, and refuse them. Then the addresses are sent.
 */
export function fetchToSend(result: unknown, check?: (value: unknown) => unknown): Promise<unknown> | undefined {
	const found = findShared(result);
	if (found.length === 0) return undefined;
	const value = copyResult(result);
	return withContents(value, found, (content) => copyWith(content, unshared)).then((whole) => {
		// Those releases cannot check a value with cycles.
		if (check === undefined || hasCycle(whole) || check(whole) === undefined || check(value) !== undefined)
			return whole;
		holdInside(value).sent();
		return copyWith(value, (leaf) => (leaf instanceof SharedValue ? leaf.sent().by : leaf));
	});
}

/** A result that cannot be copied stays as it is, so that its encoding reports the error with the right path. */
function copyResult(result: unknown): unknown {
	try {
		return copyExceptReferences(result);
	} catch {
		return result;
	}
}

// Tasks may also run in the main thread.
sharedInResults.copy = copyResult;

/** A caller starts to fetch a value as soon as it has the address, and does not say when it is done. */
const FETCH_GRACE_MS = 60_000;

/** Refers to the shared values inside until a caller that got their addresses has had the time to fetch them. */
export function holdInside(value: unknown): { sent(): void } {
	const found = findShared(value);
	return {
		sent() {
			if (found.length > 0) realClock.schedule(FETCH_GRACE_MS, () => found.splice(0));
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
	return copyWith(value, (leaf) => (contents.has(leaf) ? contents.get(leaf) : leaf)) as T;
}

function unshared(value: unknown): unknown {
	if (!ArrayBuffer.isView(value) || !(value.buffer instanceof SharedArrayBuffer)) return value;
	const { buffer } = new Uint8Array(value.buffer, value.byteOffset, value.byteLength).slice();
	if (Buffer.isBuffer(value)) return Buffer.from(buffer);
	return new (value.constructor as new (buffer: ArrayBuffer) => unknown)(buffer);
}

function findShared(value: unknown): SharedValue[] {
	return SharedValue.wasMade
		? [...objectsIn(value, { skipsErrors: true })].filter((one) => one instanceof SharedValue)
		: [];
}
