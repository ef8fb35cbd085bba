/**
 * Changes a bucket as if it were a directory. An edited object keeps its headers, however the editor saves it: in
 * place, by renaming a temporary file over it, or by renaming it to a backup first.
 */
import {
	errorMessage,
	type FileDraft,
	type FileSource,
	type FileWriting,
	type IdleTimer,
	realClock,
} from "@skein/kernel";
import { fileError, writeConflict } from "../file-error.js";
import type { StoreAddress } from "./file-in-store.js";
import { listBucket } from "./list-bucket.js";
import {
	areDefaults,
	headersForName,
	inheritedBy,
	type ObjectHeaders,
	START_BYTES,
	WRITE_ID_HEADER,
} from "./object-headers.js";
import { EMPTY_FILE, findObject, headObject, nameOf, retryStep, type StoredObject, send } from "./object-requests.js";
import {
	copyAbortably,
	copyObject,
	type DirectoryRename,
	planRename,
	recover,
	removeUnchanged,
	renameDirectory,
} from "./rename-objects.js";
import { StoreDraft } from "./store-draft.js";
import { falseIfDenied } from "./store-errors.js";
import type { UploadAborter } from "./upload-aborter.js";

/** A program that keeps a backup renames the file first, and creates the new one within this time. */
const RENAME_MEMORY_MS = 60_000;

export class StoreWriting implements FileWriting {
	readonly #source: FileSource;
	readonly #at: (path: string) => StoreAddress;
	/** The headers of recently renamed objects, by their previous paths, oldest first. */
	readonly #renamed = new Map<string, { readonly headers: ObjectHeaders; readonly until: number }>();
	/** The renames of directories that have not succeeded, by their old paths. */
	readonly #unfinished = new Map<string, DirectoryRename & { readonly replacesDirectory: boolean }>();

	constructor(source: FileSource, at: (path: string) => StoreAddress) {
		this.#source = source;
		this.#at = at;
	}

	/** Write permission can be checked only by writing. */
	async check(): Promise<void> {}

	async begin(
		path: string,
		replaces: string | null | undefined,
		idleTimer: IdleTimer,
		_mode?: number,
		content: Parameters<FileWriting["begin"]>[4] = {},
	): Promise<FileDraft> {
		const address = this.#at(path);
		if (/(?:^|\/)$/.test(address.key))
			throw fileError("EISDIR", `${nameOf(address)} is a directory; name a file in it`);
		const current = await findObject(address, idleTimer);
		if (replaces !== undefined && replaces !== (current?.state.version ?? null)) throw writeConflict(nameOf(address));
		if (current === undefined && (await hasKeysBelow(address, idleTimer)))
			throw fileError("EISDIR", `${nameOf(address)} is a directory; name a file in it`);
		// Only a writer that names the version it replaces is editing. Others write a new object.
		const inherited = replaces === undefined ? undefined : (current?.headers ?? this.#previousHeaders(path));
		return new StoreDraft(address, { ...content, inherited, replaces: current?.tag });
	}

	async makeFolder(path: string, idleTimer: IdleTimer): Promise<void> {
		const address = this.#at(path);
		if ((await findObject(address, idleTimer)) !== undefined || (await hasKeysBelow(address, idleTimer)))
			throw fileError("EEXIST", `${nameOf(address)}: it already exists`);
		await retryStep(address, idleTimer, () => send(directoryKey(address), EMPTY_FILE, idleTimer));
	}

	async remove(path: string, kind: "file" | "folder", idleTimer: IdleTimer): Promise<void> {
		const address = this.#at(path);
		if (kind === "folder") {
			if (!(await checkEmpty(address, idleTimer))) throw fileError("ENOENT", `${nameOf(address)}: no such directory`);
			await retryStep(address, idleTimer, async () => {
				// A marker without a slash would remain as an empty file.
				if ((await findObject(address, idleTimer))?.state.size === 0)
					await send(address, { method: "DELETE" }, idleTimer);
				await send(directoryKey(address), { method: "DELETE" }, idleTimer);
			});
		} else await send(address, { method: "DELETE" }, idleTimer);
		if (path !== "") await keepParent(address, idleTimer);
	}

	async abortUploads(path: string, aborter: UploadAborter, idleTimer: IdleTimer): Promise<void> {
		await aborter.abort(this.#at(path), idleTimer);
	}

	/** @param aborter with it, `abortUploads` or a later such rename to the same path stops the rename of a file */
	async rename(path: string, newPath: string, idleTimer: IdleTimer, aborter?: UploadAborter): Promise<void> {
		const [from, to] = [this.#at(path), this.#at(newPath)];
		const { kind } = await this.#source.stat(path, idleTimer);
		if (from.key === to.key) return;
		if (kind === "folder") {
			const replacesDirectory = await checkEmpty(to, idleTimer);
			const plan = await planRename(from, to, idleTimer);
			this.#unfinished.set(path, { ...plan, replacesDirectory });
			await renameDirectory(plan, idleTimer);
			this.#unfinished.delete(path);
			return keepParent(from, idleTimer);
		}
		const object = await headObject(from, idleTimer);
		const headers = await this.#headersAfterRename({ path, newPath, object }, idleTimer);
		const copy = { from, to, size: object.state.size, headers, original: object };
		await (aborter === undefined ? copyObject(copy, idleTimer) : copyAbortably(copy, aborter, idleTimer));
		await retryStep(from, idleTimer, () => removeUnchanged(from, object.tag, idleTimer));
		if (path !== "") await keepParent(from, idleTimer);
		this.#recordRename(path, object.headers);
	}

	async recoverRename(path: string, idleTimer: IdleTimer): Promise<boolean> {
		const plan = this.#unfinished.get(path);
		if (plan === undefined) return false;
		this.#unfinished.delete(path);
		const isFinished = await recover(plan, idleTimer);
		if (isFinished) await keepParent(plan.from, idleTimer);
		else if (plan.replacesDirectory) await keepParent(directoryKey(plan.to), idleTimer);
		return isFinished;
	}

	/**
	 * Undefined if the object keeps its headers. One that has only what Skein derived from its name may be a temporary
	 * file, so it gets those of the object that it replaces, or of its new name.
	 */
	async #headersAfterRename(
		{ path, newPath, object }: { readonly path: string; readonly newPath: string; readonly object: StoredObject },
		idleTimer: IdleTimer,
	): Promise<ObjectHeaders | undefined> {
		const { headers, state, writeId } = object;
		if (writeId === null || !areDefaults(headers, path)) return undefined;
		const replaced = (await findObject(this.#at(newPath), idleTimer))?.headers ?? this.#previousHeaders(newPath) ?? {};
		const length = "content-encoding" in replaced ? Math.min(START_BYTES, state.size) : 0;
		const start = await this.#source.read(path, { version: state.version, offset: 0, length }, idleTimer);
		return { ...headers, ...headersForName(newPath), ...inheritedBy(start, replaced), [WRITE_ID_HEADER]: writeId };
	}

	#recordRename(path: string, headers: ObjectHeaders): void {
		const now = realClock.now();
		this.#renamed.delete(path);
		for (const [earlier, { until }] of this.#renamed) {
			if (until > now) break;
			this.#renamed.delete(earlier);
		}
		this.#renamed.set(path, { headers, until: now + RENAME_MEMORY_MS });
	}

	#previousHeaders(path: string): ObjectHeaders | undefined {
		const found = this.#renamed.get(path);
		return found !== undefined && found.until > realClock.now() ? found.headers : undefined;
	}
}

/** Returns whether the directory exists. @throws ENOTEMPTY */
async function checkEmpty(address: StoreAddress, idleTimer: IdleTimer): Promise<boolean> {
	const { exists, entries } = await listBucket({ ...address, prefix: `${address.key}/` }, idleTimer, 2);
	if (entries.length > 0) throw fileError("ENOTEMPTY", `${nameOf(address)}: the directory is not empty`);
	return exists;
}

/**
 * In a mount, a directory without a marker key would disappear with its last entry. A failure only causes a warning,
 * because the change has already taken effect.
 */
async function keepParent({ bucket, key }: StoreAddress, idleTimer: IdleTimer): Promise<void> {
	const parent = { bucket, key: key.replace(/\/?[^/]*$/, "") };
	if (parent.key === "") return;
	await retryStep(parent, idleTimer, async () => {
		if (!(await hasKeysBelow(parent, idleTimer))) await send(directoryKey(parent), EMPTY_FILE, idleTimer);
	}).catch((error) =>
		process.emitWarning(
			`the directory ${nameOf(parent)} disappears if it is empty, because its marker was not written: ${errorMessage(error)}`,
			"SkeinWarning",
		),
	);
}

const hasKeysBelow = ({ bucket, key }: StoreAddress, idleTimer: IdleTimer): Promise<boolean> =>
	listBucket({ bucket, prefix: `${key}/` }, idleTimer, 1).then(({ exists }) => exists, falseIfDenied);

const directoryKey = ({ bucket, key }: StoreAddress): StoreAddress => ({ bucket, key: `${key}/` });
