/**
 * Values that take time to read. A `LateValue` stands in their place until they are ready.
 *
 * Decoding is synchronous. So the values that are not ready after it are remembered here until the caller of the
 * decoder takes them, in the same turn.
 *
 * L1  `late` is checked after each decoding whose values go to a user, and taken with `takeLate`. Nearly always there is
 *     nothing.
 */

import { isThenable } from "@skein/kernel";
import { objectsIn, replaceMembers } from "./members.js";

/** The values that one message still waits for. */
export interface Late {
	readonly values: LateValue[];
	/** Checks the whole message against its types once all values are ready. */
	check: ((value: never) => void) | undefined;
}

/** The values that the last decoding still waits for. Undefined if there are none. */
export let late: Late | undefined;

/** Stands in the place of a value that is still being read. */
export class LateValue {
	readonly tag: string;
	readonly promise: Promise<unknown>;
	/** A note until the value was read. */
	value: unknown;

	constructor(tag: string, promise: Promise<unknown>) {
		this.tag = tag;
		this.value = `[${tag}]`;
		this.promise = promise.then((value) => {
			this.value = value;
		});
		// `completeValue` reports this error to the code that waits for the whole message.
		this.promise.catch(() => undefined);
	}

	/** Returns the value if it is ready, or else a `LateValue` in its place. */
	static unless(tag: string, read: unknown): unknown {
		if (!isThenable(read)) return read;
		const value = new LateValue(tag, Promise.resolve(read));
		late ??= { values: [], check: undefined };
		late.values.push(value);
		return value;
	}
}

/** Checks a decoded message against its types: now, or when all of its values are ready. */
export function checkWhole<T>(check: (value: T) => void, value: T): void {
	if (late === undefined) check(value);
	else late.check = check;
}

/** Returns `late`, and forgets it. */
export function takeLate(): Late | undefined {
	const left = late;
	if (left !== undefined) late = undefined;
	return left;
}

/** Runs code that may decode another message, and take its late values, in the middle of a decoding. */
export function withoutLate<T>(run: () => T): T {
	const outer = takeLate();
	try {
		return run();
	} finally {
		if (outer !== undefined) late = outer;
	}
}

/** Resolves with the message when all of its values are ready. Rejects with the error of reading or checking it. */
export async function completeValue<T>(value: T, { values, check }: Late): Promise<T> {
	await Promise.all(values.map(({ promise }) => promise));
	const whole = withValues(value) as T;
	check?.(whole as never);
	return whole;
}

/** Like `completeValue`, for a thrown value. It never rejects: a value that cannot be read becomes a note. */
export async function completeThrown(thrown: unknown, { values }: Late): Promise<unknown> {
	await Promise.allSettled(values.map(({ promise }) => promise));
	return withValues(thrown);
}

/** Changes the message in place. That is safe because nobody else has it yet. */
export function withValues(value: unknown): unknown {
	const ready = (member: unknown): unknown => (member instanceof LateValue ? member.value : member);
	for (const container of objectsIn(value)) replaceMembers(container, ready);
	return ready(value);
}

/** A call that waits until its arguments can be sent. */
export interface WaitingCall<S = unknown> {
	/** Makes calls that this node handles itself. They do not keep the process alive. */
	readonly here: S;
	/** Resolves when the call has ended, whatever its outcome. */
	readonly over: Promise<void>;
}

/** Resolves with the arguments that are sent in place of the given ones. */
export type PrepareArguments = (args: readonly unknown[], call: WaitingCall<never>) => Promise<readonly unknown[]>;

/**
 * The `write` function of a value kind throws this if its value cannot be sent yet, such as a reference to an actor
 * that is still starting. A call with such an argument is made once the value is ready, and a reply with such a
 * result is sent then, too. Elsewhere this is an error.
 */
export class ValueNotReady extends Error {
	/** Names the value in error messages. */
	readonly what: string;
	/** Resolves when the value can be sent, or prepares it for one call. */
	readonly ready: Promise<unknown> | PrepareArguments;

	/** Creates the error. `advice` ends its message, for places that cannot wait for `ready`. */
	constructor(what: string, ready: Promise<unknown> | PrepareArguments, advice = "await a call to it first") {
		super(
			typeof ready === "function"
				? `${what} can only be sent as an argument of a spawned function`
				: `${what} cannot be sent yet; ${advice}`,
		);
		this.name = "ValueNotReady";
		this.what = what;
		this.ready = ready;
		// Some encoders drop this error, such as a generated one, or that of a thrown value. Those that wait see the rejection.
		Promise.resolve(ready).catch(() => undefined);
	}

	/** The error of this class that caused a failed encoding, if there is one. */
	static in(error: unknown): ValueNotReady | undefined {
		const { cause } = error as Error;
		return cause instanceof ValueNotReady ? cause : undefined;
	}
}
