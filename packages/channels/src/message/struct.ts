/** Messages of named numbers. Their data has a property for each number, which reads and writes the memory of the slot. */
import { SkeinError } from "@skein/kernel";
import { type ElementType, elements, fromHalf, type NumberOf, toHalf } from "./elements.js";
import type { MessageType } from "./message-type.js";

export type Fields = Readonly<Record<string, ElementType>>;
export type StructOf<F extends Fields> = { -readonly [K in keyof F]: NumberOf<F[K]> };

type Value = number | bigint;
interface Access {
	get(view: DataView, at: number): Value;
	set(view: DataView, at: number, value: never): void;
}

/** Always little-endian, on every machine. */
const access: Record<ElementType, Access> = {
	f16: {
		get: (view, at) => fromHalf(view.getUint16(at, true)),
		set: (view, at, value) => view.setUint16(at, toHalf(value), true),
	},
	f32: { get: (view, at) => view.getFloat32(at, true), set: (view, at, value) => view.setFloat32(at, value, true) },
	f64: { get: (view, at) => view.getFloat64(at, true), set: (view, at, value) => view.setFloat64(at, value, true) },
	i8: { get: (view, at) => view.getInt8(at), set: (view, at, value) => view.setInt8(at, value) },
	u8: { get: (view, at) => view.getUint8(at), set: (view, at, value) => view.setUint8(at, value) },
	i16: { get: (view, at) => view.getInt16(at, true), set: (view, at, value) => view.setInt16(at, value, true) },
	u16: { get: (view, at) => view.getUint16(at, true), set: (view, at, value) => view.setUint16(at, value, true) },
	i32: { get: (view, at) => view.getInt32(at, true), set: (view, at, value) => view.setInt32(at, value, true) },
	u32: { get: (view, at) => view.getUint32(at, true), set: (view, at, value) => view.setUint32(at, value, true) },
	i64: { get: (view, at) => view.getBigInt64(at, true), set: (view, at, value) => view.setBigInt64(at, value, true) },
	u64: { get: (view, at) => view.getBigUint64(at, true), set: (view, at, value) => view.setBigUint64(at, value, true) },
};

/** The longest fields are stored first, so that each one starts at a multiple of its size. */
function placeFields(fields: Fields): { readonly offsets: Map<string, number>; readonly bytes: number } {
	const sizeOf = (name: string): number => elements[fields[name]!].BYTES_PER_ELEMENT;
	const offsets = new Map<string, number>();
	let bytes = 0;
	for (const name of Object.keys(fields).sort((a, b) => sizeOf(b) - sizeOf(a))) {
		offsets.set(name, bytes);
		bytes += sizeOf(name);
	}
	return { offsets, bytes };
}

function checkFields(fields: Fields): void {
	const names = Object.keys(fields);
	const wrong = names.find((name) => name === "__proto__" || !Object.hasOwn(elements, fields[name]!));
	if (names.length > 0 && wrong === undefined) return;
	const message =
		wrong === undefined
			? "a struct needs at least one field"
			: `the field ${JSON.stringify(wrong)} has the unknown type ${String(fields[wrong])}; the types are ${Object.keys(elements).join(", ")}`;
	throw new SkeinError("SKEIN_CHANNEL_INVALID", message);
}

/**
 * A message type for records with fixed numeric fields.
 * @example struct({ id: "u32", price: "f64" })
 */
export function struct<const F extends Fields>(fields: F): MessageType<StructOf<F>> {
	checkFields(fields);
	const { offsets, bytes } = placeFields(fields);
	const names = Object.keys(fields);

	class Row {
		readonly #view: DataView;

		constructor(memory: ArrayBufferLike, start: number) {
			this.#view = new DataView(memory, start, bytes);
		}

		static define(name: string): void {
			const { get, set } = access[fields[name]!];
			const at = offsets.get(name)!;
			Object.defineProperty(Row.prototype, name, {
				enumerable: true,
				get(this: Row) {
					return get(this.#view, at);
				},
				set(this: Row, value: never) {
					set(this.#view, at, value);
				},
			});
		}
	}
	for (const name of names) Row.define(name);

	const assign = (to: Record<string, unknown>, from: Readonly<Record<string, unknown>>): void => {
		for (const name of names) to[name] = from[name];
	};
	return {
		description: { kind: "struct", fields: names.map((name) => [name, fields[name]!]) },
		bytes,
		view: (memory, start) => new Row(memory, start) as unknown as StructOf<F>,
		fill(data, given) {
			const values = given as StructOf<F>;
			const missing = names.find((name) => typeof values[name] !== typeof data[name]);
			if (missing !== undefined) {
				const message = `the field ${JSON.stringify(missing)} of a message must be a ${typeof data[missing]}, not ${String(values[missing])}`;
				throw new SkeinError("SKEIN_CHANNEL_MESSAGE", message);
			}
			assign(data, values);
			return bytes;
		},
		copy(data) {
			const copy = {};
			assign(copy, data);
			return copy as StructOf<F>;
		},
	};
}
