/** The renames that are in progress in a mount. On S3, that of a directory takes long, and is not atomic. */
import { posix } from "node:path";
import { errnoOf } from "../file-error.js";
import { numberAt, Op, type Request } from "./fuse-protocol.js";
import { below, type Inodes, isWithin } from "./inodes.js";

interface Rename {
	readonly path: string;
	readonly to: string;
	/** The thread that has requested it. */
	readonly thread: number;
}

interface RenamesOptions {
	readonly inodes: Inodes;
	readonly warn: (message: string) => void;
}

export class Renames {
	/** Each promise resolves with whether its rename has succeeded. */
	readonly #running = new Map<Promise<boolean>, Rename & { readonly isDirectory: boolean }>();
	readonly #options: RenamesOptions;
	#failed: { readonly thread: number; readonly nested: string; readonly error: Error } | undefined;

	constructor(options: RenamesOptions) {
		this.#options = options;
	}

	async run(rename: Rename, work: () => Promise<void>): Promise<void> {
		const { path, to, thread } = rename;
		// If its rollback fails, a rename leaves its destination. `mv` would move the directory into it, and exit with 0.
		if (this.#failed?.thread === thread && this.#failed.nested === to) throw this.#failed.error;
		const isDirectory = this.#options.inodes.findAt(path)?.seen?.kind === "folder";
		const renaming = work().catch((error: Error) => {
			if (isDirectory && !/^(?:ENOTEMPTY|EEXIST|EPERM)$/.test(errnoOf(error) ?? "")) {
				this.#failed = { thread, nested: below(to, posix.basename(path)), error };
				this.#options.warn(`the rename of ${path} to ${to} failed: ${error.message}`);
			}
			throw error;
		});
		const settled: Promise<boolean> = Promise.allSettled([renaming]).then(([{ status }]) => {
			this.#running.delete(settled);
			return status === "fulfilled";
		});
		this.#running.set(settled, { ...rename, isDirectory });
		return renaming;
	}

	/** Resolves after a rename that is changing the inode's path. Undefined if there is none. */
	find(inode: number): Promise<unknown> | undefined {
		const path = this.#options.inodes.find(inode)?.path;
		for (const [settled, rename] of this.#running)
			if (path !== undefined && isWithin(path, rename.path)) return settled;
		return undefined;
	}

	/** Like `find`, for the inodes whose paths a request uses. */
	findFor({ op, inode, body }: Request): Promise<unknown> | undefined {
		if (op === Op.read) return undefined;
		return this.find(inode) ?? (op === Op.rename ? this.find(numberAt(body, 0)) : undefined);
	}

	/** Waits for the renames of directories, and returns how many have failed. The source's timeout ends the wait. */
	async finish(): Promise<number> {
		const folders = [...this.#running].filter(([, { isDirectory }]) => isDirectory);
		for (const [, { path, to }] of folders)
			this.#options.warn(`finishing the rename of ${path} to ${to}, although its program gets an error`);
		return (await Promise.all(folders.map(([settled]) => settled))).filter((isDone) => !isDone).length;
	}

	/** Call it if the process exits. */
	reportUnfinished(): void {
		for (const { path, to } of this.#running.values())
			this.#options.warn(`the rename of ${path} to ${to} was interrupted; each file is under one of the names or both`);
	}
}
