/**
 * What `share()` and `keep()` return as a `Shared`. Its value is in the memory of a node, or, if it is small, only here.
 *
 * V1  a call with a value that is not ready waits here, at its caller, and is in no queue.
 * V2  if the value will never be ready, the reason is the error of everything that needs it.
 * V3  a value that was lost is recomputed on demand, if it has a recipe. If that fails, the current
 *     waiters get the error, and the call that needs the value next tries again.
 */
import {
	ByteWriter,
	decodeValue,
	encodeValue,
	kindsWritten,
	registerValueKind,
	takeLate,
	ValueNotReady,
} from "@skein/codec";
import { errorMessage, isSkeinError, SkeinError } from "@skein/kernel";
import type { StoredObject } from "./object-store.js";

/** Larger results stay on the node where they were computed. */
export const SMALL_VALUE_BYTES = 64 * 1024;

export type KeptValue =
	| { readonly object: StoredObject; readonly recipe?: Recipe | undefined }
	| { readonly object: undefined; readonly value: unknown; readonly byteLength: number };

/** The call whose result a value is. */
export interface ResultOf {
	/** The id of the function. */
	readonly name: string;
	/** Called when the value gets a consumer, which then receives any error of the call. */
	wanted(): void;
	/** Resolves when the call has ended. */
	stop(): Promise<void>;
}

/** Computes a value again. */
export interface Recipe {
	/** The names of the resources that this needs. */
	readonly resources: ReadonlySet<string>;
	make(): Making;
}

export interface Making extends ResultOf {
	readonly value: Promise<KeptValue>;
}

/** How often `value()` has the value computed again if it cannot be read. */
const MAX_RECOMPUTES = 3;

const ignore = (): void => undefined;

export class SharedValue implements AsyncDisposable {
	/** False until this thread has created a shared value. Until then no value can contain one. */
	static wasMade = false;
	/** Known when the value is ready. */
	recipe: Recipe | undefined;
	#pending: Promise<KeptValue>;
	#call: ResultOf | undefined;
	#kept: KeptValue | undefined;
	#freeing: Promise<void> | undefined;
	/** Rejects with the reason after the value was freed. */
	#gone: Promise<never> | undefined;

	constructor(kept: KeptValue | Promise<KeptValue>, call?: ResultOf) {
		SharedValue.wasMade = true;
		this.#call = call;
		if (!(kept instanceof Promise)) this.#kept = kept;
		this.#pending = Promise.resolve(kept);
		this.#pending.then((value) => this.#arrived(value), ignore);
	}

	get isFreed(): boolean {
		return this.#gone !== undefined;
	}

	get byteLength(): number {
		return (this.#kept?.object ?? this.#kept)?.byteLength ?? 0;
	}

	/** How many bytes of the value each node has. */
	get copies(): Readonly<Record<string, number>> {
		return this.#kept?.object?.copies ?? {};
	}

	/** The object, if the value is in the memory of a node. */
	get object(): StoredObject | undefined {
		return this.#kept?.object;
	}

	/** Resolves when the value is ready, without fetching it. */
	ready(): Promise<KeptValue> {
		this.#call?.wanted();
		const object = this.#kept?.object;
		if (object?.isGone === true) this.replaceLost(object.address.id);
		return this.#gone ?? this.#pending;
	}

	async value(): Promise<unknown> {
		for (let tries = 0; ; tries += 1) {
			const kept = await this.ready();
			if (kept.object === undefined) return copyOf(kept.value);
			try {
				return await kept.object.read();
			} catch (error) {
				const isLost = isSkeinError(error, "SKEIN_OBJECT_GONE") && tries < MAX_RECOMPUTES;
				if (!isLost || !this.replaceLost(kept.object.address.id)) throw error;
			}
		}
	}

	/**
	 * Called when the object with this id cannot be read. Returns whether another one is there or is being created (V3).
	 */
	replaceLost(id: string): boolean {
		const lost = this.#kept;
		if (this.recipe === undefined || this.isFreed) return false;
		if (lost?.object?.address.id !== id) return true;
		const { object } = lost;
		// Its node may only be out of the reach of one reader.
		object.free().catch(ignore);
		const making = this.recipe.make();
		this.#call = making;
		this.#kept = undefined;
		this.#pending = making.value.then(
			(kept) => this.#arrived(kept),
			(error: unknown) => {
				this.#pending = Promise.resolve(this.#arrived(lost));
				throw notComputed(object, error);
			},
		);
		this.#pending.catch(ignore);
		return true;
	}

	free(): Promise<void> {
		this.#freeing ??= this.#free();
		return this.#freeing;
	}

	[Symbol.asyncDispose](): Promise<void> {
		return this.free();
	}

	/** Like `ready`. Undefined if the value can be sent now. */
	waitsFor(): Promise<KeptValue> | undefined {
		const ready = this.ready();
		return this.isFreed || this.#kept === undefined ? ready : undefined;
	}

	/** What is sent in place of this. @throws ValueNotReady */
	sent(): { readonly by: unknown } {
		const ready = this.waitsFor();
		if (ready !== undefined)
			throw new ValueNotReady(`the result of ${this.#call?.name}`, ready, "await its value() first");
		const kept = this.#kept!;
		if (kept.object === undefined) return { by: kept.value };
		if (sent.length === 0) queueMicrotask(forgetSent);
		sent.push({ after: kindsWritten, id: kept.object.address.id, value: this });
		return { by: kept.object };
	}

	#arrived(kept: KeptValue): KeptValue {
		this.#kept = kept;
		if (kept.object !== undefined) this.recipe ??= kept.recipe;
		return kept;
	}

	async #free(): Promise<void> {
		this.#gone = Promise.reject(new SkeinError("SKEIN_OBJECT_GONE", "the shared value was freed by its owner"));
		this.#gone.catch(ignore);
		if (this.#kept === undefined) await this.#call?.stop();
		const kept = await this.#pending.catch(ignore);
		await kept?.object?.free();
	}
}

/** The values whose objects were encoded just now, each with the number of values of kinds that were written before. */
let sent: { readonly after: number; readonly id: string; readonly value: SharedValue }[] = [];

function forgetSent(): void {
	sent = [];
}

/** The values in the message that was encoded last, by the ids of their objects. @param before `kindsWritten` before it */
export function findSent(before: number): Map<string, SharedValue> | undefined {
	let values: Map<string, SharedValue> | undefined;
	for (let at = sent.length - 1; at >= 0 && sent[at]!.after >= before; at -= 1) {
		values ??= new Map();
		values.set(sent[at]!.id, sent[at]!.value);
	}
	return values;
}

/** The errors of `notComputed`. Along a chain of lost values, all of them have the first cause. */
const notComputedErrors = new WeakSet<object>();

function notComputed({ address: { id, node, of } }: StoredObject, error: unknown): SkeinError {
	const cause = notComputedErrors.has(error as object) ? (error as Error).cause : error;
	const why = errorMessage(cause);
	const message = `the result of ${of}, kept on node ${node}, was lost, and could not be recomputed: ${why}`;
	const gone = new SkeinError("SKEIN_OBJECT_GONE", message, { details: { object: id, node }, cause });
	notComputedErrors.add(gone);
	return gone;
}

/** While the arguments of a waiting call are copied, these are the shared values among them. */
let among: SharedValue[] | undefined;

/** Runs `copy`, in which shared values are encoded as references that only `copy` itself can decode. */
export function withReferences<T>(copy: () => T): T {
	among = [];
	try {
		return copy();
	} finally {
		among = undefined;
	}
}

registerValueKind<SharedValue>({
	tag: "skein.kept",
	is: (value) => value instanceof SharedValue,
	copies: ({ copies }) => copies,
	replace: (shared) => (among === undefined ? shared.sent() : undefined),
	write: (shared, out) => out.add(among!.push(shared) - 1),
	read(input) {
		if (among !== undefined) return among[input.next() as number];
		throw new SkeinError("SKEIN_CODEC_MALFORMED", "a reference to a shared value that was never sent");
	},
});

/** The receiver of a small value may mutate it, and others must not see that. */
function copyOf(value: unknown): unknown {
	if (typeof value !== "object" || value === null) return value;
	const writer = new ByteWriter(1024);
	try {
		encodeValue(writer, value, "the value");
	} catch (error) {
		// A `File` cannot be changed.
		if (ValueNotReady.in(error) !== undefined) return value;
		throw error;
	}
	const copy = decodeValue(writer.bytes, 0, writer.position);
	// A part that takes time to read, such as a reference to an actor, cannot be changed anyway.
	return takeLate() === undefined ? copy : value;
}
