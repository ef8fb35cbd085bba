/**
 * A file that is written sequentially. Its parts are uploaded while the program continues to write.
 *
 * F1  readers see nothing before `close`, and after an error nothing is stored.
 * F2  only a few parts are in memory, however large the file is.
 */
import type { WritableStream } from "node:stream/web";
import type { FileDraft, FileSource, FileState, FileWriting, IdleTimer } from "@skein/kernel";
import { fileError } from "../file-error.js";
import { recordUse } from "../files-in-use.js";
import { type WaitLimit, withRetries } from "../with-retries.js";

const MAX_PARTS_IN_FLIGHT = 4;

/** Short, because the source may just have failed. */
const DISCARD_TIMEOUT_MS = 3_000;

export interface WrittenFileOptions {
	readonly draft: FileDraft;
	readonly limit: WaitLimit;
	/** Called once, when the file is stored or discarded. */
	readonly onEnd?: (stored?: FileState) => Promise<void>;
}

/** @throws EROFS */
export function writingOf({ writing }: FileSource, address: string): FileWriting {
	if (writing !== undefined) return writing;
	throw fileError("EROFS", `${address} is read-only; only served directories of nodes, s3:// and file: can be written`);
}

/** Removes the parts of an unfinished file, also after an abort. A failure causes a warning. */
export function discardDraft(draft: FileDraft, limit: WaitLimit): Promise<void> {
	const timeout = Math.min(limit.timeout, DISCARD_TIMEOUT_MS);
	const discardLimit = { ...limit, isKnown: false, signal: undefined, timeout };
	return withRetries(discardLimit, (idleTimer) => draft.discard(idleTimer)).catch(({ message }: Error) =>
		process.emitWarning(`temporary parts of ${limit.address} may be left over: ${message}`, "SkeinWarning"),
	);
}

/** A file that is open for writing. `openFile(address, "w")` returns it, and only `close()` stores it. */
export class WrittenFile implements AsyncDisposable {
	readonly #options: WrittenFileOptions;
	/** The part that is being filled. It grows, so that a small file needs little memory. */
	#part = new Uint8Array();
	#filled = 0;
	#index = 0;
	#offset = 0;
	readonly #sending = new Set<Promise<void>>();
	/** The last write. Writes that are not awaited keep their order. */
	#writes: Promise<void> = Promise.resolve();
	#failure: { readonly error: unknown } | undefined;
	#closing: Promise<FileState> | undefined;
	#discarding: Promise<void> | undefined;

	/** Use `openFile(address, "w")` instead. */
	constructor(options: WrittenFileOptions) {
		this.#options = options;
	}

	/**
	 * Appends bytes, or a string as UTF-8. Await it for backpressure; the bytes may be reused afterwards.
	 * @throws SKEIN_FILES_TIMEOUT, SKEIN_FILES_SOURCE, SKEIN_FILES_LIMIT, SKEIN_FILES_DENIED; `close` then fails, too
	 */
	write(data: string | ArrayBufferView | ArrayBuffer): Promise<void> {
		if (this.#closing !== undefined) return Promise.reject(fileError("EINVAL", `${this.#address} was closed`));
		const written = this.#writes.then(() => this.#add(bytesOf(data, this.#address)));
		this.#writes = written.catch((error) => this.#fail(error));
		return written;
	}

	/** Returns a web stream for `pipeTo`. Ending the stream closes the file, and an error discards it. */
	stream(): WritableStream<string | Uint8Array> {
		const { WritableStream } = process.getBuiltinModule("node:stream/web");
		return new WritableStream({
			write: (data) => this.write(data),
			close: async () => void (await this.close()),
			abort: () => this.discard(),
		});
	}

	/**
	 * Stores the file as a whole, or fails. Idempotent.
	 * @throws SKEIN_FILES_CHANGED if another writer has changed it since it was opened, and the errors of `write`
	 */
	close(): Promise<FileState> {
		this.#closing ??= this.#store();
		return this.#closing;
	}

	/** Abandons what was written, unless `close` was called. Idempotent. */
	async discard(): Promise<void> {
		if (this.#closing === undefined) await this.#fail(fileError("EINVAL", `${this.#address} was discarded`));
	}

	/** Discards the file with a warning unless `close` was called, because an error may have ended the block early. */
	async [Symbol.asyncDispose](): Promise<void> {
		if (this.#closing === undefined && this.#failure === undefined)
			process.emitWarning(`${this.#address} was not stored, because close() was not called`, "SkeinWarning");
		await this.discard();
	}

	get #address(): string {
		return this.#options.limit.address;
	}

	async #add(bytes: Uint8Array): Promise<void> {
		this.#check();
		recordUse(this.#address, "written", bytes.length);
		for (let at = 0; at < bytes.length;) {
			const length = this.#options.draft.partLength(this.#index);
			if (this.#filled === length) await this.#send();
			else {
				const chunk = bytes.subarray(at, at + length - this.#filled);
				if (this.#filled + chunk.length > this.#part.length) {
					const larger = new Uint8Array(this.#index > 0 ? length : Math.min(length, 2 * this.#filled + chunk.length));
					larger.set(this.#part.subarray(0, this.#filled));
					this.#part = larger;
				}
				this.#part.set(chunk, this.#filled);
				this.#filled += chunk.length;
				at += chunk.length;
			}
		}
	}

	async #send(): Promise<void> {
		const part = { index: this.#index, offset: this.#offset, bytes: this.#part };
		this.#index += 1;
		this.#offset += this.#filled;
		this.#part = new Uint8Array();
		this.#filled = 0;
		const sending: Promise<void> = this.#withRetries((idleTimer) => this.#options.draft.write(part, idleTimer))
			.catch((error) => {
				this.#failure ??= { error };
			})
			.finally(() => this.#sending.delete(sending));
		this.#sending.add(sending);
		if (this.#sending.size >= MAX_PARTS_IN_FLIGHT) await Promise.race(this.#sending);
		this.#check();
	}

	async #store(): Promise<FileState> {
		try {
			await this.#writes;
			await Promise.all(this.#sending);
			this.#check();
			const last = { index: this.#index, offset: this.#offset, bytes: this.#part.subarray(0, this.#filled) };
			const state = await this.#withRetries((idleTimer) => this.#options.draft.store(last, idleTimer));
			this.#part = new Uint8Array();
			await this.#options.onEnd?.(state);
			return state;
		} catch (error) {
			await this.#fail(error);
			throw error;
		}
	}

	#fail(error: unknown): Promise<void> {
		this.#failure ??= { error };
		this.#discarding ??= this.#discard();
		return this.#discarding;
	}

	async #discard(): Promise<void> {
		const { draft, limit, onEnd } = this.#options;
		await Promise.all(this.#sending);
		await discardDraft(draft, limit);
		await onEnd?.();
	}

	#check(): void {
		if (this.#failure !== undefined) throw this.#failure.error;
	}

	#withRetries<T>(work: (idleTimer: IdleTimer) => Promise<T>): Promise<T> {
		return withRetries({ ...this.#options.limit, isKnown: true }, work);
	}
}

function bytesOf(data: unknown, address: string): Uint8Array {
	if (typeof data === "string") return Buffer.from(data);
	if (ArrayBuffer.isView(data)) return new Uint8Array(data.buffer, data.byteOffset, data.byteLength);
	if (data instanceof ArrayBuffer) return new Uint8Array(data);
	throw fileError(
		"EINVAL",
		`${address}: only strings and bytes can be written, not ${data === null ? "null" : typeof data}`,
	);
}
