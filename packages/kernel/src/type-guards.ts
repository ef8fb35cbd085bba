/** Type guards for values that come from users or from the wire. */

/** Whether the value is an object other than an array. */
export const isRecord = (value: unknown): value is Record<string, unknown> =>
	typeof value === "object" && value !== null && !Array.isArray(value);

/** Whether the value is an object with a `then` method. A function with one does not count. */
export const isThenable = (value: unknown): value is PromiseLike<unknown> =>
	typeof value === "object" && value !== null && typeof (value as { then?: unknown }).then === "function";
