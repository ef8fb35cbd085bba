/**
 * The format of the records on the server: a line of JSON, which people can read, followed by a value in the generic
 * encoding.
 *
 * Version 2 has its value in the server's object store. Version 3 belongs to a run whose journal has more than the results of
 * steps. Version 4 is for what 0.3.0 would handle wrongly. Records of later versions are refused, so that an older node leaves them to others.
 */

import {
	ByteWriter,
	decodeArguments,
	decodeValue,
	encodeArguments,
	encodeStoredError,
	encodeValue,
} from "@skein/codec";
import { SkeinError } from "@skein/kernel";

const RECORD_VERSION = 4;

const SINCE_VERSION_4 = ["isReused", "hasLargeEntries", "entryValue", "steps", "onCancel", "restarts"];

const NEWLINE = 10;
const TEXT = new TextDecoder();

export interface StoredRecord<Head> {
	readonly head: Head;
	/** Arguments, a result or an error. */
	readonly body: Uint8Array;
}

export function writeRecord(head: object, body: Uint8Array): Uint8Array {
	return Buffer.concat([Buffer.from(`${JSON.stringify({ version: versionOf(head), ...head })}\n`), body]);
}

/** The lowest version whose readers handle the record correctly. */
function versionOf(head: { readonly cron?: { readonly overlap?: string } }): number {
	if (SINCE_VERSION_4.some((field) => field in head) || head.cron?.overlap !== undefined) return 4;
	return "group" in head || "hasJournal" in head ? 3 : "value" in head ? 2 : 1;
}

/** @throws SKEIN_DURABLE_FORMAT */
export function readRecord<Head>(bytes: Uint8Array): StoredRecord<Head> {
	const end = bytes.indexOf(NEWLINE);
	const { version, ...head } = parse(TEXT.decode(bytes.subarray(0, Math.max(0, end))));
	if (version === 1 || version === 2 || version === 3 || version === RECORD_VERSION)
		return { head: head as Head, body: bytes.subarray(end + 1) };
	const what = version === undefined ? "data that is not a record" : `a record of version ${String(version)}`;
	throw new SkeinError(
		"SKEIN_DURABLE_FORMAT",
		`the workflow queue holds ${what}; this release reads versions up to ${RECORD_VERSION}`,
	);
}

/** What follows the line of JSON. */
export const bodyOf = (bytes: Uint8Array): Uint8Array => bytes.subarray(bytes.indexOf(NEWLINE) + 1);

function parse(line: string): Record<string, unknown> {
	try {
		const value: unknown = JSON.parse(line);
		return typeof value === "object" && value !== null ? (value as Record<string, unknown>) : {};
	} catch {
		return {};
	}
}

/** A writer that has grown beyond this size is not reused. */
const REUSED_WRITER_BYTES = 4_096;
/** Undefined while it is in use, because a getter of the value may encode another one. */
let idleWriter: ByteWriter | undefined;

function write(encode: (writer: ByteWriter) => void): Uint8Array {
	const writer = idleWriter ?? new ByteWriter(REUSED_WRITER_BYTES);
	idleWriter = undefined;
	writer.position = 0;
	encode(writer);
	const written = writer.bytes.subarray(0, writer.position);
	if (writer.bytes.length > REUSED_WRITER_BYTES) return written;
	idleWriter = writer;
	return new Uint8Array(written);
}

/** A NATS server takes 1 MiB by default. It is better to store an error without its cycles than to fail its run. */
const LARGE_ERROR_BYTES = 1_000_000;

/** Encodes values for the queue, in the generic encoding and without separate buffers. */
export const valueBytes = {
	/** @throws SKEIN_CODEC_UNSENDABLE, SKEIN_CODEC_LIMIT */
	ofArguments: (args: readonly unknown[]): Uint8Array => write((writer) => encodeArguments(writer, args)),
	/** @throws SKEIN_CODEC_UNSENDABLE, SKEIN_CODEC_LIMIT */
	ofResult: (value: unknown): Uint8Array => write((writer) => encodeValue(writer, value, "result")),
	ofError(error: unknown): Uint8Array {
		const whole = write((writer) => encodeStoredError(writer, error));
		return whole.length <= LARGE_ERROR_BYTES ? whole : write((writer) => encodeStoredError(writer, error, false));
	},
	toArguments: (bytes: Uint8Array): unknown[] => decodeArguments(bytes, 0, bytes.length),
	/** Decodes both results and errors. */
	toValue: (bytes: Uint8Array): unknown => decodeValue(bytes, 0, bytes.length),
};
