/**
 * Lets a `File` and a `Blob` be sent. Their bytes cannot be read at once, so a message with one of them is written again
 * when they are here.
 *
 * B1  the bytes are retained until the message with all of its files was written, and no longer.
 */
import { SkeinError } from "@skein/kernel";
import { ValueNotReady } from "./late-values.js";
import { defaultCodecLimits } from "./limits.js";
import { type PartReader, type PartWriter, registerValueKind } from "./value-kinds.js";

const bytesOf = new WeakMap<Blob, Uint8Array>();
/** What was written in this turn. */
let written: Blob[] = [];

function forget(): void {
	for (const blob of written) bytesOf.delete(blob);
	written = [];
}

/** @throws ValueNotReady until the bytes were read */
function writeBytes(blob: Blob, out: PartWriter): void {
	const bytes = bytesOf.get(blob);
	if (bytes === undefined) {
		// The message will be written again, so what precedes this file in it is needed again.
		written = [];
		throw notReady(blob);
	}
	if (written.push(blob) === 1) queueMicrotask(forget);
	out.add(bytes);
	out.add(blob.type);
}

function notReady(blob: Blob): ValueNotReady | SkeinError {
	const name = blob.constructor.name;
	if (blob.size > defaultCodecLimits.maxBytes) {
		const message = `a ${name} of ${blob.size} bytes exceeds the limit of ${defaultCodecLimits.maxBytes}; pass its stream() as a separate argument`;
		return new SkeinError("SKEIN_CODEC_LIMIT", message);
	}
	const read = blob.arrayBuffer().then((bytes) => bytesOf.set(blob, new Uint8Array(bytes)));
	return new ValueNotReady(`a ${name}`, read, "send its bytes, await file.arrayBuffer()");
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
		return new File([bytes], String(input.next()), { type, lastModified: Number(input.next()) });
	},
});

registerValueKind<Blob>({
	tag: "skein.blob",
	is: (value) => value instanceof Blob,
	write: writeBytes,
	read(input) {
		const [bytes, type] = partsOf(input);
		return new Blob([bytes], { type });
	},
});
