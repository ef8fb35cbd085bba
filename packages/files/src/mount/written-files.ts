/**
 * The open files of a writable mount. It decides when each is stored, from the kernel's requests alone.
 *
 * S1  a changed file is stored at fsync, and whenever a descriptor that can write it is closed. That call fails if it is
 *     not stored. The kernel does not say which `close` is the last, or whether the program was killed.
 * S2  changes are discarded only if a program removes the file. Those that are not stored when its last writer is gone,
 *     or when the mount ends, go to the recovery directory.
 * S3  all handles for one version of a file share one working copy.
 * S4  what the source has of a file whose changes went to recovery replaces no other file, until it is rewritten.
 *     Few programs check the result of `close`, so `command > new && mv new old` would otherwise destroy `old`.
 */
import { constants } from "node:fs";
import { type Clock, type FileState, scheduleResponseTimeout } from "@skein/kernel";
import { errnoOf, fileError } from "../file-error.js";
import type { VisibleState } from "./fuse-protocol.js";
import { type Inode, type Inodes, type OpenFile, withLock } from "./inodes.js";
import type { MountedTree } from "./mounted-tree.js";
import type { Recovery } from "./recovery.js";
import { WorkingCopy, type WorkingCopyOptions } from "./working-copy.js";
import { runSteps } from "./working-file.js";

export interface WrittenFilesOptions {
	readonly tree: MountedTree;
	readonly inodes: Inodes;
	readonly recovery: Recovery;
	readonly clock: Clock;
	/** Gets the state of a file that is being opened from the source. */
	readonly current: (inode: Inode, isForReading: boolean) => Promise<FileState>;
	readonly log: (error: Error) => void;
}

export const isForWriting = (flags: number): boolean => (flags & (3 | constants.O_TRUNC)) !== 0;

const STILL_OPEN = "it was still open when the mount was closed";

/** A mount that is closing gives up its uploads when none has made progress for this long. */
const CLOSE_IDLE_TIMEOUT_MS = 5_000;

/** A removal waits while the file is fetched for its readers, so those of a larger file get ESTALE instead. */
const MAX_RETAINED_BYTES = 256 * 1024 * 1024;

export class WrittenFiles {
	/** The newest working copy of each file that is open. */
	readonly copies = new Map<Inode, WorkingCopy>();
	/** The paths that S4 applies to. The kernel may forget their inodes. */
	readonly incomplete = new Set<string>();
	readonly #options: WrittenFilesOptions;
	readonly #afterStore: (inode: Inode, copy: WorkingCopy) => Promise<void>;
	#unstored = 0;
	#isClosed = false;

	constructor(options: WrittenFilesOptions, afterStore: (inode: Inode, copy: WorkingCopy) => Promise<void>) {
		this.#options = options;
		this.#afterStore = afterStore;
	}

	/** Undefined if the file is not dirty, so that the source has its state. */
	stateOf(inode: Inode | undefined): VisibleState | undefined {
		const copy = inode && this.copies.get(inode);
		return copy?.isDirty === true ? copy.state : undefined;
	}

	/** Returns the handle, or the file's state if a reader needs no working copy. The caller holds the inode's lock. */
	async open(inode: Inode, flags: number, isOwn = false): Promise<number | FileState> {
		let copy = this.copies.get(inode);
		if (copy === undefined || inode.isStale || !(copy.isDirty || inode.isRemoved)) {
			const base = await this.#options.current(inode, !isForWriting(flags));
			if (copy === undefined || copy.base?.version !== base.version) {
				if (!isForWriting(flags)) return base;
				copy = this.#begin(inode, { base });
			}
		}
		return this.#addHandle(inode, copy, { flags, isOwn });
	}

	create(inode: Inode, mode: number | undefined, isOwn: boolean): Promise<number> {
		const flags = constants.O_TRUNC;
		return withLock(inode, () => this.#addHandle(inode, this.#begin(inode, { mode }), { flags, isOwn }));
	}

	/** Fetches a file that is about to be removed, for the programs that have it open. The caller holds its lock. */
	async retain(inode: Inode): Promise<void> {
		const base = this.#options.inodes
			.handlesOf(inode)
			.flatMap(({ content }) => (content instanceof WorkingCopy ? [] : content.state))
			.find(({ version, size }) => version === inode.seen?.version && size <= MAX_RETAINED_BYTES);
		const copy = this.copies.get(inode) ?? (base && this.#begin(inode, { base }));
		// If that fails, the program gets the error when it reads.
		await copy?.fetch().catch(() => undefined);
	}

	read({ inode }: OpenFile, copy: WorkingCopy, offset: number, length: number): Promise<Uint8Array> {
		return withLock(inode, () => {
			const isKnown = copy.isDirty || inode.isRemoved || inode.seen?.version === copy.base?.version;
			if (!isKnown) throw fileError("ESTALE", `${inode.path} changed while it was open`);
			return copy.read(offset, length);
		});
	}

	change<T>(handle: number, work: (copy: WorkingCopy) => Promise<T>): Promise<T> {
		const open = this.#options.inodes.file(handle);
		return withLock(open.inode, () => this.#change(open, work));
	}

	/** Changes and stores a file that the program need not have open. */
	async rewrite(inode: Inode, work: (copy: WorkingCopy) => Promise<void>): Promise<void> {
		const handle = (await withLock(inode, () => this.open(inode, constants.O_WRONLY))) as number;
		try {
			await this.change(handle, work);
			await this.sync(handle);
		} finally {
			await this.release(handle);
		}
	}

	async sync(handle: number): Promise<void> {
		const { inode, content } = this.#options.inodes.file(handle);
		if (!(content instanceof WorkingCopy)) return;
		const earlier = content.failure;
		await withLock(inode, () => {
			// Calls that have waited for a failed attempt share its error. Otherwise their timeouts would add up.
			if (content.isDirty && content.failure !== undefined && content.failure !== earlier) throw content.failure;
			return this.store(inode, content);
		});
	}

	async flush(handle: number): Promise<void> {
		if (this.#options.inodes.file(handle).writes) await this.sync(handle);
	}

	/** Few programs check the result of `close`, so a failure is logged too. The caller holds the inode's lock. */
	async store(inode: Inode, copy: WorkingCopy): Promise<void> {
		if (!copy.isDirty || inode.isRemoved) return;
		try {
			await copy.store();
			this.#options.inodes.observe(inode, copy.base);
			await this.#afterStore(inode, copy);
		} catch (error) {
			copy.failure = error as Error;
			if (!this.#isClosed) this.#options.log(error as Error);
			throw error;
		}
	}

	async release(handle: number): Promise<void> {
		const inode = this.#options.inodes.files.get(handle)?.inode;
		if (inode !== undefined) await withLock(inode, () => this.#release(handle));
	}

	/**
	 * Waits for the stores in flight, and returns how many files it has saved for recovery. A file that is still open may be
	 * incomplete, so it does not replace the stored one.
	 */
	async close(): Promise<number> {
		const [copies, earlier] = [[...this.copies], this.#unstored];
		const end = (inode: Inode, copy: WorkingCopy) => Array.from(this.#endInSteps(inode, copy, STILL_OPEN));
		const ended = Promise.all(copies.map(([inode, copy]) => withLock(inode, () => end(inode, copy))));
		const progress = (): number => copies.reduce((sum, [, copy]) => sum + copy.progress, 0);
		for (let seen = -1; seen !== progress();) {
			seen = progress();
			await new Promise<unknown>((resolve, reject) => {
				const timer = scheduleResponseTimeout(this.#options.clock, CLOSE_IDLE_TIMEOUT_MS, () => resolve(undefined));
				ended.finally(() => timer.cancel()).then(resolve, reject);
			});
		}
		this.closeSync("the source had not confirmed it when the mount was closed");
		return this.#unstored - earlier;
	}

	/** Like `close`, without waiting. */
	closeSync(reason = STILL_OPEN): void {
		this.#isClosed = true;
		for (const [inode, copy] of this.copies) Array.from(this.#endInSteps(inode, copy, reason));
	}

	async #release(handle: number): Promise<void> {
		const { inodes } = this.#options;
		const { inode, content: copy } = inodes.file(handle);
		inodes.files.delete(handle);
		if (!(copy instanceof WorkingCopy)) return;
		const others = inodes.handlesOf(inode).filter(({ content }) => content === copy);
		if (others.some(({ writes }) => writes)) return;
		// Mapped memory can change a file after its last `close`. A failure is logged, and leaves the copy dirty.
		if (copy.failure === undefined) await this.store(inode, copy).catch(() => undefined);
		if (others.length === 0 || (copy.isDirty && !inode.isRemoved))
			await runSteps(this.#endInSteps(inode, copy, "the last attempt failed"));
	}

	/** Readers that opened the file earlier see the changes too. */
	#begin(inode: Inode, from: WorkingCopyOptions): WorkingCopy {
		if (this.#isClosed) throw fileError("ESTALE", "the mount was closed");
		const copy = new WorkingCopy(this.#options, inode, from);
		this.copies.set(inode, copy);
		for (const open of this.#options.inodes.handlesOf(inode))
			if (!(open.content instanceof WorkingCopy) && open.content.state.version === from.base?.version)
				open.content = copy;
		return copy;
	}

	async #addHandle(inode: Inode, content: WorkingCopy, how: { flags: number; isOwn: boolean }): Promise<number> {
		const open = { inode, content, writes: isForWriting(how.flags) };
		const handle = this.#options.inodes.addHandle(open, how.isOwn);
		try {
			if ((how.flags & constants.O_TRUNC) !== 0) await this.#change(open, (copy) => copy.truncate(0));
			return handle;
		} catch (error) {
			await this.#release(handle);
			throw error;
		}
	}

	async #change<T>({ inode, content }: OpenFile, work: (copy: WorkingCopy) => Promise<T>): Promise<T> {
		const copy = this.copies.get(inode);
		if (copy !== content) throw fileError("ESTALE", `${inode.path} changed at its source while it was open`);
		inode.pages = undefined;
		const result = await work(copy);
		const { state } = copy;
		this.#options.inodes.observe(inode, state);
		if (state.size === 0 && this.#options.inodes.isAtPath(inode)) this.incomplete.delete(inode.path);
		return result;
	}

	*#endInSteps(inode: Inode, copy: WorkingCopy, reason: string): Generator<void, void> {
		const { inodes, log } = this.#options;
		if (copy.isDirty && !inode.isRemoved) {
			const outcome = yield* copy.save();
			// `closeSync` may have saved it in the meantime.
			if (!copy.isDirty) return;
			this.#unstored += 1;
			// After a conflict, the source has another writer's file, unless an unconfirmed attempt has caused it.
			if (copy.mayBeStored || (copy.base !== undefined && errnoOf(copy.failure) !== "ESTALE"))
				this.incomplete.add(inode.path);
			log(new Error(`${inode.path} was not stored, because ${reason}; ${outcome}`));
			inodes.observe(inode, undefined);
		}
		copy.drop();
		if (this.copies.get(inode) === copy) this.copies.delete(inode);
	}
}
