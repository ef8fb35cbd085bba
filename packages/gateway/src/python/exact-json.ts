/**
 * Encodes and decodes values for a process in another language. No types are available there, so the JSON is
 * self-describing: a value that JSON cannot represent is an object with one marker, such as
 * `{"@date": "2024-05-01T10:00:00.000Z"}`. Bytes and typed arrays are sent out of band.
 */
import { Float16, SkeinError, temporalNameOf } from "@skein/kernel";
import type { Value } from "../generated/skein/gateway/v1/gateway.js";
import {
	type BufferView,
	findBuffer,
	isBufferView,
	takeBuffer,
	typeNameOf,
	valueToWrite,
	warnOfBlob,
	withExactIntegers,
} from "../json/write-json.js";

type Members = Readonly<Record<string, unknown>>;

/** The bytes of a shared value or of a kept result on this node. They never change. */
export interface ValueMemory {
	readonly id: string;
	readonly isKept: boolean;
	readonly bytes: Uint8Array;
	/** How processes on this machine can map the bytes. */
	readonly file: object | undefined;
}

/** Returns undefined if the buffer does not belong to a shared value or a kept result. */
export type FindMemory = (buffer: ArrayBufferLike) => ValueMemory | undefined;

export interface ExactValue {
	readonly value: Value;
	/** Describes the memories that the value refers to, for the message field of the same name. */
	readonly memories: string;
	/** The same, by id. */
	readonly used: ReadonlyMap<string, ValueMemory>;
}

/** @param find arrays inside the memories that it finds are sent by reference */
export function writeExact(value: unknown, find?: FindMemory): ExactValue {
	const buffers: Buffer[] = [];
	const used = new Map<string, ValueMemory & { readonly index: number }>();
	const refer = (view: BufferView): object | undefined => {
		const memory = view instanceof Float16 ? undefined : find?.(view.buffer);
		if (memory === undefined) return undefined;
		const { index = used.size } = used.get(memory.id) ?? {};
		used.set(memory.id, { ...memory, index });
		const at = view.byteOffset - memory.bytes.byteOffset;
		return { "@memory": index, at, length: view.byteLength, type: typeNameOf(view) };
	};
	const json = JSON.stringify([value], function (this: Members, key, written) {
		const member = valueToWrite(this[key], written);
		return (isBufferView(member) ? refer(member) : undefined) ?? encodeValue(member, written, buffers);
	});
	const memories = [...used.values()].map(({ id, isKept, bytes, file }) => ({
		id,
		isKept,
		length: bytes.length,
		file,
	}));
	return {
		value: { json: withExactIntegers(json.slice(1, -1)), buffers },
		memories: used.size === 0 ? "" : JSON.stringify(memories),
		used,
	};
}

/** `written` is the value after `toJSON`, which `JSON.stringify` has already called. */
function encodeValue(value: unknown, written: unknown, buffers: Buffer[]): unknown {
	if (typeof value === "number") return Number.isFinite(value) ? value : { "@number": String(value) };
	if (typeof value === "bigint") return { "@int": String(value) };
	if (typeof value !== "object" || value === null) return written;
	if (value instanceof Date) return { "@date": value.toISOString() };
	if (value instanceof Map) return { "@map": [...value] };
	if (value instanceof Set) return { "@set": [...value] };
	if (value instanceof ArrayBuffer) return takeBuffer(new Uint8Array(value), buffers);
	if (value instanceof DataView)
		return takeBuffer(Buffer.from(value.buffer as ArrayBuffer, value.byteOffset, value.byteLength), buffers);
	if (isBufferView(value)) {
		// A shared value is immutable, so the receiver does not need a copy.
		const isShared = value.buffer instanceof SharedArrayBuffer;
		return { ...takeBuffer(value, buffers), ...(isShared && { isShared }) };
	}
	if (value instanceof RegExp || value instanceof URL || temporalNameOf(value) !== undefined) return String(value);
	if (value instanceof Error) return { name: value.name, message: value.message };
	warnOfBlob(value);
	// Escape a user's object whose keys look like markers.
	if (!Array.isArray(written) && Object.keys(written as object).some(isMarker))
		return { "@object": Object.entries(written as object) };
	return written;
}

/** @throws SKEIN_GATEWAY_BODY */
export function readExact({ json, buffers }: Value): unknown {
	try {
		const value: unknown = JSON.parse(json);
		return json.includes('"@') ? read(value, buffers) : value;
	} catch (cause) {
		const message = `the process sent an invalid value: ${(cause as Error).message}`;
		throw new SkeinError("SKEIN_GATEWAY_BODY", message, { cause });
	}
}

function read(json: unknown, buffers: readonly Uint8Array[]): unknown {
	if (typeof json !== "object" || json === null) return json;
	if (Array.isArray(json)) return json.map((item) => read(item, buffers));
	const [marker = "", ...others] = Object.keys(json);
	const inside = (json as Members)[marker];
	if (marker === "@buffer") return findBuffer(json, buffers) ?? invalidMarker(marker);
	if (isMarker(marker) && others.length === 0) return readMarked(marker, read(inside, buffers));
	return Object.fromEntries(Object.entries(json).map(([key, value]) => [key, read(value, buffers)]));
}

function readMarked(marker: string, value: unknown): unknown {
	switch (marker) {
		case "@number":
			return Number(value);
		case "@int":
			return BigInt(value as string);
		case "@date":
			return new Date(value as string);
		case "@map":
			return new Map(value as [unknown, unknown][]);
		case "@set":
			return new Set(value as unknown[]);
		case "@object":
			return Object.fromEntries(value as [string, unknown][]);
		default:
			return invalidMarker(marker);
	}
}

function invalidMarker(marker: string): never {
	throw new TypeError(`the marker ${marker} is not valid at this position`);
}

const isMarker = (key: string): boolean => key.startsWith("@");
