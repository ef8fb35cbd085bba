/** Calls a function with what a client has sent, as long as somebody waits for the result. */
import { SkeinError } from "@skein/kernel";
import { resultOnce } from "../http/kept-answers.js";
import type { OfferedFunction } from "../offered-functions.js";
import type { Asker } from "./grpc-calls.js";

export interface SentArguments {
	/** The arguments, read from JSON. */
	readonly list: unknown;
	/** The length of the text or message with the arguments. */
	readonly length: number;
	readonly buffers?: readonly Uint8Array[];
}

export interface FunctionCall {
	readonly fn: OfferedFunction;
	readonly args: readonly unknown[];
}

export interface StreamValue {
	readonly value: unknown;
	/** True for the value that the function returns. */
	readonly isEnd: boolean;
}

/** @throws SKEIN_STREAM_EXPECTED */
export function expectKind({ id, result }: OfferedFunction, wantsStream: boolean): void {
	if ((result.kind === "stream") === wantsStream) return;
	const what = wantsStream
		? "a single value, but was called as a stream"
		: "a stream, but was called for a single value";
	throw new SkeinError("SKEIN_STREAM_EXPECTED", `${id} returns ${what}`);
}

/** Resolves with the message that `write` makes of the result. Rejects with the function's own errors, too. */
export async function callFunction(
	{ fn, args }: FunctionCall,
	{ client, gone, terms, path, bytes }: Asker,
	write: (result: unknown) => Uint8Array,
): Promise<Uint8Array> {
	const { key } = terms;
	const call = (): ReturnType<typeof fn.call> => fn.call(args, terms);
	if (key !== undefined) return resultOnce({ id: fn.id, client, key, type: path, body: bytes, call }, write);
	gone.throwIfAborted();
	const handle = call();
	gone.addEventListener("abort", () => handle.abort());
	return write(await handle);
}

export async function* streamFunction({ fn, args }: FunctionCall, { gone, terms }: Asker): AsyncGenerator<StreamValue> {
	gone.throwIfAborted();
	const stream = fn.stream(args, terms);
	gone.addEventListener("abort", () => stream.abort());
	let next = await stream.next();
	for (; next.done !== true; next = await stream.next()) yield { value: next.value, isEnd: false };
	yield { value: next.value, isEnd: true };
}
