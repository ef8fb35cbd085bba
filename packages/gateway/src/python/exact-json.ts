/**
 * Writes and reads values for a process in another language. No type says what they mean there, so the text itself does:
 * what JSON does not know is an object with one member such as `{"@date": "2024-05-01T10:00:00.000Z"}`. Bytes and arrays of
 * numbers stand beside the text.
 */
import { SkeinError } from "@skein/kernel";
import type { Value } from "../generated/skein/gateway/v1/gateway.js";
import { type BufferView, findBuffer, isBufferView, takeBuffer, typeNameOf } from "../json/write-json.js";

type Members = Readonly<Record<string, unknown>>;

/** The bytes of a shared value or of a kept result on this node. They never change. */
export interface ValueMemory {
	readonly id: string;
	readonly isKept: boolean;
	readonly bytes: Uint8Array;
	/** How processes of this machine can map them. */
	readonly file: object | undefined;
}

/** Undefined for a buffer that is no such memory. */
export type FindMemory = (buffer: ArrayBufferLike) => ValueMemory | undefined;

export interface ExactValue {
	readonly value: Value;
	/** Describes the memories to which the value refers, as the field of this name does. */
	readonly memories: string;
	/** The same, by id. */
	readonly used: ReadonlyMap<string, ValueMemory>;
}

/** @param find arrays in the memories that it finds are not sent; the text says where they are */
export function writeExact(value: unknown, find?: FindMemory): ExactValue {
	const buffers: Buffer[] = [];
	const used = new Map<string, ValueMemory & { readonly place: number }>();
	const refer = (view: BufferView): object | undefined => {
		const memory = find?.(view.buffer);
		if (memory === undefined) return undefined;
		const { place = used.size } = used.get(memory.id) ?? {};
		used.set(memory.id, { ...memory, place });
		const at = view.byteOffset - memory.bytes.byteOffset;
		return { "@memory": place, at, length: view.byteLength, type: typeNameOf(view) };
	};
	const json = JSON.stringify([value], function (this: Members, key, written) {
		const own = this[key];
		return (isBufferView(own) ? refer(own) : undefined) ?? formOf(own, written, buffers);
	});
	const memories = [...used.values()].map(({ id, isKept, bytes, file }) => ({
		id,
		isKept,
		length: bytes.length,
		file,
	}));
	return {
		value: { json: json.slice(1, -1), buffers },
		memories: used.size === 0 ? "" : JSON.stringify(memories),
		used,
	};
}

/** `JSON.stringify` has already called `toJSON` of what it writes. */
function formOf(value: unknown, written: unknown, buffers: Buffer[]): unknown {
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
		// Nobody may write to a shared value, so the other side needs no copy of its own.
		const isShared = value.buffer instanceof SharedArrayBuffer;
		return { ...takeBuffer(value, buffers), ...(isShared && { isShared }) };
	}
	if (value instanceof RegExp) return String(value);
	if (value instanceof Error) return { name: value.name, message: value.message };
	// An object of the user whose members look like the marks above.
	if (!Array.isArray(written) && Object.keys(written as object).some(isMark))
		return { "@object": Object.entries(written as object) };
	return written;
}

/** @throws SKEIN_GATEWAY_BODY */
export function readExact({ json, buffers }: Value): unknown {
	try {
		const value: unknown = JSON.parse(json);
		return json.includes('"@') ? read(value, buffers) : value;
	} catch (cause) {
		const what = `the process sent an invalid value: ${(cause as Error).message}`;
		throw new SkeinError("SKEIN_GATEWAY_BODY", what, { cause });
	}
}

function read(json: unknown, buffers: readonly Uint8Array[]): unknown {
	if (typeof json !== "object" || json === null) return json;
	if (Array.isArray(json)) return json.map((item) => read(item, buffers));
	const [mark = "", ...others] = Object.keys(json);
	const inside = (json as Members)[mark];
	if (mark === "@buffer") return findBuffer(json, buffers) ?? notMarked(mark);
	if (isMark(mark) && others.length === 0) return readMarked(mark, read(inside, buffers));
	return Object.fromEntries(Object.entries(json).map(([key, value]) => [key, read(value, buffers)]));
}

function readMarked(mark: string, value: unknown): unknown {
	switch (mark) {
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
			return notMarked(mark);
	}
}

function notMarked(mark: string): never {
	throw new TypeError(`the marker ${mark} is not valid at this position`);
}

const isMark = (key: string): boolean => key.startsWith("@");
