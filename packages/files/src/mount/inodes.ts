/** The inode table of a mount, and its open file and directory handles. */
import type { FileState, FolderEntry } from "@skein/kernel";
import { fileError } from "../file-error.js";
import type { MountedFile } from "./mounted-tree.js";
import type { WorkingCopy } from "./working-copy.js";

export interface Inode {
	readonly number: number;
	path: string;
	/** The kernel's lookup count. */
	lookups: number;
	/** The latest observed state, and the sequence number of the request that observed it. */
	seen: FileState | undefined;
	sequence: number;
	/** The version whose pages the kernel may have cached. */
	pages: string | undefined;
	/** Whether a program has removed or replaced it through this mount. It may still be open. */
	isRemoved: boolean;
	/** Whether it has lost its path because the file changed at its source. It may still be open. */
	isStale: boolean;
	/** Whether it has grown at its source while it was in use. */
	hasGrown: boolean;
	/** The first and the latest bytes that programs have read. */
	samples: readonly { readonly offset: number; readonly length: number; readonly checksum: number }[];
	/** The last work that `withLock` has queued. */
	queue: Promise<unknown> | undefined;
}

export interface StoredContent {
	readonly file: MountedFile;
	readonly state: FileState;
}

export interface OpenFile {
	readonly inode: Inode;
	/** The version that is being read, or the working copy. */
	content: StoredContent | WorkingCopy;
	readonly writes: boolean;
	/** What was last fetched of a growing file. */
	buffer?: { readonly offset: number; readonly bytes: Uint8Array };
	/** Whether the last read has returned nothing. */
	isAtEnd?: boolean;
}

export interface DirectoryHandle {
	readonly entries: readonly FolderEntry[];
	readonly sequence: number;
	wasRead?: boolean;
}

export class Inodes {
	readonly files = new Map<number, OpenFile>();
	readonly folders = new Map<number, DirectoryHandle>();
	readonly #byNumber = new Map<number, Inode>();
	readonly #byPath = new Map<string, Inode>();
	#lastInode = 0;
	#lastHandle = 0;
	#lastSequence = 0;

	constructor() {
		// The root has number 1, and the kernel never forgets it.
		this.lookup("");
	}

	/** @throws ESTALE */
	get(number: number): Inode {
		const inode = this.#byNumber.get(number);
		if (inode === undefined) throw fileError("ESTALE", "the kernel requested an inode that it has already released");
		return inode;
	}

	find(number: number): Inode | undefined {
		return this.#byNumber.get(number);
	}

	/** The files at or below a path that have work in flight. */
	lockedWithin(top: string): Inode[] {
		return [...locked].filter((inode) => this.find(inode.number) === inode && isWithin(inode.path, top));
	}

	findAt(path: string): Inode | undefined {
		return this.#byPath.get(path);
	}

	isAtPath(inode: Inode): boolean {
		return !inode.isRemoved && !inode.isStale;
	}

	/** Whether programs have another version open. Empty files do not count, so that a lock file keeps its locks. */
	conflictsWith(inode: Inode, { version }: FileState): boolean {
		if (version === inode.seen?.version) return false;
		const states = this.handlesOf(inode).map(storedStateOf);
		return states.some((state) => state !== undefined && state.size > 0 && state.version !== version);
	}

	lookup(path: string): Inode {
		let inode = this.#byPath.get(path);
		if (inode === undefined) {
			this.#lastInode += 1;
			inode = {
				number: this.#lastInode,
				path,
				lookups: 0,
				seen: undefined,
				sequence: 0,
				pages: undefined,
				isRemoved: false,
				isStale: false,
				hasGrown: false,
				samples: [],
				queue: undefined,
			};
			this.#byNumber.set(inode.number, inode);
			this.#byPath.set(path, inode);
		}
		inode.lookups += 1;
		return inode;
	}

	forget(number: number, times: number): void {
		const inode = this.#byNumber.get(number);
		if (inode === undefined || number === 1) return;
		inode.lookups -= times;
		if (inode.lookups > 0) return;
		this.#byNumber.delete(number);
		if (this.isAtPath(inode)) this.#byPath.delete(inode.path);
	}

	remove(path: string): void {
		const inode = this.#byPath.get(path);
		if (inode !== undefined) inode.isRemoved = true;
		this.#byPath.delete(path);
	}

	/** The next lookup of the path gets a new inode. Unlike `remove`, this does not discard the old one's changes. */
	markStale(path: string): void {
		const inode = this.#byPath.get(path);
		if (inode !== undefined) inode.isStale = true;
		this.#byPath.delete(path);
	}

	/** Moves a file, or a directory with its contents, to the new path. */
	move(path: string, to: string): void {
		this.remove(to);
		const inode = this.#byPath.get(path);
		const all = inode?.seen?.kind === "file" ? [inode] : [...this.#byPath.values()];
		for (const moved of all.filter((one) => isWithin(one.path, path))) {
			this.#byPath.delete(moved.path);
			moved.path = to + moved.path.slice(path.length);
			// A request in flight for the new path may report another directory, whose identity this one must not take.
			if (moved.seen?.kind === "folder") moved.sequence = this.nextSequence();
			this.remove(moved.path);
			this.#byPath.set(moved.path, moved);
		}
	}

	/** The sequence number for a new request to the source. */
	nextSequence(): number {
		this.#lastSequence += 1;
		return this.#lastSequence;
	}

	/** Responses may arrive out of order, so one to an older request is ignored. */
	observe(inode: Inode, state: FileState | undefined, sequence = this.nextSequence()): void {
		if (sequence < inode.sequence) return;
		inode.sequence = sequence;
		inode.seen = state;
	}

	/** Returns the new handle's number. It is odd if this process has opened the file: see `read-requests.ts`. */
	addHandle(open: OpenFile | DirectoryHandle, isOwn = false): number {
		this.#lastHandle += 2;
		const number = this.#lastHandle + (isOwn ? 1 : 0);
		if ("entries" in open) this.folders.set(number, open);
		else this.files.set(number, open);
		return number;
	}

	handlesOf(inode: Inode): OpenFile[] {
		return [...this.files.values()].filter((open) => open.inode === inode);
	}

	/** @throws EIO */
	file(handle: number): OpenFile {
		const open = this.files.get(handle);
		if (open === undefined) throw fileError("EIO", "the kernel uses a file that is not open");
		return open;
	}
}

/** The version of the source that a handle reads or edits. */
const storedStateOf = ({ content }: OpenFile): FileState | undefined =>
	"file" in content ? content.state : content.base;

/** The inodes of all mounts that have work queued. */
const locked = new Set<Inode>();

/** Runs the work when all earlier work on this file has finished. */
export function withLock<T>(inode: Inode, work: () => T | Promise<T>): Promise<T> {
	const result = (inode.queue ?? Promise.resolve()).then(work, work);
	inode.queue = result;
	locked.add(inode);
	return result.finally(() => {
		if (inode.queue !== result) return;
		inode.queue = undefined;
		locked.delete(inode);
	});
}

export const below = (directory: string, name: string): string => (directory === "" ? name : `${directory}/${name}`);

export const isWithin = (path: string, top: string): boolean => path === top || path.startsWith(`${top}/`);
