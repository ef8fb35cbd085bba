/** Lets a consumer that starts late, such as an upload, announce itself to a source that drops data while nobody reads. */

/** The method of such a source. It applies backpressure until the function that it returns is called. */
export const RESERVE: unique symbol = Symbol.for("skein.reserve");

/** Has no effect on other values. Returns the function that ends the reservation. */
export const reserveInput = (input: unknown): (() => void) =>
	(input as { [RESERVE]?(): () => void } | undefined)?.[RESERVE]?.() ?? (() => undefined);
