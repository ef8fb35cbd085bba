/**
 * Encodes and decodes the messages that `message-type.ts` describes. Decoding yields JSON values with out-of-band
 * buffers, which still have to be validated against the types.
 */
import { BinaryReader, BinaryWriter } from "@bufbuild/protobuf/wire";
import { Value } from "../generated/google/protobuf/struct.js";
import { bufferTypes, writeJson } from "../json/write-json.js";
import { checkResult } from "./check-result.js";
import { type MessageField, type MessageType, VALUE } from "./message-type.js";
import { readValue } from "./read-value.js";

type Members = Readonly<Record<string, unknown>>;

export interface DecodeContext {
	/** Collects bytes and typed arrays. */
	readonly buffers: Uint8Array[];
	/** Returns the value for a required number that is missing. */
	absent(field: MessageField): unknown;
}

/** Returns the values of the fields in their order, with undefined for those that are absent. */
export function readFields({ fields }: MessageType, bytes: Uint8Array, context: DecodeContext): unknown[] {
	const found = new Map(fields.map(({ number }): [number, Uint8Array[]] => [number, []]));
	for (const { markers = [] } of fields) for (const { number } of markers) found.set(number, []);
	const byNumber = new Map(fields.map((field) => [field.number, field]));
	const reader = new BinaryReader(bytes);
	while (reader.pos < reader.len) {
		const [number, kind] = reader.tag();
		const field = byNumber.get(number);
		if (field !== undefined) checkWireType(field, kind);
		const start = reader.pos;
		if (kind === 2) {
			const content = reader.bytes();
			found.get(number)?.push(content);
		} else {
			reader.skip(kind);
			found.get(number)?.push(bytes.subarray(start, reader.pos));
		}
	}
	return fields.map((field) => {
		const parts = found.get(field.number)!;
		const [marker, second] = field.markers?.filter(({ number }) => found.get(number)!.at(-1)?.[0]) ?? [];
		if (marker === undefined) return readField(field, parts, context);
		if (second !== undefined || parts.length > 0)
			throw new Error(`set either ${(second ?? field).name} or ${marker.name}, not both`);
		return marker.means === "null" ? null : [];
	});
}

/** All other types are length-delimited, which is wire type 2, as are packed lists. */
const WIRE_TYPES: Readonly<Record<string, number>> = {
	bool: 0,
	double: 1,
	fixed64: 1,
	sfixed64: 1,
	float: 5,
	fixed32: 5,
	sfixed32: 5,
};

function checkWireType({ name, type, isList }: MessageField, kind: number): void {
	const expected = (typeof type === "string" ? WIRE_TYPES[type] : undefined) ?? 2;
	if (kind !== expected && !(isList && kind === 2))
		throw new Error(`${name} was sent with another type; regenerate the client from the current definitions`);
}

function readField(field: MessageField, parts: readonly Uint8Array[], context: DecodeContext): unknown {
	const { type, isList, view, isOptional } = field;
	if (parts.length === 0) {
		if (field.allowsUndefined === true) return undefined;
		if (isOptional === true) return null;
		if (field.isRequired === true) return context.absent(field);
		if (!isList) return typeof type === "string" ? DEFAULTS[type] : null;
	}
	if (view !== undefined) return addBuffer(Buffer.concat(parts), view, context.buffers);
	// Clients pack a list of booleans into one part, with a byte for each.
	if (isList && type === "bool") return Array.from(Buffer.concat(parts), (byte) => byte !== 0);
	if (isList) return parts.map((part) => readOne(field, part, context));
	// Protobuf merges the parts of a message, and takes the last of other values.
	return readOne(field, typeof type !== "string" && parts.length > 1 ? Buffer.concat(parts) : parts.at(-1)!, context);
}

/** Protobuf's default values, for missing fields that are not optional. */
const DEFAULTS: Readonly<Record<string, unknown>> = { bool: false, string: "", bytes: "", [VALUE]: null };

function readOne({ type }: MessageField, part: Uint8Array, context: DecodeContext): unknown {
	const { buffer, byteOffset, length } = part;
	if (typeof type !== "string") {
		const values = readFields(type, part, context);
		return Object.fromEntries(
			type.fields.map(({ member }, at) => [member, values[at]]).filter(([, value]) => value !== undefined),
		);
	}
	if (type === VALUE) return readValue(part);
	if (type === "double") return new DataView(buffer, byteOffset).getFloat64(0, true);
	if (type === "bool") return part[0] !== 0;
	if (type === "string") return Buffer.from(buffer, byteOffset, length).toString();
	return addBuffer(part, "Uint8Array", context.buffers);
}

function addBuffer(content: Uint8Array, type: keyof typeof bufferTypes, buffers: Uint8Array[]): object {
	buffers.push(content);
	return { "@buffer": buffers.length - 1, type };
}

/** Called for a field that is omitted because it is `null` or `undefined`, although its type allows neither. */
export type OnMissing = (field: MessageField) => void;

export function writeFields(
	{ fields }: MessageType,
	values: Members,
	onMissing?: OnMissing,
	writer = new BinaryWriter(),
): BinaryWriter {
	for (const field of fields) {
		const value = values[field.member];
		if (value === undefined || value === null) {
			if (!field.allowsNull && !field.allowsUndefined) onMissing?.(field);
			continue;
		}
		checkResult(field, value);
		if (field.view !== undefined) writer.tag(field.number, 2).bytes(bytesOf(value, field.view));
		else if (!field.isList) writeOne(field, value, onMissing, writer);
		else for (const item of value as Iterable<unknown>) writeOne(field, item, onMissing, writer);
	}
	return writer;
}

function writeOne(
	{ type, number }: MessageField,
	value: unknown,
	onMissing: OnMissing | undefined,
	writer: BinaryWriter,
): void {
	if (type === "double") writer.tag(number, 1).double(value as number);
	else if (type === "bool") writer.tag(number, 0).bool(value as boolean);
	else if (type === "string") writer.tag(number, 2).string(value instanceof Date ? value.toISOString() : String(value));
	else if (type === "bytes") writer.tag(number, 2).bytes(rawBytes(value));
	else if (typeof type !== "string")
		writeFields(type, value as Members, onMissing, writer.tag(number, 2).fork()).join();
	else Value.encode(Value.wrap(JSON.parse(writeJson(value, false))), writer.tag(number, 2).fork()).join();
}

/** Encodes numbers as a packed field. A typed array of the field's type is not copied. */
function bytesOf(value: unknown, view: keyof typeof bufferTypes): Uint8Array {
	const View = bufferTypes[view] as Float64ArrayConstructor;
	return rawBytes(value instanceof View ? value : View.from(value as Iterable<number>));
}

function rawBytes(value: unknown): Uint8Array {
	if (!ArrayBuffer.isView(value)) return new Uint8Array(value as ArrayBuffer);
	return new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
}
