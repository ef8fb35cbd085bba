/**
 * What a call retains of its arguments, if it has to wait for a shared value or may have to be retried.
 *
 * I1  a function starts only when all its arguments were read. So a call that could not read a lost result can be retried,
 *     whether or not it is idempotent.
 * I2  a message to an actor would lose its position in the mailbox that way, and a member of a gang its reservation. So its
 *     task waits where it is, and
 *     asks the caller for the result until that was computed again.
 */

import {
	ByteWriter,
	completeValue,
	copyWith,
	decodeArguments,
	detachMarked,
	encodeArguments,
	encodeValue,
	hasMarked,
	hasReference,
	kindsWritten,
	readKindsAs,
	takeLate,
	transfer,
	ValueNotReady,
} from "@skein/codec";
import { genericCodec } from "@skein/codec/typed";
import {
	copyBytes,
	endFrame,
	type Frame,
	findPayload,
	frameIn,
	frameTyped,
	isSkeinError,
	KEPT_STREAM,
	TO_CALLEE,
} from "@skein/kernel";
import type { RegisteredFunction } from "@skein/registry";
import type { OutgoingCall } from "../call/outgoing-call.js";
import type { LostArgumentResponse } from "./object-store.js";
import { findSent, SharedValue, withReferences } from "./shared-value.js";

/** How often a call is retried for each of its shared values. A node may be unable to read them for other reasons. */
const RETRIES_PER_VALUE = 3;

/** What a call retains of its arguments until it has ended, if it may have to be retried. */
export class CallInputs {
	values: SentValues | undefined;
	args: SentArguments | undefined;
	#tries = 0;
	/** What the task learns about lost objects, by their ids (I2). */
	#responses: Map<string, LostArgumentResponse> | undefined;

	/** Called each time the call is sent with shared values. */
	hold(call: OutgoingCall, values: SentValues, frame: Frame): void {
		this.values = values;
		const mayBeComputed = [...values.values()].some(({ recipe }) => recipe !== undefined);
		this.args = mayBeComputed && !waitsInPlace(call) ? SentArguments.copy(frame) : undefined;
	}

	remember(frame: Frame): void {
		this.args ??= SentArguments.copy(frame);
	}

	/** Resolves with the arguments for another attempt (I1). Undefined if the error is the outcome of the call. */
	after(error: unknown, call: OutgoingCall): Promise<unknown[]> | undefined {
		const { values, args } = this;
		if (args === undefined || waitsInPlace(call) || !isSkeinError(error, "SKEIN_OBJECT_GONE")) return undefined;
		if (!this.#replace(error.details?.object as string)) return undefined;
		this.args = undefined;
		return args.decode(call.entry, values!);
	}

	/** Returns the frame for a task that cannot read the object with this id (I2). */
	respondToLost(id: string, call: OutgoingCall): Frame {
		const writer = new ByteWriter(256);
		const before = kindsWritten;
		try {
			encodeValue(writer, this.#findResponse(id, call), "the answer");
		} catch (error) {
			// The value was freed or lost again, or the error has fields that cannot be sent.
			encodeValue(writer, ValueNotReady.in(error) === undefined ? ["fail"] : this.#await(id), "the answer");
		}
		const sent = findSent(before);
		if (sent !== undefined) this.values = new Map([...this.values!, ...sent]);
		return endFrame(TO_CALLEE.end, call.call, KEPT_STREAM, copyBytes(writer.bytes, 0, writer.position));
	}

	#findResponse(id: string, call: OutgoingCall): LostArgumentResponse {
		const known = this.#responses?.get(id);
		if (known !== undefined) return known;
		const resources = this.values?.get(id)?.recipe?.resources;
		// The call for the value might wait forever for resources that the gang holds.
		const isBlocked = Object.keys(call.plan.amounts ?? {}).some((name) => resources?.has(name));
		return waitsInPlace(call) && !isBlocked && this.#replace(id) ? this.#await(id) : ["fail"];
	}

	#await(id: string): LostArgumentResponse {
		this.#responses ??= new Map();
		const value = this.values!.get(id)!;
		value.ready().then(
			() => this.#responses!.set(id, ["value", value]),
			(error: unknown) => this.#responses!.set(id, ["error", error]),
		);
		this.#responses.set(id, ["wait"]);
		return ["wait"];
	}

	/** Returns whether another object is there or is being created for the one with this id. */
	#replace(id: string): boolean {
		const value = this.values?.get(id);
		this.#tries += 1;
		return (
			value !== undefined &&
			this.#tries <= RETRIES_PER_VALUE * new Set(this.values!.values()).size &&
			value.replaceLost(id)
		);
	}
}

const waitsInPlace = ({ to, plan }: OutgoingCall): boolean => to !== undefined || plan.gang;

/** Larger arguments are not retained. Values in the memory of nodes do not count, because only their addresses are sent. */
const MAX_BYTES = 1024 * 1024;

/** Shared values by the ids of the objects that were sent for them. */
export type SentValues = ReadonlyMap<string, SharedValue>;

/**
 * The arguments of a call as they were sent, so that it can be retried. They are stored as bytes, which the caller cannot
 * change any more, and are decoded only if that happens.
 */
export class SentArguments {
	readonly byteLength: number;
	readonly #frame: Frame;

	private constructor(frame: Frame, byteLength: number) {
		this.#frame = frame;
		this.byteLength = byteLength;
	}

	/** Undefined if the arguments are too large, or if others can change them. */
	static copy(frame: Frame): SentArguments | undefined {
		const { bytes, start, end, attachments } = frame;
		if (attachments?.some((part) => !(part instanceof ArrayBuffer))) return undefined;
		const byteLength = attachments?.reduce((sum, part) => sum + part.byteLength, end - start) ?? end - start;
		// A buffer of just this size is still retained, although the frame has some more bytes.
		if (byteLength > MAX_BYTES + 4096) return undefined;
		const buffers = attachments?.map((part) => part.slice(0));
		return new SentArguments(frameIn(copyBytes(bytes, start, end), buffers), byteLength);
	}

	/** Returns arguments that have no value kinds among them. */
	decodeNow({ codec }: RegisteredFunction): unknown[] {
		const isTyped = frameTyped(this.#frame.view, 0);
		return (isTyped ? codec : genericCodec).decodeArguments(findPayload(this.#frame), isTyped);
	}

	/** Resolves with the arguments. The given values stand where their objects were sent. */
	async decode(entry: RegisteredFunction, values: SentValues): Promise<unknown[]> {
		const args = readKindsAs(
			(tag, [address]) => (tag === "skein.object" ? values.get((address as { readonly id: string }).id) : undefined),
			() => this.decodeNow(entry),
		);
		const late = takeLate();
		return late === undefined ? args : completeValue(args, late);
	}
}

const cannotChange = (value: unknown): boolean =>
	(typeof value !== "object" && typeof value !== "function") || value === null || value instanceof SharedValue;

/**
 * Copies the arguments of a call that waits for a shared value, so that later changes by the caller have no effect. The
 * shared values among them stay what they are.
 * @throws SKEIN_CODEC_UNSENDABLE, SKEIN_CODEC_LIMIT
 */
export function copyArguments(args: readonly unknown[]): readonly unknown[] {
	if (args.every(cannotChange)) return args;
	return tryCopy(args) ?? (copyExceptReferences(args) as unknown[]);
}

/**
 * Shared values, actors, channels and files stay what they are, because encoding them has effects or has to wait.
 * @throws SKEIN_CODEC_UNSENDABLE, SKEIN_CODEC_LIMIT
 */
export function copyExceptReferences(value: unknown): unknown {
	const data = new Set<unknown>();
	const containers = copyWith(value, (leaf) => {
		if (typeof leaf === "object" && leaf !== null && !hasReference(leaf)) data.add(leaf);
		return leaf;
	});
	// They are copied together, because several may be views of one transferred buffer.
	const copied = data.size === 0 ? undefined : tryCopy([...data]);
	if (copied === undefined) return containers;
	const copies = new Map([...data].map((leaf, at) => [leaf, copied[at]]));
	return copyWith(containers, (leaf) => copies.get(leaf) ?? leaf);
}

/** Undefined if a part cannot be written or read at once, such as a `File`. */
function tryCopy(args: readonly unknown[]): readonly unknown[] | undefined {
	const writer = new ByteWriter(1024);
	writer.attachments = [];
	try {
		return withReferences(() => {
			encodeArguments(writer, args);
			const buffers = writer.takeAttachments() ?? [];
			// A reference may take time to read, and by then the transferred buffers would be detached.
			if (hasMarked(buffers) && hasReference(args)) return undefined;
			detachMarked(buffers);
			const copies = decodeArguments(writer.bytes, 0, writer.position, undefined, buffers);
			// Nobody else has these buffers, so they need not be copied again.
			for (const buffer of buffers) transfer(buffer);
			return takeLate() === undefined ? copies : undefined;
		});
	} catch (error) {
		if (ValueNotReady.in(error) !== undefined) return undefined;
		throw error;
	}
}
