/**
 * Skein reports every failure as a `SkeinError` with a code of error-codes.ts.
 *
 * An error crosses threads, wires and duplicate copies of this package, so it is recognised by a brand
 * (`isSkeinError`), never by `instanceof`.
 */
import { type ErrorCode, errorCodes } from "./error-codes.js";

const BRAND = Symbol.for("skein.error");

export interface SkeinErrorOptions {
	readonly cause?: unknown;
	/** Plain data that helps a program react: names, limits, offending values. */
	readonly details?: Readonly<Record<string, unknown>>;
}

/** Any failure that Skein itself reports. A task's own error is never wrapped in it. */
export class SkeinError extends Error {
	/** What went wrong. Codes are stable across releases, and messages are not. */
	readonly code: ErrorCode;
	/** Whether a retry of the same call may succeed. */
	readonly retryable: boolean;
	/** Plain data about the failure, such as names, limits and offending values. */
	readonly details: Readonly<Record<string, unknown>>;

	/** Creates an error. `retryable` follows from the code. */
	constructor(code: ErrorCode, message: string, options: SkeinErrorOptions = {}) {
		super(message, options.cause === undefined ? undefined : { cause: options.cause });
		this.name = "SkeinError";
		this.code = code;
		this.retryable = errorCodes[code].retryable;
		this.details = options.details ?? {};
		Object.defineProperty(this, BRAND, { value: true });
	}
}

/**
 * Returns whether `error` is a `SkeinError`, even one from another copy of the package. With `code`, it must have that
 * code.
 */
export function isSkeinError(error: unknown, code?: ErrorCode): error is SkeinError {
	if (typeof error !== "object" || error === null || !(BRAND in error)) return false;
	return code === undefined || (error as unknown as SkeinError).code === code;
}

/** Returns the message of an error, or any other thrown value as a string. */
export function errorMessage(error: unknown): string {
	if (error instanceof Error) return error.message;
	try {
		return String(error);
	} catch {
		// An object without a prototype has no `toString`.
		return Object.prototype.toString.call(error);
	}
}

/** For an error in a file or a setting: the stack would show where Skein found it, which does not help to correct it. */
export function withoutStack(error: SkeinError): SkeinError {
	error.stack = `${error.name} [${error.code}]: ${error.message}`;
	return error;
}

/** The error of a task without an outcome of its own: it was cancelled, or its thread or node ended. */
export class JoinError extends SkeinError {
	/** The id of the task. */
	readonly taskId: string;
	/** For a lost task, false only if it certainly never started. */
	readonly mayHaveRun: boolean;

	constructor(code: ErrorCode, message: string, options: SkeinErrorOptions & { taskId: string; mayHaveRun?: boolean }) {
		super(code, message, options);
		this.name = "JoinError";
		this.taskId = options.taskId;
		this.mayHaveRun = options.mayHaveRun ?? false;
	}

	/** Whether the task was aborted or passed its deadline. */
	isCancelled(): boolean {
		return this.code === "SKEIN_TASK_CANCELLED" || this.code === "SKEIN_TASK_DEADLINE";
	}

	/** Whether the task was lost with its thread or node. */
	isLost(): boolean {
		return this.code === "SKEIN_TASK_LOST";
	}

	/**
	 * Whether the task was neither cancelled nor lost. A task that throws rejects with its own error, so this is false
	 * for every `JoinError` that `await` throws.
	 */
	isPanic(): boolean {
		return !this.isCancelled() && !this.isLost();
	}
}
