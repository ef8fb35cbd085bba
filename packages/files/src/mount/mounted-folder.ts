/**
 * Handles the FUSE requests for a mounted directory.
 *
 * M1  everything that a process reads from a file, and all pages that the kernel caches of it, belong to one version. A
 *     handle for an earlier version gets ESTALE as soon as a later one has been observed.
 * M2  signals do not interrupt a request, because programs do not expect EINTR from files, and the kernel does not say
 *     whether a signal is fatal. The source's timeout ends every wait.
 */
import { constants } from "node:os";
import type { FileState } from "@skein/kernel";
import { errnoOf, fileError } from "../file-error.js";
import { staysInMount } from "../links.js";
import { FolderChanges } from "./folder-changes.js";
import {
	attributesReply,
	direntLength,
	EMPTY_REPLY,
	encodeDirent,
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
				return this.#openFolder(this.#inodes.get(inode));
			case Op.readdirplus:
				return this.#list(this.#inodes.get(inode), body);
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
		const sequence = this.#inodes.nextSequence();
		const state = this.#changes?.files.stateOf(this.#inodes.findAt(path)) ?? (await this.#options.tree.stat(path));
		const inode = this.#inodes.lookup(path);
		this.#inodes.observe(inode, state, sequence);
		return entryReply(inode.number, state, this.#options.owner);
	}

	async #attributes(inode: Inode): Promise<Uint8Array> {
		const sequence = this.#inodes.nextSequence();
		const state = this.#changes?.files.stateOf(inode) ?? (await this.#stat(inode));
		this.#inodes.observe(inode, state, sequence);
		return attributesReply(inode.number, state, this.#options.owner);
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
		if (state?.kind !== "file" || state.version !== inode.seen?.version)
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

	async #openFolder({ path }: Inode): Promise<Uint8Array> {
		const sequence = this.#inodes.nextSequence();
		const stored = await this.#options.tree.list(path);
		return openReply(
			this.#inodes.addHandle({ entries: this.#changes?.withDirtyFiles(path, stored) ?? stored, sequence }),
		);
	}

	#list(folder: Inode, body: Buffer): Uint8Array {
		const handle = this.#inodes.folders.get(numberAt(body, 0));
		if (handle === undefined) throw fileError("EIO", `${folder.path} is not open`);
		let remainingBytes = body.readUInt32LE(16);
		const reply: Buffer[] = [];
		for (let i = numberAt(body, 8); i < handle.entries.length + 2; i += 1) {
			const { name, ...state } = handle.entries[i - 2] ?? { ...FOLDER, name: i === 0 ? "." : ".." };
			remainingBytes -= direntLength(name);
			if (remainingBytes < 0) break;
			const known = i < 2 ? undefined : this.#known(below(folder.path, name), state, handle.sequence);
			reply.push(encodeDirent({ name, next: i + 1, known, state }, this.#options.owner));
		}
		return Buffer.concat(reply);
	}

	/** Undefined if the entry cannot be opened, or if the listing is older than what is known about it. */
	#known(path: string, state: VisibleState, sequence: number): { inode: number; state: FileState } | undefined {
		const isUnknown = state.kind === "other" && state.link === undefined;
		if (isUnknown || state.isDirty === true || sequence < (this.#changes?.changedAt ?? 0)) return undefined;
		const inode = this.#inodes.lookup(path);
		this.#inodes.observe(inode, state, sequence);
		if (inode.seen?.version === state.version) return { inode: inode.number, state };
		this.#inodes.forget(inode.number, 1);
		return undefined;
	}
}

const FOLDER = { kind: "folder", size: 0, modified: 0, version: "" } as const;
