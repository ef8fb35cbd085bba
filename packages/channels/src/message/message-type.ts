/** The type of a channel's messages: how they are stored in memory, written and read. */

import { callTracing } from "@skein/kernel";
import { findCurrentTask, openTracing } from "@skein/runtime/seam";
import type { ElementType } from "./elements.js";

/** A type as plain data, for programs that open the channel. Two types are the same if their descriptions are. */
export type MessageDescription = Kind & {
	/** Whether each message carries a trace. See `traced.ts`. */
	readonly trace?: true;
};

type Kind =
	| { readonly kind: "tensor"; readonly element: ElementType; readonly shape: readonly number[] }
	| { readonly kind: "complex"; readonly element: "f32" | "f64"; readonly shape: readonly number[] }
	| {
			readonly kind: "quantised";
			readonly element: "i8" | "u8";
			readonly shape: readonly number[];
			readonly scale: number;
			readonly zero: number;
	  }
	| { readonly kind: "sparse"; readonly element: ElementType; readonly length: number; readonly most: number }
	| { readonly kind: "shaped"; readonly element: ElementType; readonly most: number }
	| { readonly kind: "bytes"; readonly length: number }
	| { readonly kind: "value"; readonly length: number }
	| { readonly kind: "arrow"; readonly length: number }
	| { readonly kind: "struct"; readonly fields: readonly (readonly [name: string, element: ElementType])[] };

/** What can be sent as a `V`. For a typed array, this is any list of numbers. */
export type Values<V> = V extends { readonly BYTES_PER_ELEMENT: number; readonly [index: number]: infer N }
	? ArrayLike<N>
	: V;

/**
 * The type and memory layout of a channel's messages. `vector`, `struct`, `bytes` and others create one.
 * @typeParam T the data of a slot, as it is laid out in memory
 * @typeParam V what `send` takes and `receive` returns; usually the same as `T`
 */
export interface MessageType<T, V = T> {
	/** The type as plain data. Two types are the same if their descriptions are equal. */
	readonly description: MessageDescription;
	/** The size of the largest message, in bytes. */
	readonly bytes: number;
	/** Returns a view of the message at the byte offset `start`, which must be a multiple of 8. */
	view(memory: ArrayBufferLike, start: number, length: number): T;
	/**
	 * Writes values into the data of a slot, and returns the bytes of the message. @throws SKEIN_CHANNEL_MESSAGE for
	 * values that do not fit
	 */
	fill(data: T, values: Values<V>): number;
	/** Copies the message into new memory. */
	copy(data: T): V;
}

export const TRACE_BYTES = 56;
const TRACEPARENT_LENGTH = 55;

/**
 * These messages carry the trace context in which they were sent: the 55 characters of a W3C `traceparent` and a zero, or only zeros. It
 * follows the payload and counts in its length, so rings and sockets need not know of it.
 */
export function traced<T, V>(of: MessageType<T, V>): MessageType<T, V> {
	// A program that only uses channels has no runtime that would do this.
	openTracing();
	if (of.description.trace === true) return of;
	return {
		description: { ...of.description, trace: true },
		bytes: of.bytes + TRACE_BYTES,
		view: (memory, start, length) => of.view(memory, start, length - TRACE_BYTES),
		fill: (data, values) => of.fill(data, values),
		copy: (data) => of.copy(data),
	};
}

/** Writes the current trace context. A function in a thread without an SDK passes on that of its call. */
export function writeTrace(memory: ArrayBufferLike, start: number): void {
	const trace = callTracing.tracer?.current() ?? findCurrentTask()?.trace;
	const target = new Uint8Array(memory, start, TRACE_BYTES).fill(0);
	if (trace !== undefined) target.set(trace.subarray(0, TRACEPARENT_LENGTH));
}

export function readTrace(memory: ArrayBufferLike, start: number): string | undefined {
	const traceparent = Buffer.from(memory, start, TRACEPARENT_LENGTH);
	return traceparent[0] === 0 ? undefined : traceparent.toString("latin1");
}

export const withinTrace = <R>(trace: string | undefined, body: () => R): R =>
	trace === undefined || callTracing.tracer === undefined
		? body()
		: callTracing.tracer.inside(Buffer.from(trace), body);
