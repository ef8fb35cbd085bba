/** Copies files and folders between any addresses, as `cp` does. Each file arrives as a whole, or not at all. */
import { type Duration, type FileSource, type FileState, parseDuration, realClock } from "@skein/kernel";
import { addressBelow, pathOf } from "../file-address.js";
import { errnoOf, fileError } from "../file-error.js";
import { openFile } from "../open-file.js";
import { knowSources, openSource, type StoreOptions, sourceOptions } from "../open-source.js";
import { type WaitLimit, withinLimit } from "../within-limit.js";
import { writeFile } from "./write-file.js";
import { writingOf } from "./written-file.js";

/** `at` and `restore` concern the files that are read. */
export interface CopyOptions extends StoreOptions {
	/** Whether folders are copied, with all that is in them. Default false. */
	readonly recursive?: boolean;
	readonly timeout?: Duration;
	/** Ends the copying. Files that are not whole yet are not stored. */
	readonly signal?: AbortSignal;
}

interface Copy {
	readonly from: string;
	readonly to: string;
}

type Asking = WaitLimit & { readonly options?: StoreOptions };

/** How many files are copied at the same time. */
const TOGETHER = 8;

/** @param to the new name, or a folder into which everything goes: one that exists, or one with a `/` at its end */
export async function copyFiles(from: readonly string[], to: string, options: CopyOptions = {}): Promise<void> {
	const { timeout = "30s", recursive = false, signal } = options;
	await knowSources([...from, to]);
	const limit = { clock: realClock, timeout: parseDuration(timeout, "timeout"), address: to };
	const reading = { ...limit, options };
	// Credentials that may only write cannot tell what is there.
	const isInto = to.endsWith("/") || (await findState(to, limit, ["ENOENT", "EACCES"]))?.kind === "folder";
	if (!isInto && from.length > 1)
		throw fileError("ENOTDIR", `${to} is not a directory; add a trailing slash to create it`);
	const copies: Copy[] = [];
	for (const address of from) {
		const name = pathOf(address).replace(/\/+$/, "").split("/").at(-1) ?? "";
		const isContent = name === "" || /[:/]\.$/.test(address);
		const copy = { from: address, to: isInto && !isContent ? addressBelow(to, name) : to.replace(/\/+$/, "") };
		// A web server has no folders, and one without ranges would send the whole file for the question.
		if (/^https?:/i.test(address) || (await findState(address, reading))?.kind !== "folder") copies.push(copy);
		else if (recursive) await addFolder(copy, copies, reading);
		else throw fileError("EISDIR", `${address} is a directory; use --recursive to copy its contents`);
	}
	const left = copies.values();
	const failed = new AbortController();
	const stop = AbortSignal.any([failed.signal, ...(signal === undefined ? [] : [signal])]);
	let archived: unknown;
	const copySome = async (): Promise<void> => {
		for (const copy of left) {
			if (stop.aborted) return;
			await copyFile(copy, { ...options, signal: stop }).catch((error) => {
				// All files that are in an archive are ordered at once, because each takes hours.
				if (options.restore === true && errnoOf(error) === "ENODATA") archived ??= error;
				else failed.abort(error);
			});
		}
	};
	await Promise.all(Array.from({ length: TOGETHER }, copySome));
	stop.throwIfAborted();
	if (archived !== undefined) throw archived;
}

async function copyFile({ from, to }: Copy, options: CopyOptions): Promise<void> {
	await using file = await openFile(from, options);
	const { timeout = "30s", signal } = options;
	await writeFile(to, file.stream({ once: true }), { timeout, ...(signal && { signal }) });
}

/** Finds the files in a folder, and makes the folders that have none. Links in a circle end when their path is too long. */
async function addFolder({ from, to }: Copy, copies: Copy[], limit: Asking): Promise<void> {
	const entries = await withSource(from, limit, (source) =>
		withinLimit({ ...limit, address: from }, (patience) => source.list("", patience)),
	);
	if (entries.length === 0) await makeFolders(to, { ...limit, options: {} });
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

async function makeFolders(address: string, limit: Asking): Promise<void> {
	if ((await findState(address, limit, ["ENOENT"]))?.kind === "folder") return;
	const around = address.replace(/\/[^/]*$/, "");
	if (around !== address && pathOf(address).includes("/")) await makeFolders(around, limit);
	await withSource(address, limit, (source) =>
		withinLimit(limit, (patience) => writingOf(source, address).makeFolder("", patience)),
	);
}

/** @param absent the errors that say that nothing is there */
function findState(address: string, limit: Asking, absent: readonly string[] = []): Promise<FileState | undefined> {
	return withSource(address, limit, async (source) => {
		try {
			if (absent.length > 0) writingOf(source, source.nameOf(""));
			return await withinLimit({ ...limit, address }, (patience) => source.stat("", patience));
		} catch (error) {
			if (absent.includes(errnoOf(error) ?? "")) return undefined;
			throw error;
		}
	});
}

async function withSource<T>(
	address: string,
	{ options = {} }: Asking,
	work: (source: FileSource) => Promise<T>,
): Promise<T> {
	const source = openSource(address, sourceOptions(options));
	try {
		return await work(source);
	} finally {
		await source.close();
	}
}
