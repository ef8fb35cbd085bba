/**
 * Warns when the items of a map change the variables that its closure has captured. The items of one thread share their copy,
 * so such a change reaches some other items and never the caller.
 *
 * Comparing means encoding again, so only small values are compared after each chunk. For others, a comparison follows each use after a
 * delay, or earlier if the thread drops them or ends.
 */
import { ByteWriter, copyWith, decodeValue, encodeValue, findValueKind, hasReference, takeLate } from "@skein/codec";
import type { Clock, Timer } from "@skein/kernel";
import { warnAtOnce } from "../disposal.js";

const MAX_SMALL_BYTES = 1024;
/** The delay is a second for each megabyte, so that comparisons take a few percent of a thread's time at most. */
const BYTES_PER_DELAY_MS = 1_000;

/** Functions that this thread has warned about. */
const warned = new Set<string>();
/** Spares the comparisons of small values a buffer each. */
const scratch = new ByteWriter();
/** The checks whose values were used since their last comparison. */
const pending = new Map<ChangeCheck, { readonly id: string; readonly timer: Timer }>();
let flushesAtExit = false;

export class ChangeCheck {
	readonly #value: unknown;
	#original: Buffer;

	/** @param encoded the bytes from which the value was decoded */
	constructor(value: unknown, encoded: Buffer) {
		this.#value = value;
		this.#original = encoded;
	}

	/** @param id of the function */
	afterChunk(id: string, clock: Clock): void {
		if (pending.has(this) || warned.has(id)) return;
		const { length } = this.#original;
		if (length <= MAX_SMALL_BYTES) {
			if (this.#hasChanged(scratch)) warnOfChange(id);
			return;
		}
		pending.set(this, { id, timer: clock.schedule(length / BYTES_PER_DELAY_MS, () => this.flush()) });
		if (!flushesAtExit) process.on("exit", flushAll);
		flushesAtExit = true;
	}

	/** Runs a pending comparison now. */
	flush(): void {
		const due = pending.get(this);
		if (due === undefined) return;
		pending.delete(this);
		due.timer.cancel();
		if (this.#hasChanged(new ByteWriter(this.#original.length))) warnOfChange(due.id);
	}

	#hasChanged(writer: ByteWriter): boolean {
		const [original, now] = [this.#original, tryEncode(this.#value, writer)];
		if (now?.equals(original) === true) return false;
		// An unchanged value may be encoded differently than it arrived, for example an instance with its own `write`.
		const fresh = decodeValue(original, 0, original.length);
		const expected = takeLate() === undefined ? tryEncode(fresh) : undefined;
		this.#original = expected ?? original;
		return expected !== undefined && now?.equals(expected) !== true;
	}
}

/** Returns a function that compares the variables which have come with a chunk. What their references point to may change. */
export function watchVariables(id: string, variables: readonly unknown[]): (() => void) | undefined {
	const objects = variables.filter(
		(one) => typeof one === "object" && one !== null && findValueKind(one) === undefined,
	);
	if (objects.length === 0 || warned.has(id)) return undefined;
	const encode = (): Buffer | undefined => tryEncode(copyWith(objects, (leaf) => (hasReference(leaf) ? null : leaf)));
	const original = encode();
	return () => {
		if (original !== undefined && encode()?.equals(original) !== true) warnOfChange(id);
	};
}

function flushAll(): void {
	for (const check of pending.keys()) check.flush();
}

function warnOfChange(id: string): void {
	if (warned.has(id)) return;
	warned.add(id);
	warnAtOnce(
		"SKEIN_MAP_INVALID",
		`spawnMap(${id}) has changed a variable that it captured. The items of a thread share one copy, so some of them see the change, and the caller does not; return the change as a result, change a structuredClone() of the variable, or keep a cache in a threadLocal()`,
	);
}

/** Undefined if the values cannot be encoded, as after an item has stored a function in them. */
function tryEncode(values: unknown, writer = new ByteWriter()): Buffer | undefined {
	writer.reset();
	try {
		encodeValue(writer, values, "the captured variables");
	} catch {
		return undefined;
	}
	return Buffer.from(writer.bytes.buffer, writer.bytes.byteOffset, writer.position);
}
