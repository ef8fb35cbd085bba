/**
 * One file on a web server or in an object store, read with HTTP range requests.
 *
 * If a server does not support ranges, or does not say which version they belong to, the file is downloaded once, into
 * a temporary file.
 */
import type { FileSource, FileState, FolderEntry, IdleTimer, ReadOrder } from "@skein/kernel";
import { withConnectionSlot } from "../descriptor-slots.js";
import { errnoOf, fileError, type Transient } from "../file-error.js";
import { type SpooledFile, spoolFile } from "./spool-file.js";
import { dropBody, forEachChunk, isCompressed, sendRequest, type WebResponse } from "./web-request.js";

export interface WebSourceOptions {
	/** The size limit for a file that must be downloaded whole. */
	readonly maxBytes: number;
}

/** A file's location, and how to request it. */
export interface WebFile {
	/** Names the file in errors and caches. It contains no password. */
	readonly url: string;
	/**
	 * Requests the file, or the range that the headers name. An error response is thrown as a file error, except for
	 * status 416, because an empty file has no range.
	 */
	request(headers: Readonly<Record<string, string>>, signal: AbortSignal): Promise<WebResponse>;
}

export class WebSource implements FileSource {
	/** Each range has memory of its own, which the source does not retain. */
	readonly hasUnsharedRanges = true;
	/** The encoding that the server named in its response to `stat`. */
	charset: string | undefined;
	readonly #file: WebFile;
	readonly #url: string;
	readonly #maxBytes: number;
	#spooled: SpooledFile | undefined;

	constructor(file: WebFile, { maxBytes }: WebSourceOptions) {
		this.#file = file;
		this.#url = file.url;
		this.#maxBytes = maxBytes;
	}

	get isHere(): boolean {
		return this.#spooled !== undefined;
	}

	nameOf(): string {
		return this.#url;
	}

	stat(path: string, idleTimer: IdleTimer): Promise<FileState> {
		return withConnection(this.#url, idleTimer, (idleTimer) => this.#stat(path, idleTimer));
	}

	async list(): Promise<FolderEntry[]> {
		throw fileError("ENOTDIR", `${this.#url} is a file; directories on a web server cannot be listed`);
	}

	read(_path: string, order: ReadOrder, idleTimer: IdleTimer): Promise<Uint8Array> {
		return withConnection(this.#url, idleTimer, (idleTimer) => this.#read(order, idleTimer));
	}

	async close(): Promise<void> {
		this.#spooled?.close();
	}

	async #stat(path: string, idleTimer: IdleTimer): Promise<FileState> {
		if (path !== "")
			throw fileError("ENOTDIR", `${this.#url} is a file; paths below it cannot be listed on a web server`);
		if (this.#spooled !== undefined) return this.#spooled.state;
		const response = await this.#request(idleTimer, { range: "bytes=0-0" });
		this.charset = /;\s*charset="?([\w.:-]+)/i.exec(response.headers.get("content-type") ?? "")?.[1];
		const state = stateOf(response);
		if (response.status !== 416 && state !== undefined) {
			await (Number(response.headers.get("content-length")) > 1 ? dropBody(response) : response.text());
			return state;
		}
		const spool = (whole: WebResponse) => spoolFile(whole, { url: this.#url, maxBytes: this.#maxBytes, idleTimer });
		const first = response.status === 200 && !response.headers.has("content-range") ? await spool(response) : undefined;
		// Some servers send the requested byte as if it were the whole file.
		const isWhole = first !== undefined && first.state.size !== 1;
		this.#spooled = isWhole ? first : await spool(await this.#requestWhole(response, idleTimer));
		return this.#spooled.state;
	}

	/** If a response ends early, only the rest is requested again. */
	async #read({ version, offset, length }: ReadOrder, idleTimer: IdleTimer): Promise<Uint8Array> {
		if (this.#spooled !== undefined) return this.#spooled.read(offset, length);
		let bytes: Uint8Array = new Uint8Array();
		let filled = 0;
		while (filled < length) {
			const from = offset + filled;
			const response = await this.#request(idleTimer, { range: `bytes=${from}-${offset + length - 1}` });
			const { start, size } = await this.#validateRange(response, version, from);
			const before = filled;
			const { memory } = response;
			const isInPlace = filled === 0 && start === offset && memory?.length === length;
			// Only the filled part is returned, so the memory need not be zeroed.
			if (filled === 0) bytes = isInPlace ? memory : new Uint8Array(Buffer.allocUnsafeSlow(length).buffer);
			const end = rangeOf(response)?.end ?? size;
			let at = start;
			try {
				await forEachChunk(response, (chunk) => {
					idleTimer.heard();
					const wanted = chunk.subarray(Math.max(0, from - at), Math.max(0, offset + length - at));
					if (!isInPlace) bytes.set(wanted, filled);
					filled += wanted.length;
					at += chunk.length;
					// Reading a response to its end lets the next request reuse the connection. One that exceeds its range may
					// be the whole file, which only its length shows.
					return at <= offset + length || (start > 0 && at > end && at - start < size);
				});
				if (start > 0 && at - start >= size) throw fileError("EIO", `${this.#url} sent the whole file as a range`);
				if (filled === before || offset + filled >= size) break;
			} catch (error) {
				if (idleTimer.signal.aborted || filled === before || at > end) throw error;
			}
		}
		return filled === length ? bytes : bytes.slice(0, filled);
	}

	/** On a miss, an HTTP cache may send the whole file, or a larger range than was requested. */
	async #validateRange(response: WebResponse, version: string, from: number): Promise<{ start: number; size: number }> {
		const [tag = "", size = "", time] = /^(.*) (\d+)(?: @(\d+))?$/s.exec(version)?.slice(1) ?? [];
		const range = rangeOf(response);
		const sent = range?.size ?? Number(response.headers.get("content-length") ?? size);
		const isSame =
			tagOf(response) === tag && sent === Number(size) && Number(time ?? timeOf(response)) === timeOf(response);
		const start = range?.start ?? (response.status === 200 ? 0 : Number.NaN);
		if (response.status !== 416 && isSame && !isCompressed(response) && start <= from) return { start, size: sent };
		await dropBody(response);
		if (response.status === 416 || !isSame)
			throw fileError("ESTALE", `${this.#url} changed while it was being read; open it again`);
		const what = isCompressed(response)
			? "a compressed response instead of a range"
			: `the bytes from offset ${start} instead of ${from}`;
		throw fileError("EIO", `${this.#url} sent ${what}`);
	}

	/** Repeats the request without a range, because the response was partial. */
	async #requestWhole(response: WebResponse, idleTimer: IdleTimer): Promise<WebResponse> {
		await dropBody(response);
		const whole = await this.#request(idleTimer, {});
		if (whole.status === 200) return whole;
		await dropBody(whole);
		throw fileError("EIO", `${this.#url} responded with ${whole.status} ${whole.statusText}`);
	}

	async #request({ signal, heard }: IdleTimer, headers: Readonly<Record<string, string>>): Promise<WebResponse> {
		const response = await this.#file.request({ ...headers, "accept-encoding": "identity" }, signal);
		heard();
		return response;
	}
}

/**
 * Undefined if ranges of this response could not be joined, because its size or version is unknown, or because it is
 * compressed. A weak ETag may stay the same when the bytes change, so such a version includes the modification time.
 */
function stateOf(response: WebResponse): FileState | undefined {
	const [size, tag, modified] = [rangeOf(response)?.size, tagOf(response), timeOf(response)];
	if (size === undefined || tag === undefined || isCompressed(response)) return undefined;
	const isWeak = response.headers.get("etag")?.startsWith("W/") === true;
	return { kind: "file", size, modified, version: `${tag} ${size}${isWeak && modified > 0 ? ` @${modified}` : ""}` };
}

function rangeOf({ headers }: WebResponse): { start: number; end: number; size: number } | undefined {
	const [, start, last, size] = /^bytes (\d+)-(\d+)\/(\d+)$/.exec(headers.get("content-range") ?? "") ?? [];
	return size === undefined ? undefined : { start: Number(start), end: Number(last) + 1, size: Number(size) };
}

/** Proxies mark an ETag as weak in some responses and not in others. */
const tagOf = ({ headers }: WebResponse): string | undefined =>
	headers.get("etag")?.replace(/^W\//, "") ?? headers.get("last-modified") ?? undefined;

const timeOf = ({ headers }: WebResponse): number => Date.parse(headers.get("last-modified") ?? "") || 0;

/**
 * A file at an `http://` or `https://` URL. A user and password in the URL are sent as basic authentication. After a
 * redirect, later requests go directly to its target. Such URLs are often signed and expire, so after a failure the
 * original URL is used again.
 */
export function fileOnServer(address: string): WebFile {
	const url = new URL(address);
	const user = `${decodeURIComponent(url.username)}:${decodeURIComponent(url.password)}`;
	url.username = "";
	url.password = "";
	url.hash = "";
	const { href } = url;
	const login = user === ":" ? {} : { authorization: `Basic ${Buffer.from(user).toString("base64")}` };
	let redirect: URL | undefined;
	const requestRedirect = async (at: URL, headers: Readonly<Record<string, string>>, signal: AbortSignal) => {
		const init = { headers: { ...(at.origin === url.origin ? login : {}), ...headers }, signal };
		// If the original URL fails too, its error is the one that the user understands.
		const response = await sendRequest(at.href, init).catch(() => undefined);
		// An expired URL may lead to an HTML page.
		if (response?.status === 206) return response;
		redirect = undefined;
		if (response !== undefined) await dropBody(response);
		return undefined;
	};
	return {
		url: href,
		async request(headers, signal) {
			const response =
				(redirect && headers.range !== undefined ? await requestRedirect(redirect, headers, signal) : undefined) ??
				(await sendRequest(href, { headers: { ...login, ...headers }, signal }));
			if (response.redirected && response.status === 206) redirect = new URL(response.url);
			if (response.ok || response.status === 416) return response;
			await dropBody(response);
			const what = `${href} responded with ${response.status} ${response.statusText}`;
			throw fileError(ERRORS[response.status] ?? "EIO", what, undefined, transientStatus(response));
		},
	};
}

const ERRORS: Readonly<Record<number, "EACCES" | "ENOENT">> = {
	401: "EACCES",
	403: "EACCES",
	404: "ENOENT",
	410: "ENOENT",
};

const UNREACHABLE = /^(?:ECONNREFUSED|ENOTFOUND|EHOSTUNREACH|EHOSTDOWN|ENETUNREACH)$/;
/** The connection was closed or timed out, or no file descriptor was free for it. */
const INTERRUPTED = /^(?:ECONNRESET|ECONNABORTED|EPIPE|ETIMEDOUT|EAI_AGAIN|E[MN]FILE|UND_ERR_(?:SOCKET|\w+_TIMEOUT))$/;

/**
 * Converts the errors of HTTP requests to file errors, and marks the transient ones.
 * @throws a file error that names the address
 */
export async function withHttpErrors<T>(url: string, work: () => Promise<T>): Promise<T> {
	try {
		return await work();
	} catch (error) {
		if (errnoOf(error) !== undefined) throw error;
		const { cause } = error as Error;
		const { message } = cause instanceof Error && cause.message !== "" ? cause : (error as Error);
		throw fileError(
			"EIO",
			`${url} is not responding: ${message || (error as NodeJS.ErrnoException).code}`,
			error,
			transientError(error as Error),
		);
	}
}

/** Like `withHttpErrors`, but waits while the server has too many requests in flight. */
export const withConnection: typeof withConnectionSlot = (url, idleTimer, work) =>
	withHttpErrors(url, () => withConnectionSlot(url, idleTimer, work));

function transientError({ message, cause, code: own }: NodeJS.ErrnoException): Transient | undefined {
	const code = String((cause as NodeJS.ErrnoException | undefined)?.code ?? own ?? "");
	if (UNREACHABLE.test(code)) return { retryIn: 0, isAway: true };
	// "terminated" is all that Node reports for a truncated response.
	return INTERRUPTED.test(code) || message === "terminated" ? { retryIn: 0 } : undefined;
}

/** The server is overloaded or restarting. */
const RETRYABLE_STATUSES: readonly number[] = [408, 425, 429, 500, 502, 503, 504];

/** Undefined if a retry would fail too. `retry-after` may have seconds or a date. */
export function transientStatus({ status, headers }: Pick<WebResponse, "status" | "headers">): Transient | undefined {
	if (!RETRYABLE_STATUSES.includes(status)) return undefined;
	const after = headers.get("retry-after") ?? "";
	const now = Date.parse(headers.get("date") ?? "");
	const milliseconds = /^\s*\d+\s*$/.test(after) ? 1_000 * Number(after) : Date.parse(after) - now;
	return { retryIn: Math.max(0, milliseconds || 0) };
}
