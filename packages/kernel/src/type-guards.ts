/** Type guards for values that come from users or from the wire. */

/** Whether the value is an object, which includes arrays, but not functions or null. */
export const isObject = (value: unknown): value is object => typeof value === "object" && value !== null;

/** Whether the value is an object other than an array. */
export const isRecord = (value: unknown): value is Record<string, unknown> => isObject(value) && !Array.isArray(value);

/** Whether the value is an object with a `then` method. A function with one does not count. */
export const isThenable = (value: unknown): value is PromiseLike<unknown> =>
	isObject(value) && typeof (value as { then?: unknown }).then === "function";
