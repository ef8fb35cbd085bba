/** Converts errors to problem details (RFC 9457) with a matching HTTP status, and sends them. */
import { type IncomingMessage, type ServerResponse, STATUS_CODES } from "node:http";
import type { Socket } from "node:net";
import {
	type ErrorCode,
	errorCodes,
	isDueToCordon,
	isSkeinError,
	nextTurn,
	realClock,
	SkeinError,
} from "@skein/kernel";

export interface HttpResponse {
	readonly status: number;
	readonly headers: Readonly<Record<string, string>>;
	readonly body: string | Uint8Array;
}

/** A server that closes takes an ended response for an idle connection. So a large one ends only when it has been sent. */
export function endWith(response: ServerResponse, body: HttpResponse["body"]): void {
	// Middleware that wraps `write`, as for compression, may never call the callback.
	if (body.length <= response.writableHighWaterMark || Object.hasOwn(response, "write")) response.end(body);
	else response.write(body, () => response.end());
}

/** An error of the gateway that adds headers to its response. */
export class HttpError extends SkeinError {
	readonly headers: HttpResponse["headers"];

	constructor(code: ErrorCode, message: string, headers: HttpResponse["headers"]) {
		super(code, message);
		this.headers = headers;
	}
}

export function sendProblem(
	error: unknown,
	request: IncomingMessage,
	response: ServerResponse,
	headers: Readonly<Record<string, string>>,
): void {
	if (response.headersSent || response.destroyed) {
		response.destroy();
		return;
	}
	const { status, headers: problemHeaders, body } = problemResponse(error);
	const all = { ...headers, ...problemHeaders, "content-length": Buffer.byteLength(body) };
	if (request.complete) {
		response.writeHead(status, all).end(body);
		return;
	}
	response.writeHead(status, { ...all, connection: "close" }).write(body);
	endAfterBody(request, response);
}

/** How long the rest of a rejected body may take, and how long it may stall. */
const [LINGER_MS, LINGER_IDLE_MS] = [30_000, 5_000];

/**
 * A lingering close: discards the rest of the body first. Closing a socket with unread data resets the connection, and a
 * client that sends its whole body before it reads would never see the response.
 */
function endAfterBody(request: IncomingMessage, response: ServerResponse): void {
	const timer = realClock.schedule(LINGER_MS, () => response.destroy());
	response.setTimeout(LINGER_IDLE_MS, () => closeIfIdle(request.socket)).once("close", () => timer.cancel());
	request.once("end", () => response.end()).resume();
}

/** If this thread was busy, data may be waiting to be read when the timeout of a socket fires. */
export function closeIfIdle(socket: Socket): void {
	const { bytesRead } = socket;
	nextTurn(() => {
		if (socket.bytesRead === bytesRead) socket.destroy();
	});
}

export function problemResponse(error: unknown, problem: Problem = problemOf(error)): HttpResponse {
	const headers = {
		"content-type": "application/problem+json",
		...(error instanceof HttpError ? error.headers : {}),
		...(problem.status === 401 ? { "www-authenticate": "Bearer" } : {}),
		...(problem.status === 429 || problem.retryable === true ? { "retry-after": "1" } : {}),
	};
	return { status: problem.status, headers, body: JSON.stringify(problem) };
}

export interface Problem {
	/** Where the code is explained. `about:blank` for an error of the function itself. */
	readonly type: string;
	readonly title: string;
	readonly status: number;
	readonly detail: string;
	readonly code?: string;
	/** The class name of the function's own error. */
	readonly name?: string;
	/** Whether a retry of the same call may succeed. */
	readonly retryable?: boolean;
	/** A JSON Pointer to the invalid part of the body. */
	readonly pointer?: string;
}

/** The errors that have a specific status. Any other error of Skein gets 503 if it is retryable, and otherwise 500. */
const STATUS: Partial<Record<ErrorCode, number>> = {
	SKEIN_ACTOR_KEY: 400,
	SKEIN_CONTRACT_VIOLATION: 422,
	SKEIN_DURABLE_UNKNOWN: 404,
	SKEIN_GATEWAY_ACCESS: 401,
	SKEIN_GATEWAY_BODY: 400,
	SKEIN_GATEWAY_ENCODING: 415,
	SKEIN_GATEWAY_FOREIGN: 403,
	SKEIN_GATEWAY_KEY: 422,
	SKEIN_GATEWAY_METHOD: 405,
	SKEIN_GATEWAY_RATE: 429,
	SKEIN_GATEWAY_SIZE: 413,
	SKEIN_GATEWAY_TYPES: 503,
	SKEIN_GATEWAY_UNKNOWN: 404,
	SKEIN_RUNTIME_CLOSED: 503,
	SKEIN_TASK_CANCELLED: 503,
	SKEIN_TASK_DEADLINE: 504,
	SKEIN_UNSCHEDULABLE: 503,
};

export function problemOf(error: unknown): Problem {
	// Stores throw the errors of their drivers. Nodes mark those of an outage, whose messages are not meant for clients.
	const { isActorStoreFull, isActorStoreOutage } = Object(isSkeinError(error) ? error.cause : error);
	if (isActorStoreFull === true) return outageOf(error, "the actor store is full; try again later");
	if (isActorStoreOutage === true)
		return describe(
			new SkeinError("SKEIN_TRANSPORT_UNREACHABLE", "the actor store is not responding; try again later"),
		);
	const reactivates = isSkeinError(error, "SKEIN_ACTOR_GONE") && error.details.reactivates === true;
	return reactivates ? outageOf(error, error.message) : describe(error);
}

/** Makes an error a retryable 503, although its code does not say so. The code stays. */
function outageOf(error: unknown, detail: string): Problem {
	const problem = describe(error);
	const title = isSkeinError(error) ? problem.title : STATUS_CODES[503]!;
	return { ...problem, title, status: 503, detail, retryable: true };
}

function describe(error: unknown): Problem {
	if (isSkeinError(error)) {
		const { code, message, details } = error;
		const retryable = error.retryable || isDueToCordon(error);
		const { pointer, where } = details;
		// Only the caller's input has a position in the body. An invalid result is not the caller's fault.
		const isOfResult =
			code === "SKEIN_CONTRACT_VIOLATION" && pointer === undefined && !`${where}`.startsWith("argument");
		return {
			type: `/errors/${code}`,
			title: errorCodes[code]?.meaning ?? code,
			status: isOfResult ? 500 : (STATUS[code] ?? (retryable ? 503 : 500)),
			detail: message,
			code,
			retryable,
			...(typeof pointer === "string" ? { pointer } : {}),
		};
	}
	const { name, message, code, status, statusCode } = (error ?? {}) as Readonly<Record<string, unknown>>;
	const errorStatus = [status, statusCode].find(
		(one) => Number.isInteger(one) && Number(one) >= 400 && Number(one) < 600,
	);
	const httpStatus = (errorStatus as number | undefined) ?? 500;
	return {
		type: "about:blank",
		title: STATUS_CODES[httpStatus] ?? "Error",
		status: httpStatus,
		detail: typeof message === "string" ? message : describeThrown(error),
		...(typeof name === "string" ? { name } : {}),
		...(typeof code === "string" ? { code } : {}),
	};
}

function describeThrown(value: unknown): string {
	try {
		return String(value);
	} catch {
		// It has no prototype, or a field named `toString`.
		return "the call threw an object without a message";
	}
}

/** @throws SKEIN_GATEWAY_METHOD */
export function requireMethod({ method = "" }: IncomingMessage, ...allowed: readonly string[]): void {
	if (allowed.includes(method)) return;
	throw new HttpError("SKEIN_GATEWAY_METHOD", `the method ${method} is not allowed here; use ${allowed[0]}`, {
		allow: allowed.join(", "),
	});
}
