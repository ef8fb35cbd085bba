/**
 * Messages that are record batches of Apache Arrow. The package `apache-arrow` is loaded when the first channel has them.
 *
 * A message is a whole stream in Arrow's IPC format: the schema, dictionaries, and the batch. So each one can be read independently,
 * and by other programs that know the format.
 */
import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";
import { SkeinError } from "@skein/kernel";
import { checkCount } from "./elements.js";
import type { MessageType, Values } from "./message-type.js";

/** An Apache Arrow record batch in the slot of a channel. */
export interface ArrowData<B> {
	/** The batch, as a view of the slot's memory. Valid until `release`. */
	readonly batch: B;
	/** The same batch in Arrow's IPC format. */
	readonly bytes: Uint8Array;
}

interface Arrow {
	readonly RecordBatch: { readonly prototype: object };
	readonly RecordBatchReader: { from(bytes: Uint8Array): Iterable<unknown> };
	readonly RecordBatchStreamWriter: new () => {
		write(batch: unknown): void;
		finish(): void;
		toUint8Array(sync: true): Uint8Array;
	};
}

/**
 * A message type for Apache Arrow record batches of up to `length` bytes, with any schema. `B` is the class
 * `RecordBatch` of `apache-arrow`.
 *
 * @throws SKEIN_CHANNEL_INVALID if `apache-arrow` is not installed
 * @example arrow<RecordBatch>(1_000_000)
 */
export function arrow<B>(length: number): MessageType<ArrowData<B>, B> {
	checkCount("the maximum message length", length);
	const library = load();
	return {
		description: { kind: "arrow", length },
		bytes: length,
		view: (memory, start, used) => dataIn<B>(library, new Uint8Array(memory, start, used)),
		fill({ bytes }, batch) {
			const encoded = encode(library, batch);
			if (encoded.length > length) {
				const message = `a message of this channel can have at most ${length} bytes, but this record batch needs ${encoded.length}`;
				throw new SkeinError("SKEIN_CHANNEL_MESSAGE", message);
			}
			bytes.set(encoded);
			return encoded.length;
		},
		copy: ({ bytes }) => dataIn<B>(library, bytes.slice()).batch,
	};
}

const dataIn = <B>(library: Arrow, bytes: Uint8Array): ArrowData<B> => ({
	bytes,
	get batch() {
		try {
			for (const batch of library.RecordBatchReader.from(bytes)) return batch as B;
		} catch (cause) {
			throw new SkeinError("SKEIN_CHANNEL_MESSAGE", "a message has no valid record batch", { cause });
		}
		throw new SkeinError("SKEIN_CHANNEL_MESSAGE", "a message has no record batch");
	},
});

function encode({ RecordBatch, RecordBatchStreamWriter }: Arrow, batch: Values<unknown>): Uint8Array {
	// A batch from the package's other build (CommonJS or ESM) would be encoded without its columns.
	if (Object.getPrototypeOf(Object(batch)) !== RecordBatch.prototype) {
		const message =
			"this channel takes a RecordBatch from the same build of apache-arrow (ESM or CommonJS) that it uses; for a Table, send each of `table.batches`";
		throw new SkeinError("SKEIN_CHANNEL_MESSAGE", message);
	}
	const writer = new RecordBatchStreamWriter();
	writer.write(batch);
	writer.finish();
	return writer.toUint8Array(true);
}

/**
 * The package's CommonJS and ESM builds have distinct classes. Returns the one that the program uses: CommonJS if it is already loaded,
 * and otherwise ESM.
 */
function load(): Arrow {
	const require = createRequire(import.meta.url);
	try {
		const required = require.resolve("apache-arrow");
		return require(required in require.cache ? required : fileURLToPath(import.meta.resolve("apache-arrow")));
	} catch (cause) {
		const message = "channels of record batches need a package that is not installed here: `npm install apache-arrow`";
		throw new SkeinError("SKEIN_CHANNEL_INVALID", message, { cause });
	}
}
