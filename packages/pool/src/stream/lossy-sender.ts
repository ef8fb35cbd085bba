/**
 * The sending end of a stream whose source never waits, such as a task's progress reports and logs.
 *
 * E1  values arrive in order. INITIAL_CREDIT of them are sent before the caller has taken any, so that a task which blocks its event loop can
 *     report, too. After that, one is sent for each that the caller takes.
 * E2  of the values that cannot be sent yet, the newest MAX_BUFFERED are retained. They are sent before the task's outcome.
 */
import { type Frame, frameIn, HEADER_BYTES, REPORT_BYTES, TO_CALLER, writeHeader } from "@skein/kernel";

const INITIAL_CREDIT = 256;
const MAX_BUFFERED = 64;
const LENGTH_BYTES = 4;

/** The window for the caller's end: everything that E1 and E2 allow to be in flight. */
export const REPORT_WINDOW = {
	items: INITIAL_CREDIT + MAX_BUFFERED,
	bytes: (INITIAL_CREDIT + MAX_BUFFERED) * REPORT_BYTES,
};

export interface LossyRoute<T> {
	readonly call: number;
	readonly stream: number;
	send(frame: Frame): void;
	/** Returns a copy of at most REPORT_BYTES. */
	encode(value: T): Uint8Array;
	/** Called when `lost` will never be sent. `next` is the value after it. */
	lose?(lost: T, next: T): void;
}

export class LossySender<T> {
	readonly #route: LossyRoute<T>;
	#credit = INITIAL_CREDIT;
	#waiting: T[] = [];

	constructor(route: LossyRoute<T>) {
		this.#route = route;
	}

	add(value: T): void {
		const waiting = this.#waiting;
		waiting.push(value);
		if (this.#credit > 0) {
			this.#send(this.#credit);
		} else if (waiting.length > MAX_BUFFERED) {
			const lost = waiting.shift()!;
			this.#route.lose?.(lost, waiting[0]!);
		}
	}

	/** Called when the caller has taken this many values. */
	grant(values: number): void {
		this.#credit += values;
		this.#send(this.#credit);
	}

	/** Called when the task has ended. */
	end(): void {
		this.#send(MAX_BUFFERED);
	}

	#send(max: number): void {
		const { call, stream, encode, send } = this.#route;
		const values = this.#waiting.splice(0, max).map(encode);
		if (values.length === 0) return;
		this.#credit -= values.length;
		send(itemsFrame(call, stream, values));
	}
}

/** A frame with encoded values for the caller. */
export function itemsFrame(call: number, stream: number, values: readonly Uint8Array[]): Frame {
	const payload = values.reduce((sum, { length }) => sum + LENGTH_BYTES + length, 0);
	const frame = frameIn(new Uint8Array(HEADER_BYTES + payload));
	const { bytes, view } = frame;
	writeHeader(view, 0, { kind: TO_CALLER.items, call, target: stream, remaining: values.length }, payload);
	let at = HEADER_BYTES;
	for (const value of values) {
		view.setUint32(at, value.length, true);
		bytes.set(value, at + LENGTH_BYTES);
		at += LENGTH_BYTES + value.length;
	}
	return frame;
}
