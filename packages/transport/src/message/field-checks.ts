/**
 * These functions check what a peer has sent: how many fields a message has, and each single field. They throw plain
 * errors, which the decoder of the message wraps.
 */
import { BinaryReader, WireType } from "@bufbuild/protobuf/wire";
import { findKeyProblem, findNameProblem, findTextProblem } from "@skein/kernel";

export const checkName = (value: string, field: string): string => checked(value, field, findNameProblem(value));

/** The string may be empty. */
export const checkText = (value: string, field: string): string => checked(value, field, findTextProblem(value));

export function checkAmount(value: number, field: string): number {
	if (Number.isFinite(value) && value >= 0) return value;
	throw new RangeError(`${field} is ${value}, not a finite number of 0 or more`);
}

/** Turns a map of a message into an object. `check` is called with each value. */
export function toRecord<T>(map: ReadonlyMap<string, T>, field: string, check: (value: T, field: string) => T) {
	for (const [key, value] of map) {
		checked(key, `a key of ${field}`, findKeyProblem(key));
		check(value, `${field}.${key}`);
	}
	return Object.fromEntries(map) as Readonly<Record<string, T>>;
}

function checked(value: string, field: string, problem: string | undefined): string {
	if (problem !== undefined) throw new RangeError(`${field} ${problem}`);
	return value;
}

export interface FieldRule {
	/** The maximum number of entries of the field in its message. */
	readonly max: number;
	/** The rules for the message in each entry. It is absent for a scalar. */
	readonly fields?: FieldRules;
	/** It is true if the entries are numbers, which may be packed together. */
	readonly packed?: true;
}

/** The maximum size of one packed number. */
const MAX_VARINT_BYTES = 10;

/** Rules by field number. */
export type FieldRules = Readonly<Record<number, FieldRule>>;

/** The field occurs at most once. */
export const scalar: FieldRule = { max: 1 };

/** A field of a later version is skipped by the decoder, so it may occur often, but not without limit. */
const UNKNOWN: FieldRule = { max: 1_000 };

/**
 * Counts the fields of a Protocol Buffers message before it is decoded. Eight megabytes can contain four million empty
 * entries, and decoding would allocate each of them. Groups are refused, because nobody uses that old feature any more.
 * @throws RangeError or Error if a count is above its limit or the bytes are not a message
 */
export function countFields(bytes: Uint8Array, rules: FieldRules): void {
	countUntil(new BinaryReader(bytes), bytes.length, rules);
}

/** One reader serves all levels, because a HELLO has a small message for each function. */
function countUntil(reader: BinaryReader, end: number, rules: FieldRules): void {
	const counts = new Map<number, number>();
	while (reader.pos < end) {
		const [field, type] = reader.tag();
		const count = (counts.get(field) ?? 0) + 1;
		const rule = rules[field] ?? UNKNOWN;
		if (count > rule.max) throw new RangeError(`field ${field} occurs more than ${rule.max} times`);
		counts.set(field, count);
		if (type === WireType.StartGroup || type === WireType.EndGroup) throw new RangeError(`field ${field} is a group`);
		if (type === WireType.LengthDelimited && rule.fields !== undefined) {
			const length = reader.uint32();
			if (length > end - reader.pos) throw new RangeError(`field ${field} is longer than its message`);
			countUntil(reader, reader.pos + length, rule.fields);
		} else if (type === WireType.LengthDelimited && rule.packed) {
			const maxBytes = MAX_VARINT_BYTES * rule.max;
			if (reader.bytes().length > maxBytes) throw new RangeError(`field ${field} has more than ${rule.max} numbers`);
		} else reader.skip(type, field);
	}
	if (reader.pos > end) throw new RangeError("the last field is longer than its message");
}
