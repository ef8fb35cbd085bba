/** Calls a function for a gRPC client, and aborts the call if the client cancels it. */
import { SkeinError } from "@skein/kernel";
import type { ExposedFunction } from "../exposed-functions.js";
import { resultOnce } from "../http/response-cache.js";
import type { Caller } from "./grpc-calls.js";

export interface RawArguments {
	/** The arguments, read from JSON. */
	readonly list: unknown;
	/** The length of the JSON string or message that held the arguments. */
	readonly length: number;
	readonly buffers?: readonly Uint8Array[];
}

export interface FunctionCall {
	readonly fn: ExposedFunction;
	readonly args: readonly unknown[];
}

export interface StreamValue {
	readonly value: unknown;
	/** True for the value that the function returns. */
	readonly isEnd: boolean;
}

/** @throws SKEIN_STREAM_EXPECTED */
export function expectKind({ id, result }: ExposedFunction, wantsStream: boolean): void {
	if ((result.kind === "stream") === wantsStream) return;
	const message = wantsStream
		? "a single value, but was called as a stream"
		: "a stream, but was called for a single value";
	throw new SkeinError("SKEIN_STREAM_EXPECTED", `${id} returns ${message}`);
}

/** Resolves with the result as `write` encoded it. Rejects with the function's own errors too. */
export async function callFunction(
	{ fn, args }: FunctionCall,
	{ client, cancelled, context, path, bytes }: Caller,
	write: (result: unknown) => Uint8Array,
): Promise<Uint8Array> {
	const { key } = context;
	const call = (): ReturnType<typeof fn.call> => fn.call(args, context);
	if (key !== undefined) return resultOnce({ id: fn.id, client, key, type: path, body: bytes, call }, write);
	cancelled.throwIfAborted();
	const handle = call();
	cancelled.addEventListener("abort", () => handle.abort());
	return write(await handle);
}

export async function* streamFunction(
	{ fn, args }: FunctionCall,
	{ cancelled, context }: Caller,
): AsyncGenerator<StreamValue> {
	cancelled.throwIfAborted();
	const stream = fn.stream(args, context);
	cancelled.addEventListener("abort", () => stream.abort());
	let next = await stream.next();
	for (; next.done !== true; next = await stream.next()) yield { value: next.value, isEnd: false };
	yield { value: next.value, isEnd: true };
}
