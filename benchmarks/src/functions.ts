/**
 * The distributed functions that Skein's contestants call. `skein build` compiles them with contracts and generated
 * codecs, as it does with a user's program.
 */
import { distributed, transfer } from "skein";
import { grow, halve, shift } from "./actors/chain-loops.js";
import { burn } from "./local/burn.js";
import { type Measured, measureShape, type Shape } from "./map/shapes.js";
import { readAndSpin, spin } from "./map/uneven-work.js";
import type { Order } from "./samples.js";

export const add = distributed((a: number, b: number): number => a + b);

/** Nine more small functions, so that a contestant can call another one each time, as programs do. */
export const negative = distributed((n: number): number => -n);
export const half = distributed((n: number): number => n / 2);
export const rounded = distributed((n: number): number => Math.round(n));
export const lengthOf = distributed((text: string): number => text.length);
export const countOf = distributed((values: readonly number[]): number => values.length);
export const sumOf = distributed((pair: readonly [number, number]): number => pair[0] + pair[1]);
export const spanOf = distributed((range: { from: number; to: number }): number => range.to - range.from);
export const either = distributed((first: boolean, a: number, b: number): number => (first ? a : b));
export const largest = distributed((a: number, b: number, c: number): number => Math.max(a, b, c));

export const burnOnThread = distributed((iterations: number): number => burn(iterations));

export const echo = distributed((value: Order): Order => value);

/** The type says nothing about the content of the value. So it is sent in the generic encoding. */
export const echoAny = distributed((value: object): object => value);

/** Takes a large argument, and returns a small result which shows that the argument has arrived. */
export const lastOf = distributed((values: Float64Array): number => values.at(-1)!);

/** Each of these makes a new array, as functions do that work on tables. */
export const makeNumbers = distributed((length: number): Float64Array => new Float64Array(length).fill(1));
export const growNumbers = distributed(
	(values: Float64Array): Float64Array => grow(values, new Float64Array(values.length)),
);
export const shiftNumbers = distributed(
	(values: Float64Array): Float64Array => shift(values, new Float64Array(values.length)),
);
export const halveNumbers = distributed(
	(values: Float64Array): Float64Array => halve(values, new Float64Array(values.length)),
);

/** Returns a large result, which is moved out of the thread. */
export const bytesOf = distributed((length: number): Uint8Array => transfer(new Uint8Array(length).fill(7)));

/** Shows that a buffer has arrived, without reading all of it. */
export const lastByteOf = distributed((buffer: ArrayBuffer): number => new Uint8Array(buffer)[buffer.byteLength - 1]!);

/** Returns for how many milliseconds the event loop of the thread has worked since the thread started. */
export const activeTime = distributed((): number => performance.eventLoopUtilization().active);

/** Holds its thread as work does, but needs no core for it. So a small machine can have the threads of a large one. */
export const holdThread = distributed((milliseconds: number, bytes: Uint8Array): number => {
	Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, milliseconds);
	return bytes.length;
});

export const twice = distributed((n: number): number => 2 * n);
export const areaOf = distributed((shape: Shape): Measured => measureShape(shape));

export const spinFor = distributed((milliseconds: number): number => spin(milliseconds));
export const readSmallAndSpinFor = distributed(
	(milliseconds: number): Promise<number> => readAndSpin("small", milliseconds),
);
export const readLargeAndSpinFor = distributed(
	(milliseconds: number): Promise<number> => readAndSpin("large", milliseconds),
);

export const countOrders = distributed((orders: readonly Order[]): number => orders.length);
export const countAny = distributed((values: readonly object[]): number => values.length);
