/** Copies one file, or creates the copy of one directory, with the attributes that the destination can store. */
import { type FileState, realClock } from "@skein/kernel";
import { parseFileAddress, pathOf } from "../file-address.js";
import { fileError } from "../file-error.js";
import { openSource, sourceOptions, stateOfFile } from "../open-source.js";
import { decompress } from "../read/decompress.js";
import { OpenedFile } from "../read/opened-file.js";
import { readSettings } from "../read/read-settings.js";
import { headersForMode, modeIn } from "../store/object-headers.js";
import type { StoredObject } from "../store/object-requests.js";
import { StoreSource } from "../store/store-source.js";
import { type Access, absentOn, type RequestOptions, request, statAt, withSource } from "../with-source.js";
import { type Copy, type CopySettings, isInStore } from "./plan-copy.js";
import { openForWriting, writeAll } from "./write-file.js";
import { writingOf } from "./written-file.js";

/** @param onBytes receives the length of each chunk that is written, and the size of the file */
export async function copyFile(
	{ from, to }: Copy,
	{ reading: access, writing }: CopySettings,
	onBytes: (length: number, size: number) => void,
): Promise<void> {
	// All sources but web servers have responded while the copy was planned.
	const reading = { ...access, isKnown: parseFileAddress(from).scheme !== "web" };
	const object = await withSource(from, reading, async (source, idleTimer) =>
		source instanceof StoreSource ? source.findObject(idleTimer) : undefined,
	);
	const mode = object === undefined ? await findMode(from, reading) : modeIn(object.headers);
	// Otherwise the whole object would have to fit into a temporary file.
	const isEncoded = !isInStore(to) && object?.headers["content-encoding"] === "gzip";
	// A store that decompresses an object automatically sends no ranges of it.
	const stored =
		object && (isInStore(to) || isEncoded) ? await open(from, reading, object).catch(absentOn("EFBIG")) : undefined;
	await using file = stored ?? (await open(from, reading));
	const { "content-encoding": _, ...decodedHeaders } = object?.headers ?? headersForMode(mode);
	const isGzip = stored !== undefined && isEncoded && file.size > 0;
	const attributes = isInStore(to)
		? { headers: stored === undefined ? decodedHeaders : object?.headers }
		: { mode: await modeFor(to, mode, writing) };
	async function* read(offset: number): AsyncGenerator<Uint8Array> {
		yield* file.chunks(offset, file.size, true);
	}
	async function* chunks(): AsyncGenerator<Uint8Array> {
		let written = 0;
		for await (const chunk of isGzip ? decompress(read, "gzip", from) : read(0)) {
			const { length } = chunk;
			yield chunk;
			written += length;
			onBytes(length, Math.max(written, file.size));
		}
		if (isGzip) onBytes(0, written);
	}
	const { signal, isKnown, ...options } = writing;
	const size = isGzip ? undefined : file.size;
	await writeAll(await openForWriting(to, "w", options, { ...attributes, isKnown, size, signal }), chunks(), writing);
	if (object === undefined && isInStore(from) && isInStore(to))
		throw fileError(
			"EACCES",
			`${from} was copied without its content type and metadata, because the store refuses HEAD`,
		);
}

/** @param object if given, exactly that version is read, as it is stored, so that its headers fit the bytes */
async function open(address: string, access: Access, object?: StoredObject): Promise<OpenedFile> {
	const { signal } = access;
	const settings = await readSettings(access);
	const source = openSource(address, sourceOptions(access, object === undefined ? settings.maxDownload : 0));
	try {
		// A response to HEAD may lack the size, and does not show whether an encoded object has ranges.
		const known = object?.state.size ? object.state : undefined;
		const stat = () => request(address, access, (timer) => stateOfFile({ source, address }, timer));
		if (known !== undefined && object?.headers["content-encoding"] !== undefined) await stat();
		const state = known ?? (await stat());
		return new OpenedFile({
			...settings,
			source,
			address,
			path: "",
			state,
			clock: realClock,
			...(signal && { signal }),
		});
	} catch (error) {
		await source.close();
		throw error;
	}
}

const isOnDisk = (address: string): boolean => /^(?:file|skein)$/.test(parseFileAddress(address).scheme);

const findMode = async (address: string, access: Access): Promise<number | undefined> =>
	isOnDisk(address) ? (await statAt(address, access)).mode : undefined;

/** As with `cp`, an existing file keeps its mode. Naming that mode lets a copy replace its earlier, read-only result. */
async function modeFor(to: string, mode: number | undefined, writing: RequestOptions): Promise<number | undefined> {
	if (mode === undefined) return undefined;
	const current = await findMode(to, writing).catch(absentOn("ENOENT"));
	return (current ?? mode) === mode ? mode : undefined;
}

/** What the owner of a directory needs to fill it. */
const OWNER_BITS = 0o700;

/** Returns the mode that the directory must get once it is filled, if that mode would prevent filling it. */
export async function copyDirectory(
	{ from, to, isEmpty }: Copy & { readonly isEmpty: boolean },
	{ reading, writing }: CopySettings,
): Promise<number | undefined> {
	const mode = isOnDisk(to) ? await findMode(from, reading) : undefined;
	// Writing a file creates its directories.
	if (mode === undefined && !isEmpty) return undefined;
	const current = await ensureDirectory(to, writing, mode === undefined ? undefined : mode | OWNER_BITS);
	if (mode === undefined || (mode & OWNER_BITS) === OWNER_BITS) return undefined;
	if (current === undefined) return mode;
	if (current.mode !== mode) return undefined;
	await setMode(to, mode | OWNER_BITS, writing);
	return mode;
}

export const setMode = (address: string, mode: number, writing: RequestOptions): Promise<void> =>
	withSource(address, writing, async (source, idleTimer) => writingOf(source, address).setMode?.("", mode, idleTimer));

/** Returns the state of the directory if it already exists. */
async function ensureDirectory(
	directory: string,
	writing: RequestOptions,
	mode?: number,
): Promise<FileState | undefined> {
	const current = await statAt(directory, writing).catch(absentOn("ENOENT"));
	if (current?.kind === "folder") return current;
	if (current !== undefined) throw fileError("ENOTDIR", `${directory} exists and is not a directory`);
	const address = directory.replace(/(?:\/\.?)+$/, "");
	const parent = address.replace(/[^/]*$/, "");
	if (parent !== "" && !isInStore(address) && pathOf(address).includes("/")) await ensureDirectory(parent, writing);
	// Another copy may be creating the same directory.
	await withSource(address, writing, (source, idleTimer) =>
		writingOf(source, address).makeFolder("", idleTimer, mode),
	).catch(absentOn("EEXIST"));
	return undefined;
}
