/**
 * The files of a mount that are open for writing. It decides when each is stored.
 *
 * S1  a file is stored when its writer closes it for the last time, or calls fsync. That call fails if it is not stored.
 *     The kernel tells of every `close`, also of a copy of the descriptor, as shells and new processes make them.
 * S2  what a program had open when a signal ended it is not stored.
 * S3  one program writes a file at a time. Others cannot open it while it has changes that are not stored.
 */
import { constants } from "node:fs";
import type { FileState } from "@skein/kernel";
import { fileError } from "../file-error.js";
import { type Beginning, ChangedFile } from "./changed-file.js";
import type { ShownState } from "./fuse-protocol.js";
import type { Inode, Inodes, OpenFile } from "./inodes.js";
import type { MountedTree } from "./mounted-tree.js";
import { childrenOf, isWriting, programOf, wasKilled } from "./programs.js";

export interface WrittenFilesOptions {
	readonly tree: MountedTree;
	readonly inodes: Inodes;
	/** Asks the source for a file that is being opened. */
	readonly current: (inode: Inode) => Promise<FileState>;
	readonly log: (error: Error) => void;
}

export const isForWriting = (flags: number): boolean => (flags & (3 | constants.O_TRUNC)) !== 0;

export class WrittenFiles {
	/** The newest copy of each file, as long as somebody has it open. */
	readonly copies = new Map<Inode, ChangedFile>();
	readonly #options: WrittenFilesOptions;

	constructor(options: WrittenFilesOptions) {
		this.#options = options;
	}

	/** Undefined if the source has to be asked. */
	stateOf(inode: Inode | undefined): ShownState | undefined {
		const copy = inode && this.copies.get(inode);
		return copy?.isUnstored === true ? copy.state : undefined;
	}

	/** Returns the handle, or undefined if the file is only read, and is as the source has it. */
	async open(inode: Inode, thread: number, flags: number): Promise<number | undefined> {
		const program = programOf(thread);
		const writes = isForWriting(flags);
		await this.copies.get(inode)?.inTurn(() => undefined);
		const base = writes && this.#inUse(inode) === undefined ? await this.#options.current(inode) : undefined;
		const copy =
			this.#inUse(inode) ??
			(writes ? this.#begin(inode, { program, base: base ?? (await this.#options.current(inode)) }) : undefined);
		if (copy === undefined) return undefined;
		if (copy.program !== program && !isWriting(thread, inode)) {
			if (writes || copy.isUnstored) throw fileError("EBUSY", `another program is writing ${inode.path}`);
			return undefined;
		}
		return this.#hold({ inode, program, content: copy }, flags);
	}

	create(inode: Inode, thread: number, mode: number | undefined): Promise<number> {
		const program = programOf(thread);
		return this.#hold({ inode, program, content: this.#begin(inode, { program, mode }) }, constants.O_TRUNC);
	}

	read({ inode }: OpenFile, copy: ChangedFile, offset: number, length: number): Promise<Uint8Array> {
		return copy.inTurn(() => {
			const isKnown = copy.isUnstored || inode.isRemoved || inode.seen?.version === copy.base?.version;
			if (!isKnown) throw fileError("ESTALE", `${inode.path} changed while it was open`);
			return copy.read(offset, length);
		});
	}

	change(handle: number, work: (copy: ChangedFile) => Promise<void>): Promise<void> {
		const { inode, content: copy, writer } = this.#options.inodes.file(handle);
		if (writer === undefined || !(copy instanceof ChangedFile) || this.copies.get(inode) !== copy)
			throw fileError("ESTALE", `another program has opened ${inode.path} for writing`);
		writer.hasWritten = true;
		writer.isClosed = false;
		return copy.inTurn(async () => {
			inode.pages = undefined;
			await work(copy);
			this.#options.inodes.see(inode, copy.state);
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
		return content instanceof ChangedFile ? content.inTurn(() => this.#store(inode, content)) : Promise.resolve();
	}

	async flush(handle: number, thread: number): Promise<void> {
		const open = this.#options.inodes.file(handle);
		const { inode, program, content: copy, writer } = open;
		if (writer === undefined || !(copy instanceof ChangedFile)) return;
		// A program that has written nothing may have opened the file for one that it has started.
		const holders = new Set([thread, program, copy.program, ...(writer.hasWritten ? [] : childrenOf(thread))]);
		if ([...holders].some((holder) => isWriting(holder, inode))) return;
		writer.isClosed = true;
		const isKilled = wasKilled(thread);
		await copy.inTurn(async () => {
			if (!isKilled) return this.#storeOrDrop(inode, copy);
			if (!copy.isUnstored || inode.isRemoved) return;
			this.#drop(inode, copy);
			this.#options.log(
				new Error(`${inode.path} was not stored, because the program that wrote it was killed by a signal`),
			);
		});
	}

	/** Stores what was changed after the last `close`, through memory that was mapped. Nobody waits for that. */
	async release(handle: number): Promise<void> {
		const { files } = this.#options.inodes;
		const { inode, content: copy, writer } = files.get(handle) ?? {};
		files.delete(handle);
		if (inode === undefined || !(copy instanceof ChangedFile)) return;
		await copy.inTurn(async () => {
			const others = (): OpenFile[] => [...files.values()].filter(({ content }) => content === copy);
			const isLast = writer !== undefined && !others().some((other) => other.writer?.isClosed === false);
			// It is logged, which is all that can be done.
			if (isLast && copy.isUnstored) await this.#storeOrDrop(inode, copy).catch(() => undefined);
			if (others().length > 0) return;
			copy.drop();
			if (this.copies.get(inode) === copy) this.copies.delete(inode);
		});
	}

	/** Lets what is being stored arrive. Files that are still open are not stored. */
	async close(): Promise<void> {
		const end = async ([inode, copy]: [Inode, ChangedFile]): Promise<void> =>
			copy.inTurn(() => {
				if (copy.isUnstored && !inode.isRemoved)
					this.#options.log(
						new Error(`${inode.path} was not stored, because it was still open when the mount was closed`),
					);
				copy.drop();
			});
		await Promise.all([...this.copies].map(end));
	}

	#inUse(inode: Inode): ChangedFile | undefined {
		const copy = this.copies.get(inode);
		if (copy === undefined || copy.isDropped) return undefined;
		const isWritten = ({ content, writer }: OpenFile): boolean => content === copy && writer?.isClosed === false;
		return copy.isUnstored || [...this.#options.inodes.files.values()].some(isWritten) ? copy : undefined;
	}

	/** A program sees its own changes also where it has opened the file before. */
	#begin(inode: Inode, from: Beginning): ChangedFile {
		const copy = new ChangedFile(this.#options.tree, inode, from);
		this.copies.set(inode, copy);
		for (const open of this.#options.inodes.files.values()) {
			if (open.inode !== inode || open.program !== from.program || open.writer !== undefined) continue;
			const { content } = open;
			const version = content instanceof ChangedFile ? content.base?.version : content.state.version;
			if (version !== from.base?.version) continue;
			open.content = copy;
			if (
				content instanceof ChangedFile &&
				![...this.#options.inodes.files.values()].some((one) => one.content === content)
			)
				void content.inTurn(() => content.drop());
		}
		return copy;
	}

	async #hold(open: OpenFile, flags: number): Promise<number> {
		if (!isForWriting(flags)) return this.#options.inodes.hold(open);
		const writer = { hasWritten: false, isClosed: false };
		const handle = this.#options.inodes.hold({ ...open, writer });
		try {
			if ((flags & constants.O_TRUNC) !== 0) await this.change(handle, (copy) => copy.truncate(0));
			writer.hasWritten = false;
			return handle;
		} catch (error) {
			await this.release(handle);
			throw error;
		}
	}

	async #store(inode: Inode, copy: ChangedFile): Promise<void> {
		if (copy.isDropped) throw fileError("ESTALE", `the changes to ${inode.path} were not stored`);
		if (!copy.isUnstored || inode.isRemoved) return;
		await copy.store();
		this.#options.inodes.see(inode, copy.base);
	}

	/** Few programs look whether `close` fails, so the log says it, too. */
	async #storeOrDrop(inode: Inode, copy: ChangedFile): Promise<void> {
		try {
			await this.#store(inode, copy);
		} catch (error) {
			this.#drop(inode, copy);
			this.#options.log(error as Error);
			throw error;
		}
	}

	#drop(inode: Inode, copy: ChangedFile): void {
		copy.drop();
		inode.pages = undefined;
		this.#options.inodes.see(inode, undefined);
	}
}
