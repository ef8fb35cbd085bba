/** The numbers that the kernel uses for files and folders of a mount as long as it remembers them, and for open ones. */
import type { FileState, FolderEntry } from "@skein/kernel";
import { fileError } from "../file-error.js";
import type { ChangedFile } from "./changed-file.js";
import type { MountedFile } from "./mounted-tree.js";

export interface Inode {
	readonly number: number;
	path: string;
	/** How often the kernel was told this number. */
	told: number;
	/** The state that was last seen, and the number of the question that saw it. */
	seen: FileState | undefined;
	asked: number;
	/** The version whose pages the kernel may have. */
	pages: string | undefined;
	/** Whether a program has removed or replaced it through this mount. It may still be open. */
	isRemoved: boolean;
}

export interface OpenFile {
	readonly inode: Inode;
	/** The process that opened it. It is 0 in a mount that is only read. */
	readonly program: number;
	/** The version that is read, or the copy in which the program makes its changes. */
	content: { readonly file: MountedFile; readonly state: FileState } | ChangedFile;
	/** Undefined if it is only read. */
	readonly writer?: { hasWritten: boolean; isClosed: boolean };
}

export interface OpenFolder {
	readonly entries: readonly FolderEntry[];
	readonly asked: number;
}

export class Inodes {
	readonly files = new Map<number, OpenFile>();
	readonly folders = new Map<number, OpenFolder>();
	readonly #byNumber = new Map<number, Inode>();
	readonly #byPath = new Map<string, Inode>();
	#last = 0;
	#lastHandle = 0;
	#lastQuestion = 0;

	constructor() {
		// The root has number 1, and the kernel never forgets it.
		this.tell("");
	}

	/** @throws ESTALE */
	get(number: number): Inode {
		const inode = this.#byNumber.get(number);
		if (inode === undefined) throw fileError("ESTALE", "the kernel requested an inode that it has already released");
		return inode;
	}

	findAt(path: string): Inode | undefined {
		return this.#byPath.get(path);
	}

	tell(path: string): Inode {
		let inode = this.#byPath.get(path);
		if (inode === undefined) {
			this.#last += 1;
			inode = { number: this.#last, path, told: 0, seen: undefined, asked: 0, pages: undefined, isRemoved: false };
			this.#byNumber.set(inode.number, inode);
			this.#byPath.set(path, inode);
		}
		inode.told += 1;
		return inode;
	}

	forget(number: number, times: number): void {
		const inode = this.#byNumber.get(number);
		if (inode === undefined || number === 1) return;
		inode.told -= times;
		if (inode.told > 0) return;
		this.#byNumber.delete(number);
		if (!inode.isRemoved) this.#byPath.delete(inode.path);
	}

	remove(path: string): void {
		const inode = this.#byPath.get(path);
		if (inode !== undefined) inode.isRemoved = true;
		this.#byPath.delete(path);
	}

	/** Gives the file or folder, and all that is in it, the new path. */
	move(path: string, to: string): void {
		this.remove(to);
		const inode = this.#byPath.get(path);
		const all = inode?.seen?.kind === "file" ? [inode] : [...this.#byPath.values()];
		for (const moved of all.filter((one) => isWithin(one.path, path))) {
			this.#byPath.delete(moved.path);
			moved.path = to + moved.path.slice(path.length);
			this.remove(moved.path);
			this.#byPath.set(moved.path, moved);
		}
	}

	/** The number of a new question to the source. */
	ask(): number {
		this.#lastQuestion += 1;
		return this.#lastQuestion;
	}

	/** Answers may arrive in another order than the questions. */
	see(inode: Inode, state: FileState | undefined, asked = this.ask()): void {
		if (asked < inode.asked) return;
		inode.asked = asked;
		inode.seen = state;
	}

	/** Returns the number of the handle. It is odd if this process has opened the file: see `read-requests.ts`. */
	hold(open: OpenFile | OpenFolder): number {
		this.#lastHandle += 2;
		const number = this.#lastHandle + ("program" in open && open.program === process.pid ? 1 : 0);
		if ("entries" in open) this.folders.set(number, open);
		else this.files.set(number, open);
		return number;
	}

	/** @throws EIO */
	file(handle: number): OpenFile {
		const open = this.files.get(handle);
		if (open === undefined) throw fileError("EIO", "the kernel uses a file that is not open");
		return open;
	}
}

export const below = (folder: string, name: string): string => (folder === "" ? name : `${folder}/${name}`);

export const isWithin = (path: string, top: string): boolean => path === top || path.startsWith(`${top}/`);
