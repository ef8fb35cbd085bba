/**
 * Handles the FUSE requests for a mounted directory.
 *
 * M1  everything that a process reads from a file, and all pages that the kernel caches of it, belong to one version.
 *     Handles of one inode share its size and pages, so a file that changes elsewhere while it is open gets a new inode.
 *     A file that only grows keeps its inode: see `stored-reads.ts`.
 * M2  signals do not interrupt a request, because programs do not expect EINTR from files, and the kernel does not say
 *     whether a signal is fatal. The source's timeout ends every wait.
 * M3  requests for what is being renamed wait, because they would use its old path. A lookup that is already in flight is
 *     repeated with the new one.
 */
import { constants } from "node:os";
import type { Clock, FileState } from "@skein/kernel";
import { errnoOf, fileError } from "../file-error.js";
import { staysInMount } from "../links.js";
import { DirectoryChanges } from "./directory-changes.js";
import { DirectoryListings } from "./directory-listings.js";
import {
	attributesReply,
	EMPTY_REPLY,
	entryReply,
	handleIn,
	invalidation,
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
import type { Recovery } from "./recovery.js";
import { mayHaveGrown, StoredReads } from "./stored-reads.js";
import { WorkingCopy } from "./working-copy.js";
import { isForWriting } from "./written-files.js";

export interface MountedDirectoryOptions {
	readonly tree: MountedTree;
	readonly owner: Owner;
	readonly recovery: Recovery | undefined;
	readonly clock: Clock;
	/** Whether a thread belongs to this process. */
	readonly isOwn: (thread: number) => boolean;
	/** Sends a reply to the kernel. Returns false if its request has already had one. */
	readonly write: (parts: readonly Uint8Array[]) => boolean;
	/** Called with errors whose cause the kernel does not pass on. */
	readonly log: (error: Error) => void;
	readonly counts: { errors: number };
}

/** Undefined if the kernel expects no reply. */
type Reply = Uint8Array | undefined | Promise<Uint8Array>;

export class MountedDirectory {
	readonly #options: MountedDirectoryOptions;
	readonly #inodes = new Inodes();
	readonly #changes: DirectoryChanges | undefined;
	readonly #listings: DirectoryListings;
	readonly #reads: StoredReads;
	#logged: unknown;

	constructor(options: MountedDirectoryOptions) {
		this.#options = options;
		const { tree, owner, recovery } = options;
		const invalidate = ({ number }: Inode) => options.write(invalidation(number));
		this.#reads = new StoredReads({ tree, inodes: this.#inodes, invalidate });
		this.#changes =
			tree.writing &&
			recovery &&
			new DirectoryChanges({
				...options,
				recovery,
				writing: tree.writing,
				inodes: this.#inodes,
				current: (inode, isForReading) => this.#current(inode, isForReading),
				attributes: (inode) => this.#attributes(inode),
				log: (error) => this.#log(error),
				warn: (message) => options.log(new Error(message)),
			});
		this.#listings = new DirectoryListings({ tree, owner, inodes: this.#inodes, changes: this.#changes });
	}

	/** Waits for the stores and renames in flight, and returns how many changes were left unstored. */
	async close(): Promise<number> {
		const [files = 0, renames = 0] = await Promise.all([this.#changes?.files.close(), this.#changes?.renames.finish()]);
		return files + renames;
	}

	/** Saves the changes of open files while the process exits. */
	closeSync(): void {
		this.#changes?.files.closeSync();
		this.#changes?.renames.reportUnfinished();
	}

	async receive(bytes: Uint8Array): Promise<void> {
		const request = readRequest(bytes);
		try {
			const renames = this.#changes?.renames;
			while (renames?.findFor(request) !== undefined) await renames.findFor(request);
			const reply = await (this.#changes?.handle(request) ?? this.#handle(request));
			if (reply === undefined || this.#write(request.id, reply, 0)) return;
			// The request has timed out, so the kernel will never release the handle.
			if ([Op.open, Op.opendir, Op.create].some((op) => op === request.op)) await this.#release(handleIn(reply));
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

	#write(id: bigint, reply: Uint8Array, error: number): boolean {
		return this.#options.write([replyHeader(id, reply.length, error), reply]);
	}

	#handle({ op, id, inode, thread, body }: Request): Reply {
		switch (op) {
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

	async #lookup(directory: Inode, name: string): Promise<Uint8Array> {
		const path = below(directory.path, name);
		const find = () => this.#changes?.files.stateOf(this.#inodes.findAt(path)) ?? this.#options.tree.stat(path);
		const [first, found] = [this.#inodes.nextSequence(), Promise.resolve(find())];
		await Promise.allSettled([found]);
		await this.#changes?.renames.find(directory.number);
		if (path !== below(directory.path, name)) return this.#lookup(directory, name);
		let [sequence, state] = [first, await found];
		this.#changes?.checkIdentity(path, state, sequence);
		const known = this.#inodes.findAt(path);
		if (known !== undefined && this.#inodes.conflictsWith(known, state))
			[sequence, state] = await this.#recheck(known, find, path);
		const inode = this.#inodes.lookup(path);
		this.#inodes.observe(inode, state, sequence);
		return entryReply(inode.number, state, this.#options.owner);
	}

	async #attributes(inode: Inode): Promise<Uint8Array> {
		let [sequence, state] = [this.#inodes.nextSequence(), this.#localState(inode) ?? (await this.#stat(inode))];
		if (this.#inodes.isAtPath(inode)) this.#changes?.checkIdentity(inode.path, state, sequence);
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
			const isChanged = isOfInode && state.isDirty !== true && this.#inodes.conflictsWith(inode, state);
			if (isChanged && !(await this.#reads.follow(inode, state))) this.#inodes.markStale(inode.path);
			return [sequence, state];
		});
	}

	/** Undefined if the source has the state. Writers of a stale file continue, so that their changes reach recovery. */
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
			await this.#changes?.renames.find(inode.number);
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
	async #current(inode: Inode, isForReading: boolean): Promise<FileState> {
		if (inode.isRemoved) throw fileError("ESTALE", `${inode.path} was removed`);
		const mayFollow = isForReading && inode.hasGrown;
		// `#stat` may wait for a rename, which may wait for the lock that the caller holds.
		const state = await this.#options.tree.stat(inode.path).catch((error) => {
			if (this.#changes === undefined || errnoOf(error) !== "ENOENT") throw error;
		});
		if (state !== undefined && state.kind !== "file" && state.link === undefined)
			throw fileError(state.kind === "folder" ? "EISDIR" : "EINVAL", `${inode.path} is not a regular file`);
		if (inode.isStale || state?.kind !== "file") throw fileError("ESTALE", `${inode.path} changed`);
		if (state.version === inode.seen?.version) return state;
		// The kernel tries only twice, and a growing file may have changed again by then.
		if (mayFollow && (await this.#reads.follow(inode, state))) return state;
		inode.hasGrown ||= mayHaveGrown(inode.seen, state);
		throw fileError("ESTALE", `${inode.path} changed`);
	}

	#open(inode: Inode, thread: number, flags: number): Promise<Uint8Array> {
		const files = this.#changes?.files;
		const isOwn = files !== undefined && this.#options.isOwn(thread);
		const open = async (): Promise<Uint8Array> => {
			const known = inode.seen?.version;
			const state = await (files?.open(inode, flags, isOwn) ?? this.#current(inode, true));
			if (typeof state === "number") return openReply(state, { writes: isForWriting(flags) });
			const isShared = this.#inodes.handlesOf(inode).length > 0;
			// While the kernel changes a file's size, other readers can see the zeros that pad its last cached page.
			const isDirect = inode.hasGrown && (isShared || state.version !== known);
			if (isDirect) this.#options.write(invalidation(inode.number));
			const keepsPages = inode.pages === state.version;
			inode.pages = state.version;
			if (!isShared && !keepsPages) inode.samples = [];
			const content = { file: this.#options.tree.open(inode.path, state), state };
			return openReply(this.#inodes.addHandle({ inode, content, writes: false }, isOwn), { keepsPages, isDirect });
		};
		return files === undefined && !inode.hasGrown ? open() : withLock(inode, open);
	}

	async #read(body: Buffer): Promise<Uint8Array> {
		const open = this.#inodes.file(numberAt(body, 0));
		const { content } = open;
		const [offset, length] = [numberAt(body, 8), body.readUInt32LE(16)];
		if (content instanceof WorkingCopy) return this.#changes!.files.read(open, content, offset, length);
		return (await this.#reads.read(open, content, { offset, length })) ?? this.#read(body);
	}

	async #release(handle: number): Promise<Uint8Array> {
		await this.#changes?.files.release(handle);
		this.#inodes.files.delete(handle);
		this.#inodes.folders.delete(handle);
		return EMPTY_REPLY;
	}
}
