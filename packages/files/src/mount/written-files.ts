/**
 * The files of a mount that are open for writing. It decides when each is stored.
 *
 * S1  a file is stored when its writer closes it for the last time, or calls fsync. That call fails if it is not
 *     stored. The kernel reports every `close`, even of a duplicated descriptor, as shells and child processes have
 *     them.
 * S2  files that a process had open when a signal killed it are not stored.
 * S3  one process writes a file at a time. Others cannot open it while it is dirty.
 */
import { constants } from "node:fs";
import type { FileState } from "@skein/kernel";
import { fileError } from "../file-error.js";
import type { VisibleState } from "./fuse-protocol.js";
import type { Inode, Inodes, OpenFile } from "./inodes.js";
import type { MountedTree } from "./mounted-tree.js";
import { childrenOf, isWriting, pidOf, wasKilled } from "./processes.js";
import { WorkingCopy, type WorkingCopyOptions } from "./working-copy.js";

export interface WrittenFilesOptions {
	readonly tree: MountedTree;
	readonly inodes: Inodes;
	/** Gets the state of a file that is being opened from the source. */
	readonly current: (inode: Inode) => Promise<FileState>;
	readonly log: (error: Error) => void;
}

export const isForWriting = (flags: number): boolean => (flags & (3 | constants.O_TRUNC)) !== 0;

export class WrittenFiles {
	/** The newest working copy of each file that is open. */
	readonly copies = new Map<Inode, WorkingCopy>();
	readonly #options: WrittenFilesOptions;

	constructor(options: WrittenFilesOptions) {
		this.#options = options;
	}

	/** Undefined if the file is not dirty, so that the source has its state. */
	stateOf(inode: Inode | undefined): VisibleState | undefined {
		const copy = inode && this.copies.get(inode);
		return copy?.isDirty === true ? copy.state : undefined;
	}

	/** Returns the handle, or undefined if the file is opened for reading and needs no working copy. */
	async open(inode: Inode, thread: number, flags: number): Promise<number | undefined> {
		const pid = pidOf(thread);
		const writes = isForWriting(flags);
		await this.copies.get(inode)?.withLock(() => undefined);
		const base = writes && this.#inUse(inode) === undefined ? await this.#options.current(inode) : undefined;
		const copy =
			this.#inUse(inode) ??
			(writes ? this.#begin(inode, { pid, base: base ?? (await this.#options.current(inode)) }) : undefined);
		if (copy === undefined) return undefined;
		if (copy.pid !== pid && !isWriting(thread, inode)) {
			if (writes || copy.isDirty) throw fileError("EBUSY", `another program is writing ${inode.path}`);
			return undefined;
		}
		return this.#addHandle({ inode, pid, content: copy }, flags);
	}

	create(inode: Inode, thread: number, mode: number | undefined): Promise<number> {
		const pid = pidOf(thread);
		return this.#addHandle({ inode, pid, content: this.#begin(inode, { pid, mode }) }, constants.O_TRUNC);
	}

	read({ inode }: OpenFile, copy: WorkingCopy, offset: number, length: number): Promise<Uint8Array> {
		return copy.withLock(() => {
			const isKnown = copy.isDirty || inode.isRemoved || inode.seen?.version === copy.base?.version;
			if (!isKnown) throw fileError("ESTALE", `${inode.path} changed while it was open`);
			return copy.read(offset, length);
		});
	}

	change(handle: number, work: (copy: WorkingCopy) => Promise<void>): Promise<void> {
		const { inode, content: copy, writer } = this.#options.inodes.file(handle);
		if (writer === undefined || !(copy instanceof WorkingCopy) || this.copies.get(inode) !== copy)
			throw fileError("ESTALE", `another program has opened ${inode.path} for writing`);
		writer.hasWritten = true;
		writer.isClosed = false;
		return copy.withLock(async () => {
			inode.pages = undefined;
			await work(copy);
			this.#options.inodes.observe(inode, copy.state);
		});
	}

	/** Changes the size of a file that the program need not have open. */
	async truncate(inode: Inode, thread: number, size: number): Promise<void> {
		const handle = (await this.open(inode, thread, constants.O_WRONLY))!;
		try {
			await this.change(handle, (copy) => copy.truncate(size));
			await this.flush(handle, thread);
		} finally {
			await this.release(handle);
		}
	}

	sync(handle: number): Promise<void> {
		const { inode, content } = this.#options.inodes.file(handle);
		return content instanceof WorkingCopy ? content.withLock(() => this.#store(inode, content)) : Promise.resolve();
	}

	async flush(handle: number, thread: number): Promise<void> {
		const open = this.#options.inodes.file(handle);
		const { inode, pid, content: copy, writer } = open;
		if (writer === undefined || !(copy instanceof WorkingCopy)) return;
		// A process that has written nothing may have opened the file for a child.
		const holders = new Set([thread, pid, copy.pid, ...(writer.hasWritten ? [] : childrenOf(thread))]);
		if ([...holders].some((holder) => isWriting(holder, inode))) return;
		writer.isClosed = true;
		const isKilled = wasKilled(thread);
		await copy.withLock(async () => {
			if (!isKilled) return this.#storeOrDrop(inode, copy);
			if (!copy.isDirty || inode.isRemoved) return;
			this.#drop(inode, copy);
			this.#options.log(
				new Error(`${inode.path} was not stored, because the program that wrote it was killed by a signal`),
			);
		});
	}

	/** Stores what was changed through mapped memory after the last `close`. No process waits for that. */
	async release(handle: number): Promise<void> {
		const { files } = this.#options.inodes;
		const { inode, content: copy, writer } = files.get(handle) ?? {};
		files.delete(handle);
		if (inode === undefined || !(copy instanceof WorkingCopy)) return;
		await copy.withLock(async () => {
			const others = (): OpenFile[] => [...files.values()].filter(({ content }) => content === copy);
			const isLast = writer !== undefined && !others().some((other) => other.writer?.isClosed === false);
			// The error has been logged, and there is no caller to report it to.
			if (isLast && copy.isDirty) await this.#storeOrDrop(inode, copy).catch(() => undefined);
			if (others().length > 0) return;
			copy.drop();
			if (this.copies.get(inode) === copy) this.copies.delete(inode);
		});
	}

	/** Waits for the stores in flight. Files that are still open are not stored. */
	async close(): Promise<void> {
		const end = async ([inode, copy]: [Inode, WorkingCopy]): Promise<void> =>
			copy.withLock(() => {
				if (copy.isDirty && !inode.isRemoved)
					this.#options.log(
						new Error(`${inode.path} was not stored, because it was still open when the mount was closed`),
					);
				copy.drop();
			});
		await Promise.all([...this.copies].map(end));
	}

	#inUse(inode: Inode): WorkingCopy | undefined {
		const copy = this.copies.get(inode);
		if (copy === undefined || copy.isDropped) return undefined;
		const isWritten = ({ content, writer }: OpenFile): boolean => content === copy && writer?.isClosed === false;
		return copy.isDirty || [...this.#options.inodes.files.values()].some(isWritten) ? copy : undefined;
	}

	/** A process also sees its own changes through handles that it opened earlier. */
	#begin(inode: Inode, from: WorkingCopyOptions): WorkingCopy {
		const copy = new WorkingCopy(this.#options.tree, inode, from);
		this.copies.set(inode, copy);
		for (const open of this.#options.inodes.files.values()) {
			if (open.inode !== inode || open.pid !== from.pid || open.writer !== undefined) continue;
			const { content } = open;
			const version = content instanceof WorkingCopy ? content.base?.version : content.state.version;
			if (version !== from.base?.version) continue;
			open.content = copy;
			if (
				content instanceof WorkingCopy &&
				![...this.#options.inodes.files.values()].some((one) => one.content === content)
			)
				void content.withLock(() => content.drop());
		}
		return copy;
	}

	async #addHandle(open: OpenFile, flags: number): Promise<number> {
		if (!isForWriting(flags)) return this.#options.inodes.addHandle(open);
		const writer = { hasWritten: false, isClosed: false };
		const handle = this.#options.inodes.addHandle({ ...open, writer });
		try {
			if ((flags & constants.O_TRUNC) !== 0) await this.change(handle, (copy) => copy.truncate(0));
			writer.hasWritten = false;
			return handle;
		} catch (error) {
			await this.release(handle);
			throw error;
		}
	}

	async #store(inode: Inode, copy: WorkingCopy): Promise<void> {
		if (copy.isDropped) throw fileError("ESTALE", `the changes to ${inode.path} were not stored`);
		if (!copy.isDirty || inode.isRemoved) return;
		await copy.store();
		this.#options.inodes.observe(inode, copy.base);
	}

	/** Few programs check the result of `close`, so the error is logged too. */
	async #storeOrDrop(inode: Inode, copy: WorkingCopy): Promise<void> {
		try {
			await this.#store(inode, copy);
		} catch (error) {
			this.#drop(inode, copy);
			this.#options.log(error as Error);
			throw error;
		}
	}

	#drop(inode: Inode, copy: WorkingCopy): void {
		copy.drop();
		inode.pages = undefined;
		this.#options.inodes.observe(inode, undefined);
	}
}
