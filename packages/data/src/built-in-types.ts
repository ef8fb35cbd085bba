/** Recognises built-in objects, also those of another realm, such as Jest's sandbox. Only these need the slower native check. */
import { types } from "node:util";

const isForeign = (value: unknown): boolean =>
	typeof value === "object" && value !== null && !(value instanceof Object);

export const isDate = (value: unknown): value is Date =>
	value instanceof Date || (isForeign(value) && types.isDate(value));

export const isBytes = (value: unknown): value is Uint8Array =>
	value instanceof Uint8Array || (isForeign(value) && types.isUint8Array(value));

export const isSet = (value: unknown): value is Set<unknown> =>
	value instanceof Set || (isForeign(value) && types.isSet(value));

export const isMap = (value: unknown): value is Map<unknown, unknown> =>
	value instanceof Map || (isForeign(value) && types.isMap(value));

export const isError = (value: unknown): value is Error =>
	value instanceof Error || (isForeign(value) && types.isNativeError(value));
