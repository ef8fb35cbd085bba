/**
 * Decodes a `google.protobuf.Value` into its JSON value. The generated decoder assigns the members of a `Struct`, so a key
 * `__proto__` would set a prototype there and be lost.
 */
import { BinaryReader } from "@bufbuild/protobuf/wire";
import { Value } from "../generated/google/protobuf/struct.js";

const MAX_DEPTH = 100;
/** The numbers of the fields `struct_value` and `list_value`. */
const STRUCT_FIELD = 5;
const LIST_FIELD = 6;
const LENGTH_DELIMITED = 2;
const EMPTY = new Uint8Array();

export function readValue(bytes: Uint8Array, depth = 0): unknown {
	if (depth >= MAX_DEPTH) throw new Error(`a Value is nested deeper than ${MAX_DEPTH}`);
	const [number, content] = fieldsOf(bytes).at(-1) ?? [];
	if (content === undefined || (number !== STRUCT_FIELD && number !== LIST_FIELD))
		return Value.unwrap(Value.decode(bytes));
	const items = contentsOf(content, 1);
	if (number === LIST_FIELD) return items.map((item) => readValue(item, depth + 1));
	const entries = items.map((entry) => [
		Buffer.from(contentsOf(entry, 1).at(-1) ?? EMPTY).toString(),
		readValue(contentsOf(entry, 2).at(-1) ?? EMPTY, depth + 1),
	]);
	return Object.fromEntries(entries);
}

/** The fields of a message in order, with the content of the length-delimited ones. */
function fieldsOf(bytes: Uint8Array): [number: number, content: Uint8Array | undefined][] {
	const fields: [number, Uint8Array | undefined][] = [];
	for (const reader = new BinaryReader(bytes); reader.pos < reader.len;) {
		const [number, kind] = reader.tag();
		fields.push([number, kind === LENGTH_DELIMITED ? reader.bytes() : void reader.skip(kind)]);
	}
	return fields;
}

const contentsOf = (bytes: Uint8Array, wanted: number): Uint8Array[] =>
	fieldsOf(bytes).flatMap(([number, content]) => (number === wanted && content !== undefined ? [content] : []));
