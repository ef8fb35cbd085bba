/** `writeFile` and `openFile(address, "w")` store a file atomically on any machine. */
import { Stream } from "node:stream";
import {
	addressWithSlashes,
	announceConsumer,
	type Duration,
	listenForAbort,
	nextTurn,
	parseDuration,
	realClock,
	reserveInput,
} from "@skein/kernel";
import { errnoOf, fileError } from "../file-error.js";
import { loadSources, openSource } from "../open-source.js";
import { refuseUnknownOptions } from "../unknown-options.js";
import { withRetries } from "../with-retries.js";
import { discardDraft, WrittenFile, writingOf } from "./written-file.js";

/** The options of `openFile` for writing. */
export interface WriteOptions {
	/** Writing fails after this long without a response. Default: 30 s. */
	readonly timeout?: Duration;
	/** The media type of an object in a bucket, such as `"text/csv"`. Disks store none. Default: by the name's extension. */
	readonly contentType?: string;
}

/** The options of `writeFile`. */
export interface WriteFileOptions extends WriteOptions {
	/** With `"wx"`, the file must be new. Default `"w"`. */
	readonly flag?: "w" | "wx";
	/** The encoding of strings, as in `node:fs`. Default: `"utf8"`. */
	readonly encoding?: BufferEncoding;
	/** When it fires before the last piece is written, nothing is stored. */
	readonly signal?: AbortSignal;
	/** @internal Whether the destination has responded before, so that it is retried while it is unreachable. */
	readonly isKnown?: boolean;
}

/** After an abort, a healthy destination gets this long to respond, so that what it has created can be removed. */
const ABORT_GRACE_MS = 1_000;

type Piece = string | ArrayBufferView | ArrayBuffer;

/**
 * Writes a file atomically to `skein://node/folder/path`, `s3://bucket/key` or `file:path`. Readers see either the old
 * file or all of the new one.
 *
 * @param data a string, bytes, or an iterable of chunks, such as a stream
 * @param options the options, or only the encoding
 * @throws SKEIN_FILES_CHANGED if another writer has changed it meanwhile, SKEIN_FILES_DENIED, SKEIN_FILES_CONFLICT,
 * and the errors of `openFile`
 * @example await writeFile("s3://bucket/out.csv", "a,b\n");
 */
export async function writeFile(
	address: string,
	data: Piece | Iterable<Piece> | AsyncIterable<Piece>,
	options: WriteFileOptions | BufferEncoding = {},
): Promise<void> {
	const all: WriteFileOptions = typeof options === "string" ? { encoding: options } : options;
	refuseUnknownOptions("writeFile", all, ["contentType", "encoding", "flag", "signal", "timeout"]);
	const { flag = "w", signal, encoding, isKnown, ...rest } = all;
	if (!Buffer.isEncoding(encoding ?? "utf8"))
		throw fileError("EINVAL", `"${encoding}" is not a valid encoding, such as "utf8", "latin1" or "base64"`);
	const isOne = typeof data === "string" || ArrayBuffer.isView(data) || data instanceof ArrayBuffer;
	const size = isOne ? Buffer.byteLength(data as string | ArrayBuffer, encoding) : undefined;
	const [input, release] = reserveInput(data);
	// A stream may fail while the destination is being opened. Without a listener, that would end the process.
	let failure: Error | undefined;
	if (data instanceof Stream)
		data.on("error", (error: Error) => {
			failure ??= error;
		});
	const onStarted = input === data && Symbol.asyncIterator in Object(data) ? announceConsumer() : undefined;
	try {
		const opening = openForWriting(address, flag, rest, { size, signal, isKnown });
		const file = await opening.finally(() => onStarted && nextTurn(onStarted));
		if (failure === undefined) return await writeAll(file, input, all);
		await file.discard();
		throw failure;
	} finally {
		release();
	}
}

/** Stores the data as the file's content, or discards the file. */
export async function writeAll(
	file: WrittenFile,
	data: Piece | Iterable<Piece> | AsyncIterable<Piece>,
	{ signal, encoding }: WriteFileOptions,
): Promise<void> {
	let stop = (): void => undefined;
	const aborted = new Promise<void>((resolve) => {
		stop = () => resolve();
	});
	listenForAbort(signal, stop);
	const writeChunks = async (): Promise<void> => {
		const isOne = ArrayBuffer.isView(data) || typeof data !== "object" || !isIterable(data);
		for await (const chunk of isOne ? [data as Piece] : data)
			await file.write(typeof chunk === "string" ? Buffer.from(chunk, encoding) : chunk);
	};
	try {
		if (signal?.aborted) stop();
		// The input may never yield again. If it does, the discarded file ends the loop.
		await Promise.race([writeChunks(), aborted]);
		signal?.throwIfAborted();
		await file.close();
	} catch (error) {
		await file.discard();
		throw signal?.aborted === true ? signal.reason : error;
	} finally {
		signal?.removeEventListener("abort", stop);
	}
}

const isIterable = (data: object | null): data is Iterable<Piece> | AsyncIterable<Piece> =>
	data !== null && (Symbol.iterator in data || Symbol.asyncIterator in data);

function headersOf({ contentType }: WriteOptions): FileAttributes["headers"] {
	if (contentType === undefined) return undefined;
	if (typeof contentType === "string" && /^[\w.+-]+\/[!-~][ -~]*$/.test(contentType))
		return { "content-type": contentType };
	throw fileError("EINVAL", `contentType must be a media type such as "text/csv", not "${String(contentType)}"`);
}

/** What is known about a file before its bytes are written. */
export interface FileAttributes {
	/** Whether its destination has responded before, so that it is retried while it is unreachable. */
	readonly isKnown?: boolean | undefined;
	readonly signal?: AbortSignal | undefined;
	readonly mode?: number | undefined;
	readonly size?: number | undefined;
	readonly headers?: Readonly<Record<string, string>> | undefined;
}

export async function openForWriting(
	address: string,
	flag: string,
	options: WriteOptions,
	attributes: FileAttributes = {},
): Promise<WrittenFile> {
	if (typeof address !== "string") throw fileError("EINVAL", "a file can be written to only one address");
	if (flag !== "w" && flag !== "wx")
		throw fileError(
			"EINVAL",
			`a file is always written as a whole; use the flag "w", or "wx" if it must be new, not "${flag}"`,
		);
	refuseUnknownOptions("openFile", options, ["contentType", "timeout"]);
	const { isKnown = false, signal, mode, size, headers = headersOf(options) } = attributes;
	if (addressWithSlashes(address).endsWith("/"))
		throw fileError("EISDIR", `${address} is a directory; name a file in it`);
	const timeout = parseDuration(options.timeout ?? "30s", "timeout");
	await loadSources([address]);
	const source = openSource(address, { maxBytes: 0 });
	const limit = { clock: realClock, timeout, address, isKnown, signal, grace: ABORT_GRACE_MS };
	try {
		// A password in a URL must not appear in errors.
		const writing = writingOf(source, source.nameOf(""));
		const draft = await withRetries(limit, async (idleTimer) => {
			const begun = await writing.begin("", flag === "wx" ? null : undefined, idleTimer, mode, { size, headers });
			if (idleTimer.signal.aborted) await discardDraft(begun, limit);
			return begun;
		});
		return new WrittenFile({ draft, limit, onEnd: () => source.close() });
	} catch (error) {
		await source.close();
		signal?.throwIfAborted();
		throw flag === "wx" && errnoOf(error) === "ESTALE" ? fileError("EEXIST", `${address} already exists`) : error;
	}
}
