/** Copies files and directories between any addresses, as `cp` does. Each file is written atomically. */
import { type Duration, type FileSource, type FileState, parseDuration, realClock } from "@skein/kernel";
import { addressBelow, pathOf } from "../file-address.js";
import { errnoOf, fileError } from "../file-error.js";
import { openFile } from "../open-file.js";
import { loadSources, openSource, type StoreOptions, sourceOptions } from "../open-source.js";
import { type WaitLimit, withRetries } from "../with-retries.js";
import { writeFile } from "./write-file.js";
import { writingOf } from "./written-file.js";

/** `at` and `restore` apply to the files that are read. */
export interface CopyOptions extends StoreOptions {
	/** Whether directories are copied with their contents. Default: true. */
	readonly recursive?: boolean;
	/** The copy fails after this long without a response. Default: 30 s. */
	readonly timeout?: Duration;
	/** Aborts the copy. Incomplete files are not stored. */
	readonly signal?: AbortSignal;
}

interface Copy {
	readonly from: string;
	readonly to: string;
}

type SourceLimit = WaitLimit & { readonly options?: StoreOptions };

/** How many files are copied at the same time. */
const CONCURRENCY = 8;

/** Copies files and directories. @param to the new name, or the destination directory: one that exists, or one with a trailing `/` */
export async function copyFiles(
	sources: string | readonly string[],
	to: string,
	options: CopyOptions = {},
): Promise<void> {
	const from = [sources].flat();
	const { timeout = "30s", recursive = true, signal } = options;
	await loadSources([...from, to]);
	const limit = { clock: realClock, timeout: parseDuration(timeout, "timeout"), address: to };
	const reading = { ...limit, options };
	// Write-only credentials cannot check what exists.
	const isInto = to.endsWith("/") || (await findState(to, limit, ["ENOENT", "EACCES"]))?.kind === "folder";
	if (!isInto && from.length > 1)
		throw fileError("ENOTDIR", `${to} is not a directory; add a trailing slash to create it`);
	const copies: Copy[] = [];
	for (const address of from) {
		const name = pathOf(address).replace(/\/+$/, "").split("/").at(-1) ?? "";
		const isContent = name === "" || /[:/]\.$/.test(address);
		const copy = { from: address, to: isInto && !isContent ? addressBelow(to, name) : to.replace(/\/+$/, "") };
		// A web server has no directories, and one without ranges would send the whole file for a `stat`.
		if (/^https?:/i.test(address) || (await findState(address, reading))?.kind !== "folder") copies.push(copy);
		else if (recursive) await addFolder(copy, copies, reading);
		else throw fileError("EISDIR", `${address} is a directory; use --recursive to copy its contents`);
	}
	const queue = copies.values();
	const failed = new AbortController();
	const stop = AbortSignal.any([failed.signal, ...(signal === undefined ? [] : [signal])]);
	let archived: unknown;
	const worker = async (): Promise<void> => {
		for (const copy of queue) {
			if (stop.aborted) return;
			await copyFile(copy, { ...options, signal: stop }).catch((error) => {
				// Continue, so that all archived files are restored in parallel, because each takes hours.
				if (options.restore === true && errnoOf(error) === "ENODATA") archived ??= error;
				else failed.abort(error);
			});
		}
	};
	await Promise.all(Array.from({ length: CONCURRENCY }, worker));
	stop.throwIfAborted();
	if (archived !== undefined) throw archived;
}

async function copyFile({ from, to }: Copy, options: CopyOptions): Promise<void> {
	await using file = await openFile(from, options);
	const { timeout = "30s", signal } = options;
	await writeFile(to, file.stream({ once: true }), { timeout, ...(signal && { signal }) });
}

/**
 * Collects the files in a directory, and creates the empty directories. A cycle of links ends when its path is too
 * long.
 */
async function addFolder({ from, to }: Copy, copies: Copy[], limit: SourceLimit): Promise<void> {
	const entries = await withSource(from, limit, (source) =>
		withRetries({ ...limit, address: from }, (idleTimer) => source.list("", idleTimer)),
	);
	if (entries.length === 0) await createDirectories(to, { ...limit, options: {} });
	for (const { name, kind } of entries) {
		const inner = { from: addressBelow(from, name), to: addressBelow(to, name) };
		if (kind === "folder") await addFolder(inner, copies, limit);
		else if (kind === "file") copies.push(inner);
		else
			throw fileError(
				"EINVAL",
				`${inner.from} is a device, or a symbolic link that is broken or points outside the directory; it cannot be copied`,
			);
	}
}

async function createDirectories(address: string, limit: SourceLimit): Promise<void> {
	if ((await findState(address, limit, ["ENOENT"]))?.kind === "folder") return;
	const parent = address.replace(/\/[^/]*$/, "");
	if (parent !== address && pathOf(address).includes("/")) await createDirectories(parent, limit);
	await withSource(address, limit, (source) =>
		withRetries(limit, (idleTimer) => writingOf(source, address).makeFolder("", idleTimer)),
	);
}

/** @param absent the errors that mean that nothing exists there */
function findState(
	address: string,
	limit: SourceLimit,
	absent: readonly string[] = [],
): Promise<FileState | undefined> {
	return withSource(address, limit, async (source) => {
		try {
			if (absent.length > 0) writingOf(source, source.nameOf(""));
			return await withRetries({ ...limit, address }, (idleTimer) => source.stat("", idleTimer));
		} catch (error) {
			if (absent.includes(errnoOf(error) ?? "")) return undefined;
			throw error;
		}
	});
}

async function withSource<T>(
	address: string,
	{ options = {} }: SourceLimit,
	work: (source: FileSource) => Promise<T>,
): Promise<T> {
	const source = openSource(address, sourceOptions(options));
	try {
		return await work(source);
	} finally {
		await source.close();
	}
}
