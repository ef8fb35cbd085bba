/** Handles the FUSE requests that change a mounted directory. */
import { isUtf8 } from "node:buffer";
import { posix } from "node:path";
import type { FileState, FolderEntry } from "@skein/kernel";
import { fileError } from "../file-error.js";
import { staysInMount } from "../links.js";
import { isReplaced } from "../source/local-paths.js";
import { absentOn } from "../with-source.js";
import { AttributeChanges, type AttributeChangesOptions } from "./attribute-changes.js";
import {
	EMPTY_REPLY,
	entryReply,
	nameIn,
	numberAt,
	Op,
	openReply,
	type Request,
	statfsReply,
	writeReply,
} from "./fuse-protocol.js";
import { below, type Inode, isWithin, withLock } from "./inodes.js";
import { findState, keepHandles, reopenReaders } from "./keep-handles.js";
import { Renames } from "./renames.js";
import type { WorkingCopy } from "./working-copy.js";
import { isForWriting, WrittenFiles } from "./written-files.js";

export interface DirectoryChangesOptions extends AttributeChangesOptions {
	readonly isOwn: (thread: number) => boolean;
	/** Replies with a file's current attributes. */
	readonly attributes: (inode: Inode) => Promise<Uint8Array>;
}

const MUTATING_OPS: readonly number[] = [Op.create, Op.setattr, Op.mkdir, Op.symlink, Op.unlink, Op.rmdir, Op.rename];

export class DirectoryChanges {
	readonly files: WrittenFiles;
	/** The sequence number of the last removal or rename. Earlier listings may have stale names. */
	changedAt = 0;
	readonly renames: Renames;
	readonly #options: DirectoryChangesOptions;
	readonly #attributes: AttributeChanges;

	constructor(options: DirectoryChangesOptions) {
		this.#options = options;
		this.renames = new Renames(options);
		this.files = new WrittenFiles(options, (inode, copy) => this.#attributes.afterStore(inode, copy));
		this.#attributes = new AttributeChanges(options, this.files);
	}

	/** Undefined for other requests. */
	handle({ op, inode, thread, user, body }: Request): Promise<Uint8Array> | undefined {
		const { inodes, owner, writing } = this.#options;
		// A file may be world-writable, but that refers to the users of its own machine.
		const isOwner = user === owner.user || user === 0;
		if (!isOwner && (MUTATING_OPS.includes(op) || (op === Op.open && isForWriting(body.readUInt32LE(0)))))
			throw fileError("EACCES", "other users have read-only access");
		// The kernel may still have the attributes of a stale directory, and so not notice.
		if ((op === Op.lookup || MUTATING_OPS.includes(op)) && inodes.get(inode).isStale)
			throw fileError("ESTALE", `${inodes.get(inode).path} changed at its source`);
		const modeAt = (at: number): number | undefined => writing.setMode && body.readUInt32LE(at) & 0o777;
		const pathAt = (at: number, directory = inode): string => below(inodes.get(directory).path, newName(body, at));
		const done = (work: Promise<void>): Promise<Uint8Array> => work.then(() => EMPTY_REPLY);
		// A rename waits for the locks below its path. On S3, a late key would create the old directory again.
		const inParent = (create: () => Promise<Uint8Array>) => withLock(inodes.get(inode), create);
		switch (op) {
			case Op.write: {
				const bytes = body.subarray(40, 40 + body.readUInt32LE(16));
				const written = this.files.change(numberAt(body, 0), (copy) => copy.write(numberAt(body, 8), bytes));
				return written.then(writeReply);
			}
			case Op.flush:
				return done(this.files.flush(numberAt(body, 0)));
			case Op.fsync:
				return done(this.files.sync(numberAt(body, 0)));
			case Op.create:
				return this.#create(pathAt(16), thread, modeAt(4));
			case Op.setattr:
				return this.#setAttributes(inodes.get(inode), body);
			case Op.mkdir:
				return inParent(() => this.#makeFolder(pathAt(8), modeAt(0)));
			case Op.unlink:
			case Op.rmdir:
				return done(this.#remove(below(inodes.get(inode).path, nameIn(body)), op === Op.rmdir ? "folder" : "file"));
			case Op.rename: {
				const path = below(inodes.get(inode).path, nameIn(body, 8));
				const to = pathAt(body.indexOf(0, 8) + 1, numberAt(body, 0));
				return done(this.renames.run({ path, to, thread }, () => this.#rename(path, to)));
			}
			case Op.statfs:
				return Promise.resolve(statfsReply(this.#options.recovery.freeBytes()));
			case Op.symlink:
				return inParent(() => this.#makeLink(pathAt(0), textIn(body, body.indexOf(0) + 1)));
			case Op.link:
			case Op.mknod:
				throw fileError("EPERM", "hard links, pipes and devices cannot be created in a mount");
			default:
				return undefined;
		}
	}

	/** Marks a directory stale if another has taken its name at the source. Programs in it would change the wrong files. */
	checkIdentity(path: string, { version }: FileState, sequence: number): void {
		const inode = this.#options.inodes.findAt(path);
		if (path === "" || inode?.seen?.kind !== "folder" || sequence < Math.max(inode.sequence, this.changedAt)) return;
		if (isReplaced(inode.seen.version, version)) this.#options.inodes.markStale(path);
	}

	/** The files that the source does not have yet, or has in an earlier state. */
	dirtyFilesIn(directory: string): FolderEntry[] {
		return this.#copiesWithin(directory)
			.filter(([{ path }, copy]) => copy.isDirty && path === below(directory, posix.basename(path)))
			.map(([{ path }, { state }]) => ({ ...state, name: posix.basename(path) }));
	}

	async #create(path: string, thread: number, mode: number | undefined): Promise<Uint8Array> {
		const { inodes, owner } = this.#options;
		inodes.markStale(path);
		const inode = inodes.lookup(path);
		const handle = await this.files.create(inode, mode, this.#options.isOwn(thread));
		return Buffer.concat([entryReply(inode.number, inode.seen!, owner), openReply(handle, { writes: true })]);
	}

	async #setAttributes(inode: Inode, body: Buffer): Promise<Uint8Array> {
		await this.#attributes.set(inode, body);
		return this.#options.attributes(inode);
	}

	async #makeLink(path: string, target: string): Promise<Uint8Array> {
		const { writing, inodes, owner } = this.#options;
		const refuse = (reason: string) => fileError("EPERM", `the link ${path} was not created, because ${reason}`);
		if (writing.makeLink === undefined) throw refuse("the source has no symbolic links");
		if (!staysInMount(target, path.split("/").length - 1))
			throw refuse(`${target} may lead out of the mount; use a relative path inside it, with ".." only at its start`);
		await writing.makeLink(path, target);
		inodes.markStale(path);
		const inode = inodes.lookup(path);
		const state = { kind: "other", link: target, size: 0, modified: 0, version: "", isDirty: true } as const;
		inodes.observe(inode, state);
		return entryReply(inode.number, state, owner);
	}

	async #makeFolder(path: string, mode: number | undefined): Promise<Uint8Array> {
		const { writing, inodes, owner } = this.#options;
		await writing.makeFolder(path, mode);
		inodes.markStale(path);
		const inode = inodes.lookup(path);
		const rights = mode === undefined ? {} : { mode };
		const state = { kind: "folder", size: 0, modified: 0, version: "", isDirty: true, ...rights } as const;
		inodes.observe(inode, state);
		return entryReply(inode.number, state, owner);
	}

	#remove(path: string, kind: "file" | "folder"): Promise<void> {
		const { writing, inodes } = this.#options;
		return this.#withLocks([path], async () => {
			const copy = await this.#prepareRemoval(path);
			if (copy === undefined || copy.base !== undefined) await writing.remove(path, kind);
			else if (copy.mayBeStored) await writing.remove(path, kind).catch(absentOn("ENOENT"));
			inodes.remove(path);
			this.files.incomplete.delete(path);
		});
	}

	#rename(path: string, to: string): Promise<void> {
		const { writing, inodes } = this.#options;
		return this.#withLocks([path, to], async (locked) => {
			await this.#checkComplete(path, to);
			await this.#prepareRemoval(to);
			const inode = inodes.findAt(path);
			const copy = this.#copyAt(path);
			// If a new file were stored under the name of a link, it would replace the file behind the link.
			if (copy !== undefined && copy.base === undefined && !(await writing.hasLink(to))) {
				copy.base = await findState(this.#options.tree, to);
				return this.#move(path, to);
			}
			// Otherwise the new name would show an earlier state of the file.
			if (copy !== undefined) await this.files.store(inode!, copy);
			const moved = locked.filter((one) => inodes.isAtPath(one) && isWithin(one.path, path));
			await keepHandles(this.#options, moved, async () => {
				await writing.rename(path, to);
				this.#move(path, to);
				reopenReaders(this.#options, to);
			});
		});
	}

	/** S4. An empty remainder is not published either, but a log that has lost a line can still be rotated. @throws EIO */
	async #checkComplete(path: string, to: string): Promise<void> {
		const { tree } = this.#options;
		for (const file of [...this.files.incomplete].filter((one) => isWithin(one, path))) {
			const replaces = file === path && (this.#copyAt(to) ?? (await findState(tree, to))) !== undefined;
			if (replaces || (await findState(tree, file))?.size === 0)
				throw fileError(
					"EIO",
					`${path} was not renamed, because changes to ${file} were not stored; write it again first`,
				);
		}
	}

	#move(path: string, to: string): void {
		const { incomplete } = this.files;
		this.#options.inodes.move(path, to);
		incomplete.delete(to);
		for (const moved of [...incomplete].filter((one) => isWithin(one, path))) {
			incomplete.delete(moved);
			incomplete.add(to + moved.slice(path.length));
		}
	}

	/** Prepares to remove or replace a path. A program that has it open keeps its bytes. @throws ENOTEMPTY */
	async #prepareRemoval(path: string): Promise<WorkingCopy | undefined> {
		if (this.#copiesWithin(path).some(([inode, { isDirty }]) => isDirty && inode.path !== path))
			throw fileError("ENOTEMPTY", `${path}: the directory is not empty`);
		const inode = this.#options.inodes.findAt(path);
		if (inode !== undefined) await this.files.retain(inode);
		return this.#copyAt(path);
	}

	#copyAt(path: string): WorkingCopy | undefined {
		return this.#copiesWithin(path).find(([inode]) => inode.path === path)?.[1];
	}

	#copiesWithin(top: string): [Inode, WorkingCopy][] {
		const isWanted = (inode: Inode): boolean =>
			this.#options.inodes.isAtPath(inode) && (top === "" || isWithin(inode.path, top));
		return [...this.files.copies].filter(([inode]) => isWanted(inode));
	}

	/** Locks these paths and the open files under them, so that none is stored under its old name. */
	async #withLocks(paths: readonly string[], work: (locked: readonly Inode[]) => Promise<void>): Promise<void> {
		const named = paths.flatMap((path) => this.#options.inodes.findAt(path) ?? []);
		const busy = paths.flatMap((path) => this.#options.inodes.lockedWithin(path));
		const written = paths.flatMap((path) => this.#copiesWithin(path)).map(([inode]) => inode);
		const open = [...this.#options.inodes.files.values()]
			.map(({ inode }) => inode)
			.filter((inode) => paths.some((path) => isWithin(inode.path, path)));
		// Locks are always taken in inode order, which prevents deadlocks.
		const locked = [...new Set([...named, ...busy, ...written, ...open])].sort((a, b) => a.number - b.number);
		try {
			await locked.reduce(
				(inner, inode) => () => withLock(inode, inner),
				() => work(locked),
			)();
		} finally {
			for (const inode of locked) this.files.copies.get(inode)?.recordOrigin();
			this.changedAt = this.#options.inodes.nextSequence();
		}
	}
}

/** A file is stored only later, so a name that no source accepts must be rejected now. */
function newName(body: Buffer, at: number): string {
	if (body.indexOf(0, at) - at > 255) throw fileError("ENAMETOOLONG", "a name can have at most 255 bytes");
	return textIn(body, at);
}

function textIn(body: Buffer, at: number): string {
	if (isUtf8(body.subarray(at, body.indexOf(0, at)))) return nameIn(body, at);
	throw fileError("EINVAL", "names must be UTF-8");
}
