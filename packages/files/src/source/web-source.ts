/**
 * One file that is requested over HTTP, from a web server or a store. It is read in ranges.
 *
 * If a server supports no ranges, or does not say to which version they belong, the file is read once, into a deleted
 * file in the folder for temporary files.
 */
import type { FileSource, FileState, FolderEntry, Patience, ReadOrder } from "@skein/kernel";
import { errnoOf, fileError, type Passing } from "../file-error.js";
import { type HeldFile, holdFile } from "./hold-file.js";
import { dropBody, eachPiece, isPacked, sendRequest, type WebAnswer } from "./web-request.js";

export interface WebSourceOptions {
	/** The most bytes of a file that may be read as a whole. */
	readonly most: number;
}

/** Where a file is, and how its server wants to be asked. */
export interface WebFile {
	/** Names the file in errors and caches. It contains no password. */
	readonly url: string;
	/**
	 * Requests the file, or the range that the headers name. A file error says why the server refuses. Status 416 is no
	 * refusal, because an empty file has no range.
	 */
	ask(headers: Readonly<Record<string, string>>, signal: AbortSignal): Promise<WebAnswer>;
}

export class WebSource implements FileSource {
	readonly #file: WebFile;
	readonly #url: string;
	readonly #most: number;
	#held: HeldFile | undefined;

	constructor(file: WebFile, { most }: WebSourceOptions) {
		this.#file = file;
		this.#url = file.url;
		this.#most = most;
	}

	get isHere(): boolean {
		return this.#held !== undefined;
	}

	nameOf(): string {
		return this.#url;
	}

	stat(path: string, patience: Patience): Promise<FileState> {
		return sayingWhere(this.#url, () => this.#stat(path, patience));
	}

	async list(): Promise<FolderEntry[]> {
		throw fileError("ENOTDIR", `${this.#url} is a file; directories on a web server cannot be listed`);
	}

	read(_path: string, order: ReadOrder, patience: Patience): Promise<Uint8Array> {
		return sayingWhere(this.#url, () => this.#read(order, patience));
	}

	async close(): Promise<void> {
		this.#held?.close();
	}

	async #stat(path: string, patience: Patience): Promise<FileState> {
		if (path !== "")
			throw fileError("ENOTDIR", `${this.#url} is a file; paths below it cannot be listed on a web server`);
		if (this.#held !== undefined) return this.#held.state;
		const answer = await this.#ask(patience, { range: "bytes=0-0" });
		const state = stateOf(answer);
		if (answer.status !== 416 && state !== undefined) {
			await (Number(answer.headers.get("content-length")) > 1 ? dropBody(answer) : answer.text());
			return state;
		}
		const whole =
			answer.status === 200 && !answer.headers.has("content-range") ? answer : await this.#again(answer, patience);
		this.#held = await holdFile(whole, { url: this.#url, most: this.#most, patience });
		return this.#held.state;
	}

	/** If an answer ends early, only the rest is requested again. */
	async #read({ version, offset, length }: ReadOrder, patience: Patience): Promise<Uint8Array> {
		if (this.#held !== undefined) return this.#held.read(offset, length);
		// Only the part that was filled is returned, so nobody has to clear the memory first.
		const bytes = new Uint8Array(Buffer.allocUnsafeSlow(length).buffer);
		let filled = 0;
		while (filled < length) {
			const from = offset + filled;
			const answer = await this.#ask(patience, { range: `bytes=${from}-${offset + length - 1}` });
			const { start, size } = await this.#placeOf(answer, version, from);
			const before = filled;
			try {
				let at = start;
				await eachPiece(answer, (piece) => {
					patience.heard();
					const wanted = piece.subarray(Math.max(0, from - at), Math.max(0, offset + length - at));
					bytes.set(wanted, filled);
					filled += wanted.length;
					at += piece.length;
					// An answer that is read to its end leaves a connection for the next request.
					return at <= offset + length;
				});
				if (filled === before || offset + filled >= size) break;
			} catch (error) {
				if (patience.signal.aborted || filled === before) throw error;
			}
		}
		return filled === length ? bytes : bytes.slice(0, filled);
	}

	/** A cache that does not have the file yet may send all of it, or a larger range than was asked for. */
	async #placeOf(answer: WebAnswer, version: string, from: number): Promise<{ start: number; size: number }> {
		const [tag = "", size = "", time] = /^(.*) (\d+)(?: @(\d+))?$/s.exec(version)?.slice(1) ?? [];
		const range = rangeOf(answer);
		const sent = range?.size ?? Number(answer.headers.get("content-length") ?? size);
		const isSame = tagOf(answer) === tag && sent === Number(size) && Number(time ?? timeOf(answer)) === timeOf(answer);
		const start = range?.start ?? (answer.status === 200 ? 0 : Number.NaN);
		if (answer.status !== 416 && isSame && !isPacked(answer) && start <= from) return { start, size: sent };
		await dropBody(answer);
		if (answer.status === 416 || !isSame)
			throw fileError("ESTALE", `${this.#url} changed while it was being read; open it again`);
		const what = isPacked(answer)
			? "a compressed response instead of a range"
			: `the bytes from offset ${start} instead of ${from}`;
		throw fileError("EIO", `${this.#url} sent ${what}`);
	}

	/** Asks again without a range, because the answer was only a part. */
	async #again(answer: WebAnswer, patience: Patience): Promise<WebAnswer> {
		await dropBody(answer);
		const whole = await this.#ask(patience, {});
		if (whole.status === 200) return whole;
		await dropBody(whole);
		throw fileError("EIO", `${this.#url} responded with ${whole.status} ${whole.statusText}`);
	}

	async #ask({ signal, heard }: Patience, headers: Readonly<Record<string, string>>): Promise<WebAnswer> {
		const answer = await this.#file.ask({ ...headers, "accept-encoding": "identity" }, signal);
		heard();
		return answer;
	}
}

/**
 * Undefined if ranges of this answer could not be joined, because the size or the version is unknown, or because it is
 * compressed. A weak ETag may stay when the bytes change, so the time belongs to such a version.
 */
function stateOf(answer: WebAnswer): FileState | undefined {
	const [size, tag, modified] = [rangeOf(answer)?.size, tagOf(answer), timeOf(answer)];
	if (size === undefined || tag === undefined || isPacked(answer)) return undefined;
	const isWeak = answer.headers.get("etag")?.startsWith("W/") === true;
	return { kind: "file", size, modified, version: `${tag} ${size}${isWeak && modified > 0 ? ` @${modified}` : ""}` };
}

function rangeOf({ headers }: WebAnswer): { start: number; size: number } | undefined {
	const [, start, size] = /^bytes (\d+)-\d+\/(\d+)$/.exec(headers.get("content-range") ?? "") ?? [];
	return size === undefined ? undefined : { start: Number(start), size: Number(size) };
}

/** Proxies mark an ETag as weak in some answers and not in others. */
const tagOf = ({ headers }: WebAnswer): string | undefined =>
	headers.get("etag")?.replace(/^W\//, "") ?? headers.get("last-modified") ?? undefined;

const timeOf = ({ headers }: WebAnswer): number => Date.parse(headers.get("last-modified") ?? "") || 0;

/**
 * A file of a web server: `http://…` or `https://…`.
 * A user and password in the address are sent as basic authentication. If the server names another address, that one is
 * asked from then on. Such addresses are often signed and expire, so when it fails, the first one is asked again.
 */
export function fileOnServer(address: string): WebFile {
	const url = new URL(address);
	const user = `${decodeURIComponent(url.username)}:${decodeURIComponent(url.password)}`;
	url.username = "";
	url.password = "";
	url.hash = "";
	const { href } = url;
	const login = user === ":" ? {} : { authorization: `Basic ${Buffer.from(user).toString("base64")}` };
	let named: URL | undefined;
	const askNamed = async (at: URL, headers: Readonly<Record<string, string>>, signal: AbortSignal) => {
		const init = { headers: { ...(at.origin === url.origin ? login : {}), ...headers }, signal };
		// If the first address fails, too, its error is the one that the user understands.
		const answer = await sendRequest(at.href, init).catch(() => undefined);
		// An address that has expired may lead to a page for people.
		if (answer?.status === 206) return answer;
		named = undefined;
		if (answer !== undefined) await dropBody(answer);
		return undefined;
	};
	return {
		url: href,
		async ask(headers, signal) {
			const answer =
				(named && headers.range !== undefined ? await askNamed(named, headers, signal) : undefined) ??
				(await sendRequest(href, { headers: { ...login, ...headers }, signal }));
			if (answer.redirected && answer.status === 206) named = new URL(answer.url);
			if (answer.ok || answer.status === 416) return answer;
			await dropBody(answer);
			const what = `${href} responded with ${answer.status} ${answer.statusText}`;
			throw fileError(ERRORS[answer.status] ?? "EIO", what, undefined, passingAnswer(answer));
		},
	};
}

const ERRORS: Readonly<Record<number, "EACCES" | "ENOENT">> = {
	401: "EACCES",
	403: "EACCES",
	404: "ENOENT",
	410: "ENOENT",
};

/** Nobody is at the address. */
const AWAY = /^(?:ECONNREFUSED|ENOTFOUND|EHOSTUNREACH|EHOSTDOWN|ENETUNREACH)$/;
/** The connection ended, or did not come about in time. */
const BROKEN = /^(?:ECONNRESET|ECONNABORTED|EPIPE|ETIMEDOUT|EAI_AGAIN|UND_ERR_(?:SOCKET|\w+_TIMEOUT))$/;

/**
 * Turns what goes wrong with requests over HTTP into file errors, and says which of them may be over soon.
 * @throws a file error that names the address
 */
export async function sayingWhere<T>(url: string, work: () => Promise<T>): Promise<T> {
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
			passingIn(error as Error),
		);
	}
}

function passingIn({ message, cause, code: own }: NodeJS.ErrnoException): Passing | undefined {
	const code = String((cause as NodeJS.ErrnoException | undefined)?.code ?? own ?? "");
	if (AWAY.test(code)) return { retryIn: 0, isAway: true };
	// Node says only this if an answer ends in the middle.
	return BROKEN.test(code) || message === "terminated" ? { retryIn: 0 } : undefined;
}

/** A server with too much to do, or one whose program is being replaced. */
const BUSY: readonly number[] = [408, 425, 429, 500, 502, 503, 504];

/** Undefined if the server would refuse the same request again. It may say in seconds, or with a date, when to come back. */
export function passingAnswer({ status, headers }: Pick<WebAnswer, "status" | "headers">): Passing | undefined {
	if (!BUSY.includes(status)) return undefined;
	const after = headers.get("retry-after") ?? "";
	const now = Date.parse(headers.get("date") ?? "");
	const milliseconds = /^\s*\d+\s*$/.test(after) ? 1_000 * Number(after) : Date.parse(after) - now;
	return { retryIn: Math.max(0, milliseconds || 0) };
}
