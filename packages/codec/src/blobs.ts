/**
 * Lets a `File` and a `Blob` be sent. Their bytes cannot be read at once, so a message with one of them is written again
 * when they are here.
 *
 * B1  the bytes are retained until the message with all of its files was written, and no longer.
 * B2  all files in the containers of a message are read before it is written again, so the time grows with their number.
 * B3  within `keepFileBytes`, B1 does not hold: a file that is written or read there has its bytes for as long as it exists.
 */
import { SkeinError } from "@skein/kernel";
import { ValueNotReady } from "./late-values.js";
import { defaultCodecLimits } from "./limits.js";
import { objectsIn } from "./members.js";
import { type PartReader, type PartWriter, registerValueKind } from "./value-kinds.js";

const bytesOf = new WeakMap<Blob, Uint8Array>();
/** What was written in this turn. */
let written: Blob[] = [];

const keptBytes = new WeakMap<Blob, Uint8Array>();
let isKeeping = false;

class FileNotRead extends ValueNotReady {
	declare readonly ready: Promise<void>;
	/** The message that has the file. The encoder sets it before this turn ends. */
	root: unknown;

	constructor(blob: Blob) {
		const read = Promise.resolve().then(() => readAll([blob, this.root]));
		super(`a ${blob.constructor.name}`, read, "send its bytes, await file.arrayBuffer()");
	}
}

/** Runs an encoding or decoding, whose files can then always be written at once (B3). */
export function keepFileBytes<T>(run: () => T): T {
	const outer = isKeeping;
	isKeeping = true;
	try {
		return run();
	} finally {
		isKeeping = outer;
	}
}

/** Returns the result of `encode`, or a promise of it if files have to be read first. Their bytes are kept (B3). */
export function encodeWithFiles<T>(encode: () => T): T | Promise<T> {
	try {
		return keepFileBytes(encode);
	} catch (error) {
		const { cause } = Object(error) as Error;
		if (!(cause instanceof FileNotRead)) throw error;
		const encoded = cause.ready.then(() => encodeWithFiles(encode));
		// The caller may await it later.
		encoded.catch(() => undefined);
		return encoded;
	}
}

function keep<T extends Blob>(blob: T, bytes: Uint8Array): T {
	if (isKeeping) keptBytes.set(blob, bytes);
	return blob;
}

/** Called when the encoding of a message has failed. If a file was the cause, the other files are read with it (B2). */
export function readFilesOf(message: unknown, cause: unknown): void {
	if (cause instanceof FileNotRead) cause.root = message;
}

const filesIn = (value: unknown): Blob[] =>
	[...objectsIn(value, { skipsErrors: true })].filter((one) => one instanceof Blob);

/** Whether a second traversal of a value finds other files. Such a value is never ready, however often its files are read. */
export function hasNewFiles(value: unknown, again: unknown = value): boolean {
	const lasting = new Set(filesIn(again));
	return filesIn(value).some((file) => !lasting.has(file));
}

function forget(): void {
	for (const blob of written) bytesOf.delete(blob);
	written = [];
}

/** @throws ValueNotReady until the bytes were read */
function writeBytes(blob: Blob, out: PartWriter): void {
	const bytes = keptBytes.get(blob) ?? bytesOf.get(blob);
	if (bytes === undefined) {
		// The message will be written again, so what precedes this file in it is needed again.
		written = [];
		throw notReady(blob);
	}
	keep(blob, bytes);
	if (written.push(blob) === 1) queueMicrotask(forget);
	out.add(bytes);
	out.add(blob.type);
}

function notReady(blob: Blob): ValueNotReady | SkeinError {
	if (blob.size <= defaultCodecLimits.maxBytes) return new FileNotRead(blob);
	const message = `a ${blob.constructor.name} of ${blob.size} bytes exceeds the limit of ${defaultCodecLimits.maxBytes}; pass its stream() as a separate argument`;
	return new SkeinError("SKEIN_CODEC_LIMIT", message);
}

/** Stops at the size limit of a message, which the next attempt then reports. */
async function readAll(values: readonly unknown[]): Promise<void> {
	if (hasNewFiles(values))
		throw new SkeinError("SKEIN_CODEC_UNSENDABLE", "a getter creates a new Blob each time; store the Blob in a field");
	const read = new Map<Blob, Uint8Array>();
	let size = 0;
	for (const one of filesIn(values)) {
		if (one.size > defaultCodecLimits.maxBytes) continue;
		read.set(one, keptBytes.get(one) ?? bytesOf.get(one) ?? new Uint8Array(await one.arrayBuffer()));
		size += one.size;
		if (size > defaultCodecLimits.maxBytes) break;
	}
	// Only now, because another message with the same files forgets them once it is written.
	for (const [blob, bytes] of read) bytesOf.set(blob, bytes);
}

const partsOf = (input: PartReader): [bytes: Uint8Array<ArrayBuffer>, type: string] => [
	input.next() as Uint8Array<ArrayBuffer>,
	String(input.next()),
];

// A File is a Blob, too, so its kind is the first one.
registerValueKind<File>({
	tag: "skein.file",
	is: (value) => value instanceof File,
	write(file, out) {
		writeBytes(file, out);
		out.add(file.name);
		out.add(file.lastModified);
	},
	read(input) {
		const [bytes, type] = partsOf(input);
		return keep(new File([bytes], String(input.next()), { type, lastModified: Number(input.next()) }), bytes);
	},
});

registerValueKind<Blob>({
	tag: "skein.blob",
	is: (value) => value instanceof Blob,
	write: writeBytes,
	read(input) {
		const [bytes, type] = partsOf(input);
		return keep(new Blob([bytes], { type }), bytes);
	},
});
