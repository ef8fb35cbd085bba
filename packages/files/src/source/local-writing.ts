/**
 * Changes a directory on this machine. A file is written under a hidden name in its directory, and then renamed,
 * unless `edit-in-place.ts` stores it.
 *
 * W1  everything that is changed is inside the directory, wherever links point, and is not the directory itself.
 * W2  a draft's whole state is in its ticket and on disk. So a restarted node can resume it, and can tell whether it
 *     has already stored it.
 * W3  nothing is removed by a path that goes through a link. Links in the address do not count.
 * W4  links are created and entries are renamed one at a time, so that no link moves while `local-links.ts` checks it.
 */
import { constants } from "node:fs";
import * as fs from "node:fs/promises";
import { dirname, join, parse, relative } from "node:path";
import {
	type DraftPart,
	type FileDraft,
	type FileState,
	type FileWriting,
	type IdleTimer,
	retryWhileOpen,
	syncDirectory,
	withSlashes,
} from "@skein/kernel";
import { diskSlots } from "../descriptor-slots.js";
import { asWriteError, fileError, nameBelow, writeConflict } from "../file-error.js";
import { findDescriptorDraft } from "./descriptor-draft.js";
import { draftLost, finishDraft, withLock } from "./finish-draft.js";
import { changeMode, changeModified, type TimeChange } from "./local-attributes.js";
import {
	appliedPath,
	createDraft,
	type DraftTicket,
	draftPath,
	previousOwnership,
	recordRename,
	renameWithOwner,
	writeInto,
} from "./local-drafts.js";
import { type Boundary, checkMovedLinks, createLink } from "./local-links.js";
import {
	checkNames,
	checkWritableNames,
	codeOf,
	findState,
	ignoring,
	isDraft,
	locate,
	namesOf,
	type Stats,
	stateOf,
	statOf,
	versionOf,
} from "./local-paths.js";

export const PART_BYTES = 2 * 1024 * 1024;

export class LocalWriting implements FileWriting {
	readonly #directory: string;
	readonly #address: string;
	readonly #isOffered: boolean;

	/** @param address names the directory in errors */
	constructor(directory: string, address: string, isOffered: boolean) {
		this.#isOffered = isOffered;
		this.#directory = directory;
		this.#address = address;
	}

	check(path: string): Promise<void> {
		return this.#withFileErrors(path, async () =>
			fs.access(await locate(this.#directory, path, nameBelow(this.#address, path)), constants.W_OK),
		);
	}

	async begin(path: string, replaces: string | null | undefined, timer?: IdleTimer, mode?: number): Promise<FileDraft> {
		const direct = path === "" && replaces === undefined && (await findDescriptorDraft(this.#directory, this.#address));
		if (direct) return direct;
		const ticket = await diskSlots.use(() => this.beginDraft(path, replaces, mode), timer);
		return {
			partLength: () => PART_BYTES,
			write: (part, timer) => diskSlots.use(() => this.writeDraft(path, ticket, part), timer),
			store: (last, timer) => diskSlots.use(() => this.storeDraft(path, ticket, last), timer),
			discard: () => this.discardDraft(path, ticket),
		};
	}

	beginDraft(path: string, replaces: string | null | undefined, mode?: number): Promise<DraftTicket> {
		return this.#withFileErrors(path, async () => {
			const target = await this.#target(path, { createsParents: true });
			const current = await findState(target);
			if (current?.isFile() === false)
				throw fileError(
					current.isDirectory() ? "EISDIR" : "EINVAL",
					`${nameBelow(this.#address, path)} exists and is not a regular file`,
				);
			if (replaces !== undefined && replaces !== (current === undefined ? null : versionOf(current)))
				throw writeConflict(nameBelow(this.#address, path));
			return { ...(await createDraft(target, current, mode)), isEdit: typeof replaces === "string" };
		});
	}

	writeDraft(path: string, ticket: DraftTicket, part: DraftPart): Promise<void> {
		return this.#withFileErrors(path, async () => {
			const draft = draftPath(await this.#target(path), ticket);
			if ((await writeInto(draft, part)) === undefined) throw draftLost(nameBelow(this.#address, path));
		});
	}

	storeDraft(path: string, ticket: DraftTicket, last: DraftPart): Promise<FileState> {
		return this.#withFileErrors(path, async () => {
			const target = await this.#target(path);
			const where = nameBelow(this.#address, path);
			return stateOf(await finishDraft({ ...ticket, draft: draftPath(target, ticket), target, last, where }));
		});
	}

	discardDraft(path: string, ticket: DraftTicket): Promise<void> {
		return this.#withFileErrors(path, async () => {
			const draft = draftPath(await this.#target(path), ticket);
			for (const name of [draft, appliedPath(draft)]) await fs.rm(name, { force: true });
		});
	}

	makeFolder(path: string, _?: IdleTimer, mode?: number): Promise<void> {
		return this.#withFileErrors(path, async () => {
			const entry = await this.#entryPath(path);
			await fs.mkdir(entry, (mode ?? 0o777) & 0o777);
			if (mode !== undefined) await changeMode(entry, mode).catch(ignoring("EPERM", "ENOTSUP"));
		});
	}

	setMode(path: string, mode: number): Promise<void> {
		return this.#withFileErrors(path, async () => {
			if (namesOf(path).length === 0 && this.#isOffered)
				throw fileError("EPERM", `${this.#address}: only its node can change the permissions of a served directory`);
			const target = await this.#target(path);
			await withLock(target, () => changeMode(target, mode));
		});
	}

	/** @param isTop whether the caller's address names the path, so that a link there is followed */
	setModified(path: string, modified: number | undefined, _?: IdleTimer, isTop = path === ""): Promise<TimeChange> {
		return this.#withFileErrors(path, async () => {
			const entry = await (isTop
				? locate(this.#directory, path, nameBelow(this.#address, path))
				: this.#entryPath(path));
			return withLock(entry, () => changeModified(entry, modified));
		});
	}

	makeLink(path: string, target: string): Promise<void> {
		return this.#withLinksFixed(path, async (boundary) => createLink(await this.#entryPath(path), target, boundary));
	}

	remove(path: string, kind: "file" | "folder"): Promise<void> {
		return this.removeBelow("", path, kind);
	}

	hasLink(path: string): Promise<boolean> {
		return this.hasLinkBelow("", path);
	}

	/** @param top the prefix of the path that the caller has named in its address */
	hasLinkBelow(top: string, path: string): Promise<boolean> {
		return this.#withFileErrors(path, async () => {
			const names = namesOf(path);
			checkNames(path, nameBelow(this.#address, path));
			for (let count = namesOf(top).length + 1; count <= names.length; count += 1) {
				const found = await findState(await this.#entryPath(names.slice(0, count).join("/")));
				if (found?.isSymbolicLink() === true) return true;
			}
			return false;
		});
	}

	removeBelow(top: string, path: string, kind: "file" | "folder"): Promise<void> {
		return this.#withFileErrors(path, async () => {
			const entry = await this.#entryPath(path);
			if (await this.hasLinkBelow(top, namesOf(path).slice(0, -1).join("/")))
				throw fileError(
					"EPERM",
					`${nameBelow(this.#address, path)} is reached through a symbolic link; remove it by its real path`,
				);
			if (kind === "file") return withLock(entry, () => retryWhileOpen(() => fs.unlink(entry)));
			// Outside mounts, a link to a directory is shown as a directory.
			const isLink = (await fs.lstat(entry)).isSymbolicLink();
			const real = await locate(this.#directory, path, nameBelow(this.#address, path));
			const names = await fs.readdir(real);
			if (!names.every(isDraft))
				throw fileError("ENOTEMPTY", `${nameBelow(this.#address, path)}: the directory is not empty`);
			if (isLink) return fs.unlink(entry);
			// Drafts are hidden, so no client could remove them. Their writers get an error.
			for (const name of names) await fs.rm(join(real, name), { force: true });
			await fs.rmdir(entry);
		});
	}

	async rename(path: string, to: string): Promise<void> {
		const renamed = await this.#withLinksFixed(path, async (boundary) => {
			const [from, target] = [await this.#entryPath(path), await this.#entryPath(to)];
			if (this.#isOffered) await checkMovedLinks(from, target, boundary);
			await withLock(target, async () => {
				const moved = await fs.lstat(from);
				const [own, replaced = previousOwnership(target)] = await Promise.all([
					this.#findFile(path),
					this.#findFile(to),
				]);
				const rename = () => retryWhileOpen(() => fs.rename(from, target));
				await (moved.isFile() && replaced !== undefined ? renameWithOwner(from, replaced, rename) : rename());
				if (own !== undefined) recordRename(from, own);
			});
			return target;
		});
		await this.#withFileErrors(path, () => syncDirectory(dirname(renamed)));
	}

	#withLinksFixed<T>(path: string, work: (boundary: Boundary) => Promise<T>): Promise<T> {
		const boundary = { directory: this.#directory, where: nameBelow(this.#address, path) };
		return this.#withFileErrors(path, () => withLock(`links of ${this.#directory}`, () => work(boundary)));
	}

	/** The file that readers see at the path, also through a link. */
	async #findFile(path: string): Promise<Stats | undefined> {
		const found = await this.#target(path)
			.then(statOf)
			.catch(ignoring("ENOENT", "ENOTDIR", "ELOOP", "EACCES", "SKEIN_FILES_DENIED"));
		return found?.isFile() === true ? found : undefined;
	}

	/** Resolves the parent directories of a path. The last name may be missing, or a link. */
	async #entryPath(path: string, { createsParents = false } = {}): Promise<string> {
		const where = nameBelow(this.#address, path);
		const [root, inner] = this.#within(path);
		checkNames(inner, where);
		checkWritableNames(inner, where);
		const names = namesOf(inner);
		const last = names.pop();
		if (last === undefined) throw fileError("EISDIR", `${where} is the served directory itself; name an entry in it`);
		const find = async (count: number): Promise<string> => {
			const attempt = () => locate(root, names.slice(0, count).join("/"), where);
			return attempt().catch(async (error) => {
				if (!createsParents || count === 0 || codeOf(error) !== "ENOENT") throw error;
				await fs.mkdir(join(await find(count - 1), names[count - 1]!)).catch(ignoring("EEXIST"));
				return attempt();
			});
		};
		return join(await find(names.length), last);
	}

	/** The real path of a file that is written. A link is preserved, and its target is replaced. */
	async #target(path: string, options?: { readonly createsParents: boolean }): Promise<string> {
		const entry = await this.#entryPath(path, options);
		const isLink = (await findState(entry))?.isSymbolicLink() === true;
		return isLink ? locate(...this.#within(path), nameBelow(this.#address, path)) : entry;
	}

	/** A `file:` address that names the file itself is not confined to a directory. */
	#within(path: string): [root: string, path: string] {
		if (path !== "" || this.#isOffered) return [this.#directory, path];
		const { root } = parse(this.#directory);
		return [root, withSlashes(relative(root, this.#directory))];
	}

	async #withFileErrors<T>(path: string, work: () => Promise<T>): Promise<T> {
		try {
			return await work();
		} catch (error) {
			throw asWriteError(error, nameBelow(this.#address, path));
		}
	}
}
