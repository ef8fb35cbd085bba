/** The error of `skein/client`. */

/** An error as the gateway sends it: problem details (RFC 9457). */
export interface Problem {
	readonly detail: string;
	readonly name?: string;
	readonly code?: string | number;
	readonly status?: number;
	readonly retryable?: boolean;
	readonly pointer?: string;
	readonly mayHaveRun?: boolean;
}

/** A failed call, stream or subscription. If a method has thrown an error, this one has its `name`, `message` and `code`. */
export class ClientError extends Error {
	/** One of Skein's codes, such as `SKEIN_GATEWAY_DISCONNECTED`, or the code of the method's own error. */
	declare readonly code?: string | number;
	/** The status that the error has over HTTP. Absent unless the gateway has sent the error. */
	declare readonly status?: number;
	/** A JSON Pointer to the invalid argument. */
	declare readonly pointer?: string;
	/** Whether a retry may succeed. Check `mayHaveRun` before you repeat a call that changes something. */
	readonly retryable: boolean = false;
	/** False only if the call certainly never started. */
	readonly mayHaveRun: boolean = false;
}

export const errorOf = (problem: Problem, cause?: unknown): ClientError =>
	Object.assign(new ClientError(problem.detail, cause ? { cause } : {}), { name: "SkeinError" }, problem);

/** @param why what has happened to the connection */
export const disconnected = (why: string, mayHaveRun: boolean, retryable = true): Problem => ({
	code: "SKEIN_GATEWAY_DISCONNECTED",
	detail: mayHaveRun ? `${why}; the call may have run, and is not repeated` : why,
	retryable,
	mayHaveRun,
});
