/** Single requests to the source of an address, for the functions that list, copy and remove files. */
import {
	type Duration,
	type FileSource,
	type FileState,
	type IdleTimer,
	parseDuration,
	realClock,
} from "@skein/kernel";
import { errnoOf, type FileErrno } from "./file-error.js";
import { openSource, type StoreOptions, sourceOptions } from "./open-source.js";
import { withRetries } from "./with-retries.js";

/** The timeout and the abort signal of an operation on files. */
export interface RequestOptions {
	/** The operation fails after this long without a response. Default: 30 s. */
	readonly timeout?: Duration;
	/** Aborts the operation, which then fails with the signal's reason. */
	readonly signal?: AbortSignal;
	/** @internal Whether the source has responded before, so that it is retried while it is unreachable. Default: false. */
	readonly isKnown?: boolean;
}

export interface Access extends RequestOptions, StoreOptions {}

/** Runs a request with an idle timeout and retries. */
export async function request<T>(
	address: string,
	{ timeout = "30s", signal, isKnown = false }: Access,
	work: (idleTimer: IdleTimer) => Promise<T>,
): Promise<T> {
	signal?.throwIfAborted();
	const limit = { clock: realClock, timeout: parseDuration(timeout, "timeout"), address, isKnown };
	try {
		// Node.js would warn if many concurrent requests listened to the caller's own signal.
		return await withRetries({ ...limit, signal: signal && AbortSignal.any([signal]) }, work);
	} catch (error) {
		signal?.throwIfAborted();
		throw error;
	}
}

/** Opens the source of an address for one request. */
export async function withSource<T>(
	address: string,
	access: Access,
	work: (source: FileSource, idleTimer: IdleTimer) => Promise<T>,
): Promise<T> {
	const source = openSource(address, sourceOptions(access));
	try {
		return await request(address, access, (idleTimer) => work(source, idleTimer));
	} finally {
		await source.close();
	}
}

/** Follows a link, and includes the mode if the source has one. */
export const statAt = (address: string, access: Access): Promise<FileState> =>
	withSource(address, access, (source, idleTimer) => (source.withLinks?.() ?? source).stat("", idleTimer));

/** A handler for `catch` that turns these errors into undefined. */
export const absentOn =
	(...errnos: readonly FileErrno[]) =>
	(error: unknown): undefined => {
		if (!errnos.some((errno) => errno === errnoOf(error))) throw error;
	};

/** A store responds with EACCES for a missing key if the credentials may list only some prefixes. */
export const existsAt = async (address: string, access: Access): Promise<boolean> =>
	(await statAt(address, access).catch(absentOn("ENOENT", "EACCES"))) !== undefined;
