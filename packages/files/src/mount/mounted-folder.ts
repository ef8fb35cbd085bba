/**
 * Handles the FUSE requests for a mounted directory.
 *
 * M1  everything that a process reads from a file, and all pages that the kernel caches of it, belong to one version.
 *     Handles of one inode share its size and pages, so a file that changes elsewhere while it is open gets a new inode.
 * M2  signals do not interrupt a request, because programs do not expect EINTR from files, and the kernel does not say
 *     whether a signal is fatal. The source's timeout ends every wait.
 */
import { constants } from "node:os";
import type { FileState } from "@skein/kernel";
import { errnoOf, fileError } from "../file-error.js";
import { staysInMount } from "../links.js";
import { FolderChanges } from "./folder-changes.js";
import { FolderListings } from "./folder-listings.js";
import {
	attributesReply,
	EMPTY_REPLY,
	entryReply,
	initReply,
	nameIn,
	numberAt,
	Op,
	type Owner,
	openReply,
	type Request,
	readRequest,
	replyHeader,
	statfsReply,
	type VisibleState,
} from "./fuse-protocol.js";
import { below, type Inode, Inodes, withLock } from "./inodes.js";
import type { MountedTree } from "./mounted-tree.js";
import type { RecoveryOptions } from "./recovery.js";
import { WorkingCopy } from "./working-copy.js";
import { isForWriting } from "./written-files.js";

export interface MountedFolderOptions {
	readonly tree: MountedTree;
	readonly owner: Owner;
	readonly recovery: RecoveryOptions;
	/** Whether a thread belongs to this process. */
	readonly isOwn: (thread: number) => boolean;
	/** Sends a reply to the kernel. */
	readonly write: (parts: readonly Uint8Array[]) => void;
	/** Called with errors whose cause the kernel does not pass on. */
	readonly log: (error: Error) => void;
	readonly counts: { errors: number };
}

/** Undefined if the kernel expects no reply. */
type Reply = Uint8Array | undefined | Promise<Uint8Array>;

export class MountedFolder {
	readonly #options: MountedFolderOptions;
	readonly #inodes = new Inodes();
	readonly #changes: FolderChanges | undefined;
	readonly #listings: FolderListings;
	#logged: unknown;

	constructor(options: MountedFolderOptions) {
		this.#options = options;
		const { tree, owner, recovery, isOwn } = options;
		this.#changes =
			tree.writing &&
			new FolderChanges({
				tree,
				owner,
				recovery,
				isOwn,
				writing: tree.writing,
				inodes: this.#inodes,
				current: (inode) => this.#current(inode),
				attributes: (inode) => this.#attributes(inode),
				log: (error) => this.#log(error),
				warn: (message) => options.log(new Error(message)),
			});
		this.#listings = new FolderListings({ tree, owner, inodes: this.#inodes, changes: this.#changes });
	}

	/** Resolves when all files that programs have closed are stored. */
	async close(): Promise<void> {
		await this.#changes?.files.close();
	}

	/** Saves the changes of open files while the process exits. */
	closeSync(): void {
		this.#changes?.files.closeSync();
	}

	async receive(bytes: Uint8Array): Promise<void> {
		const request = readRequest(bytes);
		try {
			const reply = await (this.#changes?.handle(request) ?? this.#handle(request));
			if (reply !== undefined) this.#write(request.id, reply, 0);
		} catch (error) {
			const errno = errnoOf(error) ?? "EIO";
			// A failure to store a file has already been logged.
			if (request.op !== Op.flush && /^(?:EIO|ETIMEDOUT|ENODATA)$/.test(errno)) this.#log(error as Error);
			// The program sees only "Operation not permitted".
			if (errno === "EPERM" && (request.op === Op.symlink || request.op === Op.rename))
				this.#options.log(error as Error);
			this.#write(request.id, EMPTY_REPLY, constants.errno[errno]);
		}
	}

	/** One error often fails many requests, so it is logged only once. */
	#log(error: Error): void {
		this.#options.counts.errors += 1;
		if (error !== this.#logged) this.#options.log(error);
		this.#logged = error;
	}

	#write(id: bigint, reply: Uint8Array, error: number): void {
		this.#options.write([replyHeader(id, reply.length, error), reply]);
	}

	#handle({ op, id, inode, thread, body }: Request): Reply {
		switch (op) {
			case Op.init:
				return initReply(body);
			case Op.lookup:
				return this.#lookup(this.#inodes.get(inode), nameIn(body));
			case Op.getattr:
				return this.#attributes(this.#inodes.get(inode));
			case Op.readlink:
				return this.#readLink(this.#inodes.get(inode));
			case Op.open:
				return this.#open(this.#inodes.get(inode), thread, body.readUInt32LE(0));
			case Op.read:
				return this.#read(body);
			case Op.opendir:
				return this.#listings.open(this.#inodes.get(inode));
			case Op.readdirplus:
				return this.#listings.read(this.#inodes.get(inode), body);
			case Op.release:
			case Op.releasedir:
				return this.#release(numberAt(body, 0));
			case Op.statfs:
				return statfsReply(0);
			case Op.flush:
			case Op.destroy:
				return EMPTY_REPLY;
			case Op.interrupt:
				return undefined;
			case Op.forget:
				this.#inodes.forget(inode, numberAt(body, 0));
				return undefined;
			case Op.forgetMany:
				for (let i = 0; i < body.readUInt32LE(0); i += 1)
					this.#inodes.forget(numberAt(body, 8 + 16 * i), numberAt(body, 16 + 16 * i));
				return undefined;
			default:
				this.#write(id, EMPTY_REPLY, constants.errno.ENOSYS);
				return undefined;
		}
	}

	async #lookup(folder: Inode, name: string): Promise<Uint8Array> {
		const path = below(folder.path, name);
		const find = () => this.#changes?.files.stateOf(this.#inodes.findAt(path)) ?? this.#options.tree.stat(path);
		let [sequence, state] = [this.#inodes.nextSequence(), await find()];
		const known = this.#inodes.findAt(path);
		if (known !== undefined && this.#inodes.conflictsWith(known, state))
			[sequence, state] = await this.#recheck(known, find, path);
		const inode = this.#inodes.lookup(path);
		this.#inodes.observe(inode, state, sequence);
		return entryReply(inode.number, state, this.#options.owner);
	}

	async #attributes(inode: Inode): Promise<Uint8Array> {
		let [sequence, state] = [this.#inodes.nextSequence(), this.#localState(inode) ?? (await this.#stat(inode))];
		if (this.#inodes.conflictsWith(inode, state))
			[sequence, state] = await this.#recheck(
				inode,
				() => this.#localState(inode) ?? this.#options.tree.stat(inode.path),
			);
		if (!this.#inodes.isAtPath(inode)) state = this.#localState(inode) ?? state;
		this.#inodes.observe(inode, state, sequence);
		return attributesReply(inode.number, state, this.#options.owner);
	}

	/** Gets the state again under the lock, where a new version cannot be this mount's own change in flight (M1). */
	#recheck(
		inode: Inode,
		find: () => VisibleState | Promise<VisibleState>,
		path?: string,
	): Promise<[number, VisibleState]> {
		return withLock(inode, async () => {
			const [sequence, state] = [this.#inodes.nextSequence(), await find()];
			const isOfInode = this.#inodes.findAt(path ?? inode.path) === inode;
			if (isOfInode && state.isDirty !== true && this.#inodes.conflictsWith(inode, state))
				this.#inodes.markStale(inode.path);
			return [sequence, state];
		});
	}

	/** Undefined if the source has the state. Writers of a stale file go on, so that their changes reach recovery. */
	#localState(inode: Inode): VisibleState | undefined {
		const files = this.#changes?.files;
		if (!inode.isStale) return files?.stateOf(inode) ?? (inode.isRemoved ? inode.seen : undefined);
		const copy = files?.copies.get(inode);
		if (copy === undefined) throw fileError("ESTALE", `${inode.path} changed while it was open`);
		return copy.state;
	}

	async #stat(inode: Inode): Promise<VisibleState> {
		const { path } = inode;
		if (inode.isRemoved && inode.seen !== undefined) return inode.seen;
		try {
			return await this.#options.tree.stat(path);
		} catch (error) {
			await this.#changes?.renamed;
			if (inode.path === path) throw error;
			return this.#stat(inode);
		}
	}

	/** The target is checked here too, because the source may not be trusted with this machine's files. */
	async #readLink(inode: Inode): Promise<Uint8Array> {
		const { link } = await this.#stat(inode);
		if (link === undefined) throw fileError("ESTALE", `${inode.path} is no longer a symbolic link`);
		if (staysInMount(link, inode.path.split("/").length - 1)) return Buffer.from(link);
		throw fileError("EACCES", `${inode.path} points outside the served directory`);
	}

	/** After ESTALE, the kernel looks the name up again, and then opens the file with its new size, or creates it. */
	async #current(inode: Inode): Promise<FileState> {
		if (inode.isRemoved) throw fileError("ESTALE", `${inode.path} was removed`);
		// `#stat` may wait for a rename, which may wait for the lock that the caller holds.
		const state = await this.#options.tree.stat(inode.path).catch((error) => {
			if (this.#changes === undefined || errnoOf(error) !== "ENOENT") throw error;
		});
		if (state !== undefined && state.kind !== "file" && state.link === undefined)
			throw fileError("EISDIR", `${inode.path} is not a regular file`);
		if (inode.isStale || state?.kind !== "file" || state.version !== inode.seen?.version)
			throw fileError("ESTALE", `${inode.path} changed`);
		return state;
	}

	async #open(inode: Inode, thread: number, flags: number): Promise<Uint8Array> {
		const files = this.#changes?.files;
		if (files === undefined) return this.#openStored(inode, await this.#current(inode), false);
		const isOwn = this.#options.isOwn(thread);
		return withLock(inode, async () => {
			const opened = await files.open(inode, flags, isOwn);
			if (typeof opened === "number") return openReply(opened, { writes: isForWriting(flags) });
			return this.#openStored(inode, opened, isOwn);
		});
	}

	#openStored(inode: Inode, state: FileState, isOwn: boolean): Uint8Array {
		const keepsPages = inode.pages === state.version;
		inode.pages = state.version;
		const content = { file: this.#options.tree.open(inode.path, state), state };
		return openReply(this.#inodes.addHandle({ inode, content, writes: false }, isOwn), { keepsPages });
	}

	async #read(body: Buffer): Promise<Uint8Array> {
		const open = this.#inodes.file(numberAt(body, 0));
		const { inode, content } = open;
		const [offset, length] = [numberAt(body, 8), body.readUInt32LE(16)];
		if (content instanceof WorkingCopy) return this.#changes!.files.read(open, content, offset, length);
		try {
			const bytes = await content.file.read(offset, length);
			if (content.state.version === inode.seen?.version) return bytes;
			throw fileError("ESTALE", `${inode.path} changed while it was being read`);
		} catch (error) {
			// A program may have changed, renamed or touched the file through this mount in the meantime.
			if (await withLock(inode, () => open.content === content)) throw error;
			return this.#read(body);
		}
	}

	async #release(handle: number): Promise<Uint8Array> {
		await this.#changes?.files.release(handle);
		this.#inodes.files.delete(handle);
		this.#inodes.folders.delete(handle);
		return EMPTY_REPLY;
	}
}
