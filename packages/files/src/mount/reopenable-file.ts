/**
 * The descriptor of a working copy. A mount can have more open files than its process has descriptors, so the least recently used
 * are closed, and opened again on demand. That begins only at a quarter of the limit, because an open file survives its removal.
 */
import * as fs from "node:fs";
import { errorMessage, readProc } from "@skein/kernel";
import { fileError } from "../file-error.js";
import { codeOf } from "../source/local-paths.js";

export class ReopenableFile {
	/** The files of this thread whose descriptors may be closed. Least recently used first. */
	static readonly #closable = new Set<ReopenableFile>();
	static #maxOpen: number | undefined;
	readonly #path: string;
	readonly #flags: "r+" | "r";
	#fd: number | undefined;
	/** Why the file must not be opened again. */
	#failure: Error | undefined;

	constructor(path: string, flags: "wx+" | "r") {
		this.#path = path;
		this.#flags = flags === "r" ? "r" : "r+";
		this.#open(flags);
	}

	/** It is valid until another of these files is used. @throws EIO if the file is closed or gone, and the errors of `open` */
	get fd(): number {
		if (this.#fd !== undefined) {
			if (ReopenableFile.#closable.delete(this)) ReopenableFile.#closable.add(this);
			return this.#fd;
		}
		if (this.#failure !== undefined) throw this.#failure;
		try {
			return this.#open(this.#flags);
		} catch (error) {
			if (codeOf(error) !== "ENOENT") throw error;
			throw fileError(
				"EIO",
				`the working copy ${this.#path} was removed, or saved by a mount of another machine or container; give each its own recovery directory`,
			);
		}
	}

	/** Later uses fail, such as those of a store that is still in flight. */
	close(): void {
		this.#failure = fileError("EIO", `the working copy ${this.#path} was closed`);
		this.#closeDescriptor();
	}

	#open(flags: string): number {
		const closable = ReopenableFile.#closable;
		ReopenableFile.#maxOpen ??= Number(/^Max open files +(\d+)/m.exec(readProc("self/limits") ?? "")?.[1] ?? 1024) / 4;
		for (const oldest of closable) {
			if (closable.size < ReopenableFile.#maxOpen) break;
			oldest.#evict();
		}
		this.#fd = fs.openSync(this.#path, flags, 0o600);
		closable.add(this);
		return this.#fd;
	}

	#evict(): void {
		ReopenableFile.#closable.delete(this);
		try {
			// Only its descriptor leads to a file that was moved or removed.
			if (fs.existsSync(this.#path)) this.#closeDescriptor();
		} catch (error) {
			// A network file system reports a failed write only now.
			this.#failure = fileError("EIO", `the working copy ${this.#path} is incomplete: ${errorMessage(error)}`);
		}
	}

	#closeDescriptor(): void {
		const fd = this.#fd;
		this.#fd = undefined;
		ReopenableFile.#closable.delete(this);
		if (fd !== undefined) fs.closeSync(fd);
	}
}
