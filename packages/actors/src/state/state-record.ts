/**
 * The stored format of an actor's state. It starts with a line of JSON that says whose state it is. The values follow in the generic encoding.
 *
 * Version 1 has one value, and since 0.4.0 the name of its field. Version 2 has several, and the line has their names and lengths.
 * Version 3 is either of these with
 * the version of each value's shape. It is written only if one of those is above 1, and releases that ignore shapes then refuse the record.
 */
import { hash } from "node:crypto";
import { ByteWriter, decodeValue, encodeValue, keepFileBytes } from "@skein/codec";
import { SkeinError } from "@skein/kernel";
import type { Identity } from "../identity/identity.js";

/** The encoded values of one actor. */
export interface SavedParts {
	/** The value of version 1. */
	readonly only?: Uint8Array | undefined;
	/** The name of the field that has saved `only`, if it is known. */
	readonly field?: string | undefined;
	/** The values of version 2 by the names of their fields, in the order of the class. */
	readonly named: ReadonlyMap<string, Uint8Array>;
	/** The version of each value's shape, in the order of the values. Undefined means that all have version 1. */
	readonly versions?: readonly number[] | undefined;
}

interface Head {
	readonly version: number;
	readonly field?: string;
	readonly fields?: readonly (readonly [name: string, length: number])[];
	readonly versions?: readonly number[];
}

const NEWLINE = 10;
const NO_NAMED: ReadonlyMap<string, Uint8Array> = new Map();

/** The name is a hash of the UTF-16 code units, so that strings which differ in anything have different names. */
export const nameOf = ({ entry, key }: Identity): string =>
	hash("sha256", Buffer.from(`${entry}\n${key}`, "utf16le"), "hex");

/** @throws SKEIN_CODEC_UNSENDABLE, SKEIN_CODEC_LIMIT */
export function encodeState(value: unknown, what = "the state"): Uint8Array {
	const writer = new ByteWriter(512);
	encodeValue(writer, value, what);
	return writer.bytes.slice(0, writer.position);
}

/** The value can be encoded again at once, even if it has a `Blob`. */
export const decodeState = (bytes: Uint8Array): unknown => keepFileBytes(() => decodeValue(bytes, 0, bytes.length));

export function writeRecord({ entry, key }: Identity, { only, field, named, versions }: SavedParts): Uint8Array {
	const whose = { actor: entry, key };
	const plain =
		only === undefined
			? { version: 2, ...whose, fields: Array.from(named, ([name, { length }]) => [name, length]) }
			: { version: 1, ...whose, field };
	const head = versions?.some((version) => version > 1) ? { ...plain, version: 3, versions } : plain;
	return Buffer.concat([Buffer.from(`${JSON.stringify(head)}\n`), ...(only === undefined ? named.values() : [only])]);
}

/** @param isOnly whether the one part belongs to the only field of its class */
export function recordOf(
	identity: Identity,
	parts: readonly (readonly [name: string, value: { readonly bytes: Uint8Array; readonly version: number }])[],
	isOnly: boolean,
): Uint8Array {
	const versions = parts.map(([, { version }]) => version);
	if (isOnly)
		return writeRecord(identity, { only: parts[0]![1].bytes, field: parts[0]![0], named: NO_NAMED, versions });
	return writeRecord(identity, { named: new Map(parts.map(([name, { bytes }]) => [name, bytes])), versions });
}

/** @throws SKEIN_ACTOR_STATE_FORMAT */
export function readRecord({ entry, key }: Identity, bytes: Uint8Array): SavedParts {
	const end = bytes.indexOf(NEWLINE);
	const head = readHead(Buffer.from(bytes.subarray(0, Math.max(0, end))).toString("utf8"));
	if (head?.version === 1 || head?.version === 2 || head?.version === 3) {
		const { field, fields, versions } = head;
		const named = new Map<string, Uint8Array>();
		let at = end + 1;
		if (fields === undefined) return { only: bytes.subarray(at), field, named, versions };
		for (const [name, length] of fields) {
			named.set(name, bytes.subarray(at, at + length));
			at += length;
		}
		return { named, versions };
	}
	const what = head?.version === undefined ? "data that is not a saved state" : `a state of version ${head.version}`;
	throw new SkeinError(
		"SKEIN_ACTOR_STATE_FORMAT",
		`the store has ${what} for the actor ${entry} "${key}"; this release reads versions 1 to 3`,
	);
}

function readHead(line: string): Head | null | undefined {
	try {
		return JSON.parse(line) as Head | null;
	} catch {
		return undefined;
	}
}
