/**
 * Changes a folder of this machine. A file is written under a hidden name beside its place, and then renamed.
 *
 * W1  everything that is changed is inside the folder, wherever links lead, and is not the folder itself.
 * W2  all that is known of a draft is in its ticket and on the disk. So a node that was started again goes on with it,
 *     and can tell whether it has stored it.
 * W3  nothing is removed by a path that leads through a link. Links in the address do not count.
 */
import { constants } from "node:fs";
import * as fs from "node:fs/promises";
import { dirname, join, parse, relative } from "node:path";
import {
	type DraftPart,
	type FileDraft,
	type FileState,
	type FileWriting,
	type Patience,
	syncDirectory,
} from "@skein/kernel";
import { asWriteError, fileError, nameBelow, writtenMeanwhile } from "../file-error.js";
import {
	createDraft,
	type DraftTicket,
	draftBeside,
	identityOf,
	noteRenamed,
	putInPlace,
	renameWithOwner,
	rightsLeftAt,
	writeInto,
} from "./local-drafts.js";
import {
	checkNames,
	codeOf,
	findState,
	isDraft,
	locate,
	namesOf,
	type Stats,
	stateOf,
	statOf,
	unless,
	versionOf,
} from "./local-paths.js";

/** The bytes of one part. */
export const PART = 2 * 1024 * 1024;

export class LocalWriting implements FileWriting {
	readonly #folder: string;
	readonly #address: string;
	readonly #isOffered: boolean;

	/** @param address the name of the folder in errors */
	constructor(folder: string, address: string, isOffered: boolean) {
		this.#isOffered = isOffered;
		this.#folder = folder;
		this.#address = address;
	}

	check(path: string): Promise<void> {
		return this.#saying(path, async () =>
			fs.access(await locate(this.#folder, path, nameBelow(this.#address, path)), constants.W_OK),
		);
	}

	async begin(path: string, replaces: string | null | undefined, _?: Patience, mode?: number): Promise<FileDraft> {
		const ticket = await this.makeDraft(path, replaces, mode);
		return {
			partLength: () => PART,
			write: (part) => this.writeDraft(path, ticket, part),
			store: (last) => this.storeDraft(path, ticket, last),
			discard: () => this.discardDraft(path, ticket),
		};
	}

	makeDraft(path: string, replaces: string | null | undefined, mode?: number): Promise<DraftTicket> {
		return this.#saying(path, async () => {
			const target = await this.#target(path, { makesFolders: true });
			const now = await findState(target);
			if (now?.isFile() === false)
				throw fileError(
					now.isDirectory() ? "EISDIR" : "EINVAL",
					`${nameBelow(this.#address, path)} exists and is not a regular file`,
				);
			if (replaces !== undefined && replaces !== (now === undefined ? null : versionOf(now)))
				throw writtenMeanwhile(nameBelow(this.#address, path));
			return createDraft(target, now, mode);
		});
	}

	writeDraft(path: string, ticket: DraftTicket, part: DraftPart): Promise<void> {
		return this.#saying(path, async () => {
			const draft = draftBeside(await this.#target(path), ticket);
			if ((await writeInto(draft, part)) === undefined) throw this.#lost(path);
		});
	}

	storeDraft(path: string, ticket: DraftTicket, last: DraftPart): Promise<FileState> {
		return this.#saying(path, async () => {
			const target = await this.#target(path);
			const draft = draftBeside(target, ticket);
			const size = await writeInto(draft, last);
			if (size !== undefined && size !== last.offset + last.bytes.length) throw this.#lost(path);
			const stored = await inTurn(target, async () => {
				const now = await findState(target);
				// If it is in its place, the answer to an earlier call was lost.
				if (now === undefined || identityOf(now) !== ticket.identity) {
					if (size === undefined) throw this.#lost(path);
					const isSame = (now === undefined ? null : versionOf(now)) === ticket.replaces;
					if (!isSame || !(await putInPlace(draft, target, now === undefined)))
						throw writtenMeanwhile(nameBelow(this.#address, path));
				}
				await fs.rm(draft, { force: true });
				if (ticket.mode !== undefined) await fs.chmod(target, ticket.mode & 0o777).catch(unless("EPERM", "ENOTSUP"));
				return statOf(target);
			});
			await syncDirectory(dirname(target));
			return stateOf(stored);
		});
	}

	discardDraft(path: string, ticket: DraftTicket): Promise<void> {
		return this.#saying(path, async () => fs.rm(draftBeside(await this.#target(path), ticket), { force: true }));
	}

	makeFolder(path: string, _?: Patience, mode?: number): Promise<void> {
		return this.#saying(path, async () => {
			const place = await this.#place(path);
			await fs.mkdir(place, (mode ?? 0o777) & 0o777);
			if (mode !== undefined) await changeMode(place, mode).catch(unless("EPERM", "ENOTSUP"));
		});
	}

	setMode(path: string, mode: number): Promise<void> {
		return this.#saying(path, async () => {
			if (namesOf(path).length === 0 && this.#isOffered)
				throw fileError("EPERM", `${this.#address}: only its node can change the permissions of a served directory`);
			const target = await this.#target(path);
			await inTurn(target, () => changeMode(target, mode));
		});
	}

	remove(path: string, kind: "file" | "folder"): Promise<void> {
		return this.removeBelow("", path, kind);
	}

	hasLink(path: string): Promise<boolean> {
		return this.hasLinkBelow("", path);
	}

	/** @param top the beginning of the path, which the caller has named in its address */
	hasLinkBelow(top: string, path: string): Promise<boolean> {
		return this.#saying(path, async () => {
			const names = namesOf(path);
			checkNames(path, nameBelow(this.#address, path));
			for (let count = namesOf(top).length + 1; count <= names.length; count += 1) {
				const found = await findState(await this.#place(names.slice(0, count).join("/")));
				if (found?.isSymbolicLink() === true) return true;
			}
			return false;
		});
	}

	removeBelow(top: string, path: string, kind: "file" | "folder"): Promise<void> {
		return this.#saying(path, async () => {
			const place = await this.#place(path);
			if (await this.hasLinkBelow(top, namesOf(path).slice(0, -1).join("/")))
				throw fileError(
					"EPERM",
					`${nameBelow(this.#address, path)} is reached through a symbolic link; remove it by its real path`,
				);
			if (kind === "file") return inTurn(place, () => fs.unlink(place));
			// Outside of mounts, a link to a folder is shown as a folder.
			const isLink = (await fs.lstat(place)).isSymbolicLink();
			const real = await locate(this.#folder, path, nameBelow(this.#address, path));
			const names = await fs.readdir(real);
			if (!names.every(isDraft))
				throw fileError("ENOTEMPTY", `${nameBelow(this.#address, path)}: the directory is not empty`);
			if (isLink) return fs.unlink(place);
			// Nobody sees the drafts, so nobody else could remove them. Their writers get an error.
			for (const name of names) await fs.rm(join(real, name), { force: true });
			await fs.rmdir(place);
		});
	}

	rename(path: string, to: string): Promise<void> {
		return this.#saying(path, async () => {
			const [from, target] = [await this.#place(path), await this.#place(to)];
			await inTurn(target, async () => {
				const moved = await fs.lstat(from);
				const [own, replaced = rightsLeftAt(target)] = await Promise.all([this.#findFile(path), this.#findFile(to)]);
				const rename = () => fs.rename(from, target);
				await (moved.isFile() && replaced !== undefined ? renameWithOwner(from, replaced, rename) : rename());
				if (own !== undefined) noteRenamed(from, own);
			});
			await syncDirectory(dirname(target));
		});
	}

	/** The file that readers see at the path, also through a link. */
	async #findFile(path: string): Promise<Stats | undefined> {
		const found = await this.#target(path)
			.then(statOf)
			.catch(unless("ENOENT", "ENOTDIR", "ELOOP", "EACCES", "SKEIN_FILES_DENIED"));
		return found?.isFile() === true ? found : undefined;
	}

	/** The real path of a name, which itself may be missing or a link. */
	async #place(path: string, { makesFolders = false } = {}): Promise<string> {
		const where = nameBelow(this.#address, path);
		const [root, inner] = this.#within(path);
		checkNames(inner, where);
		const names = namesOf(inner);
		const last = names.pop();
		if (last === undefined) throw fileError("EISDIR", `${where} is the served directory itself; name an entry in it`);
		const find = async (count: number): Promise<string> => {
			const attempt = () => locate(root, names.slice(0, count).join("/"), where);
			return attempt().catch(async (error) => {
				if (!makesFolders || count === 0 || codeOf(error) !== "ENOENT") throw error;
				await fs.mkdir(join(await find(count - 1), names[count - 1]!)).catch(unless("EEXIST"));
				return attempt();
			});
		};
		return join(await find(names.length), last);
	}

	/** The real path of a file that is written. A link stays, and the file to which it leads is replaced. */
	async #target(path: string, options?: { readonly makesFolders: boolean }): Promise<string> {
		const place = await this.#place(path, options);
		const isLink = (await findState(place))?.isSymbolicLink() === true;
		return isLink ? locate(...this.#within(path), nameBelow(this.#address, path)) : place;
	}

	/** An address `file:…` that names the file itself has no folder that must not be left. */
	#within(path: string): [root: string, path: string] {
		if (path !== "" || this.#isOffered) return [this.#folder, path];
		const { root } = parse(this.#folder);
		return [root, relative(root, this.#folder)];
	}

	#lost(path: string): Error {
		return fileError(
			"ESTALE",
			`${nameBelow(this.#address, path)} was not stored, because its temporary file was removed`,
		);
	}

	async #saying<T>(path: string, work: () => Promise<T>): Promise<T> {
		try {
			return await work();
		} catch (error) {
			throw asWriteError(error, nameBelow(this.#address, path));
		}
	}
}

/** A folder keeps the bits that a mount does not show, such as the one that passes its group on. */
async function changeMode(path: string, mode: number): Promise<void> {
	const found = await fs.stat(path);
	await fs.chmod(path, (mode & 0o777) | (found.isDirectory() ? found.mode & 0o7000 : 0));
}

const turns = new Map<string, Promise<unknown>>();

/** Nothing else of this thread replaces the file between the look at its version and the renaming. */
function inTurn<T>(target: string, work: () => Promise<T>): Promise<T> {
	const turn = (turns.get(target) ?? Promise.resolve()).then(work, work);
	turns.set(target, turn);
	return turn.finally(() => turns.get(target) === turn && turns.delete(target));
}
