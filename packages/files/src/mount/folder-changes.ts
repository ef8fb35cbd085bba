/** Answers the kernel's requests that change a mounted folder. */
import { statfsSync } from "node:fs";
import { tmpdir } from "node:os";
import { posix } from "node:path";
import type { FileState, FolderEntry } from "@skein/kernel";
import { errnoOf, fileError } from "../file-error.js";
import { ChangedFile } from "./changed-file.js";
import {
	entryAnswer,
	modeOf,
	NOTHING,
	nameIn,
	numberAt,
	Op,
	type Owner,
	openedAnswer,
	type Request,
	spaceAnswer,
	writtenAnswer,
} from "./fuse-protocol.js";
import { below, type Inode, isWithin } from "./inodes.js";
import type { TreeWriting } from "./mounted-tree.js";
import { isForWriting, WrittenFiles, type WrittenFilesOptions } from "./written-files.js";

export interface FolderChangesOptions extends WrittenFilesOptions {
	readonly writing: TreeWriting;
	readonly owner: Owner;
	/** Answers with the state that a file has now. */
	readonly attributes: (inode: Inode) => Promise<Uint8Array>;
	readonly warn: (message: string) => void;
}

/** The bits of a request to set attributes which say what it has. */
const HAS = { mode: 0x1, user: 0x2, group: 0x4, size: 0x8, modified: 0x20, handle: 0x40, modifiedNow: 0x100 } as const;

const CHANGING: readonly number[] = [Op.create, Op.setattr, Op.mkdir, Op.unlink, Op.rmdir, Op.rename];

export class FolderChanges {
	readonly files: WrittenFiles;
	/** The number of the last question before a name was removed or changed. Earlier lists may have that name. */
	changedAt = 0;
	/** Resolves when no renaming is under way. */
	renamed: Promise<unknown> = Promise.resolve();
	readonly #options: FolderChangesOptions;
	readonly #warned = new Set<string>();

	constructor(options: FolderChangesOptions) {
		this.#options = options;
		this.files = new WrittenFiles(options);
	}

	/** Undefined for other requests. */
	answer({ op, inode, thread, user, body }: Request): Promise<Uint8Array> | undefined {
		const { inodes, owner, writing } = this.#options;
		// The rights of a file may let everybody write it. That means the users of its own machine.
		const isOwner = user === owner.user || user === 0;
		if (!isOwner && (CHANGING.includes(op) || (op === Op.open && isForWriting(body.readUInt32LE(0)))))
			throw fileError("EACCES", "other users have read-only access");
		const modeAt = (at: number): number | undefined => writing.setMode && body.readUInt32LE(at) & 0o777;
		const pathAt = (at: number, folder = inode): string => below(inodes.get(folder).path, newName(body, at));
		const done = (work: Promise<void>): Promise<Uint8Array> => work.then(() => NOTHING);
		switch (op) {
			case Op.write: {
				const bytes = body.subarray(40, 40 + body.readUInt32LE(16));
				const written = this.files.change(numberAt(body, 0), (copy) => copy.write(numberAt(body, 8), bytes));
				return written.then(() => writtenAnswer(bytes.length));
			}
			case Op.flush:
				return done(this.files.flush(numberAt(body, 0), thread));
			case Op.fsync:
				return done(this.files.sync(numberAt(body, 0)));
			case Op.create:
				return this.#create(pathAt(16), thread, modeAt(4));
			case Op.setattr:
				return this.#setAttributes(inodes.get(inode), thread, body);
			case Op.mkdir:
				return this.#makeFolder(pathAt(8), modeAt(0));
			case Op.unlink:
			case Op.rmdir:
				return done(this.#remove(below(inodes.get(inode).path, nameIn(body)), op === Op.rmdir ? "folder" : "file"));
			case Op.rename: {
				const path = below(inodes.get(inode).path, nameIn(body, 8));
				const renaming = this.#rename(path, pathAt(body.indexOf(0, 8) + 1, numberAt(body, 0)));
				this.renamed = Promise.allSettled([this.renamed, renaming]).then(() => undefined);
				return done(renaming);
			}
			case Op.statfs: {
				// No file can be larger than the room for its copy.
				const { bavail, bsize } = statfsSync(tmpdir());
				return Promise.resolve(spaceAnswer(bavail * bsize));
			}
			case Op.link:
			case Op.symlink:
			case Op.mknod:
				throw fileError("EPERM", "only files and directories can be created in a mount");
			default:
				return undefined;
		}
	}

	/** Adds the files that the source does not have yet. */
	withUnstored(folder: string, entries: readonly FolderEntry[]): FolderEntry[] {
		const here = this.#copiesWithin(folder).filter(
			([{ path }, copy]) => copy.isUnstored && path === below(folder, posix.basename(path)),
		);
		const added = new Map(here.map(([{ path }, { state }]) => [posix.basename(path), state]));
		return [
			...entries.filter(({ name }) => !added.has(name)),
			...[...added].map(([name, state]) => ({ name, ...state })),
		];
	}

	async #create(path: string, thread: number, mode: number | undefined): Promise<Uint8Array> {
		const { inodes, owner } = this.#options;
		inodes.remove(path);
		const inode = inodes.tell(path);
		const handle = await this.files.create(inode, thread, mode);
		return Buffer.concat([entryAnswer(inode.number, inode.seen!, owner), openedAnswer(handle, { writes: true })]);
	}

	/** What the source does not keep is no error, because programs such as `cp -p` and `tar` must still work. */
	async #setAttributes(inode: Inode, thread: number, body: Buffer): Promise<Uint8Array> {
		const has = body.readUInt32LE(0);
		if ((has & HAS.size) !== 0) {
			const size = numberAt(body, 16);
			if ((has & HAS.handle) === 0) await this.files.truncate(inode, thread, size);
			else await this.files.change(numberAt(body, 8), (copy) => copy.truncate(size));
		}
		if ((has & HAS.mode) !== 0) await this.#setMode(inode, body.readUInt32LE(68) & 0o777);
		const { user, group } = this.#options.owner;
		const differs = (bit: number, at: number, own: number) => (has & bit) !== 0 && body.readUInt32LE(at) !== own;
		if (differs(HAS.user, 76, user) || differs(HAS.group, 80, group)) this.#warnOnce("owners", inode);
		if ((has & (HAS.modified | HAS.modifiedNow | HAS.size)) === HAS.modified) this.#warnOnce("times", inode);
		return this.#options.attributes(inode);
	}

	async #setMode(inode: Inode, mode: number): Promise<void> {
		const { writing, owner } = this.#options;
		const { setMode } = writing;
		if (setMode === undefined) {
			if (inode.seen !== undefined && modeOf(inode.seen, owner) !== mode) this.#warnOnce("rights", inode);
			return;
		}
		await this.#inTurn([inode.path], async () => {
			const copy = this.files.copies.get(inode);
			if (copy?.isUnstored !== true && !inode.isRemoved) {
				await setMode(inode.path, mode);
				await this.#follow(inode.path, inode);
			}
			if (copy !== undefined) copy.mode = mode;
		});
	}

	#warnOnce(what: string, { path }: Inode): void {
		if (!this.#warned.has(what))
			this.#options.warn(`changes to ${what} are not persisted in this mount; the first was for ${path || "."}`);
		this.#warned.add(what);
	}

	async #makeFolder(path: string, mode: number | undefined): Promise<Uint8Array> {
		const { writing, inodes, owner } = this.#options;
		await writing.makeFolder(path, mode);
		inodes.remove(path);
		const inode = inodes.tell(path);
		const rights = mode === undefined ? {} : { mode };
		const state = { kind: "folder", size: 0, modified: 0, version: "", isUnstored: true, ...rights } as const;
		inodes.see(inode, state);
		return entryAnswer(inode.number, state, owner);
	}

	#remove(path: string, kind: "file" | "folder"): Promise<void> {
		const { writing, inodes } = this.#options;
		return this.#inTurn([path], async () => {
			const copy = await this.#makeFree(path);
			if (copy === undefined || copy.base !== undefined) await writing.remove(path, kind);
			inodes.remove(path);
		});
	}

	#rename(path: string, to: string): Promise<void> {
		const { writing, inodes } = this.#options;
		return this.#inTurn([path, to], async () => {
			await this.#makeFree(to);
			const inode = inodes.findAt(path);
			const copy = this.#copyAt(path);
			if (copy !== undefined && copy.base === undefined) {
				if (!(await writing.hasLink(to))) {
					copy.base = await this.#findState(to);
					return inodes.move(path, to);
				}
				// If it were stored under its new name, it would replace the file behind the link.
				await copy.store();
				inodes.see(inode!, copy.base);
			}
			await writing.rename(path, to);
			inodes.move(path, to);
			await this.#follow(to, inode);
		});
	}

	/** Files that are open are read on under their new path, or with their new rights. The source may call their version differently now. */
	async #follow(to: string, renamed: Inode | undefined): Promise<void> {
		const { tree, inodes } = this.#options;
		const now = renamed?.seen?.kind === "file" ? await this.#findState(to) : undefined;
		const next = (inode: Inode, state: FileState): FileState =>
			inode === renamed &&
			now?.size === state.size &&
			(now.modified === state.modified || now.version === state.version)
				? now
				: state;
		for (const open of inodes.files.values()) {
			const { inode, content } = open;
			if (inode.isRemoved || !isWithin(inode.path, to)) continue;
			if (content instanceof ChangedFile) content.base &&= next(inode, content.base);
			else
				open.content = { state: next(inode, content.state), file: tree.open(inode.path, next(inode, content.state)) };
		}
		if (renamed !== undefined && now !== undefined) inodes.see(renamed, this.files.stateOf(renamed) ?? now);
	}

	/** Prepares that what is at the path goes. Whoever has it open for writing keeps its bytes. @throws ENOTEMPTY */
	async #makeFree(path: string): Promise<ChangedFile | undefined> {
		if (this.#copiesWithin(path).some(([inode, { isUnstored }]) => isUnstored && inode.path !== path))
			throw fileError("ENOTEMPTY", `${path}: the directory is not empty`);
		const copy = this.#copyAt(path);
		// If that fails, the program gets the error when it reads.
		await copy?.fetch().catch(() => undefined);
		return copy;
	}

	#copyAt(path: string): ChangedFile | undefined {
		return this.#copiesWithin(path).find(([inode]) => inode.path === path)?.[1];
	}

	#copiesWithin(top: string): [Inode, ChangedFile][] {
		const isWanted = ({ path, isRemoved }: Inode): boolean => !isRemoved && (top === "" || isWithin(path, top));
		return [...this.files.copies].filter(([inode, { isDropped }]) => !isDropped && isWanted(inode));
	}

	/** No file there is stored meanwhile, because it would get its earlier name. */
	async #inTurn(paths: readonly string[], work: () => Promise<void>): Promise<void> {
		const found = new Map(paths.flatMap((path) => this.#copiesWithin(path)));
		// All take their turns in the same order, so none waits for one that waits for it.
		const copies = [...found].sort(([a], [b]) => a.number - b.number);
		try {
			await copies.reduce(
				(inner, [, copy]) =>
					() =>
						copy.inTurn(inner),
				work,
			)();
		} finally {
			this.changedAt = this.#options.inodes.ask();
		}
	}

	#findState(path: string): Promise<FileState | undefined> {
		return this.#options.tree.stat(path).catch((error) => {
			if (errnoOf(error) !== "ENOENT") throw error;
			return undefined;
		});
	}
}

/** A file is stored later, so a name that no source takes must be refused now. */
function newName(body: Buffer, at: number): string {
	const name = nameIn(body, at);
	const length = body.indexOf(0, at) - at;
	if (length > 255) throw fileError("ENAMETOOLONG", "a name can have at most 255 bytes");
	if (!Buffer.from(name).equals(body.subarray(at, at + length))) throw fileError("EINVAL", "names must be UTF-8");
	return name;
}
