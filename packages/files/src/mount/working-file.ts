/**
 * The bytes of a working copy, in a private directory. While they differ from the source, a second file there says whose
 * they are. All calls block, because libuv's pool may be waiting for this mount, or the process may be exiting.
 */
import * as fs from "node:fs";
import { dirname, join } from "node:path";
import { errorMessage, nextTurn, platform } from "@skein/kernel";
import { asWriteError } from "../file-error.js";
import { ignoring } from "../source/local-paths.js";
import { ReopenableFile } from "./reopenable-file.js";

export const CHUNK_BYTES = 1024 * 1024;
const [CONTENT, ORIGIN] = ["content", "origin.json"];

export interface WorkingFileOptions {
	readonly folder: string;
	readonly mountPoint: string;
	readonly log: (message: string) => void;
}

export class WorkingFile {
	readonly #options: WorkingFileOptions;
	readonly #content: string;
	readonly #file: ReopenableFile;
	#isOnlyCopy = false;

	constructor(options: WorkingFileOptions, flags: "wx+" | "r") {
		this.#options = options;
		this.#content = join(options.folder, CONTENT);
		this.#file = new ReopenableFile(this.#content, flags);
	}

	stat(): fs.Stats {
		return fs.fstatSync(this.#file.fd);
	}

	read(offset: number, length: number): Uint8Array {
		const bytes = Buffer.allocUnsafe(length);
		return bytes.subarray(0, fs.readSync(this.#file.fd, bytes, 0, length, offset));
	}

	*chunks(): Generator<Uint8Array> {
		const { size } = this.stat();
		for (let at = 0; at < size; at += CHUNK_BYTES) yield this.read(at, Math.min(CHUNK_BYTES, size - at));
	}

	/** Returns how many bytes were written: fewer if the disk has filled up. */
	write(offset: number, bytes: Uint8Array): number {
		return this.#onDisk(() => fs.writeSync(this.#file.fd, bytes, 0, bytes.length, offset));
	}

	truncate(size: number): void {
		this.#onDisk(() => fs.ftruncateSync(this.#file.fd, size));
	}

	/**
	 * Records which file has unstored changes here, or that none has. A failure is only logged, because a program must be
	 * able to truncate a file on a full disk.
	 */
	setOrigin(path: string | undefined): void {
		const { folder, mountPoint, log } = this.#options;
		const origin = join(folder, ORIGIN);
		try {
			if (path === undefined) fs.rmSync(origin, { force: true });
			else {
				fs.writeFileSync(`${origin}.new`, JSON.stringify({ mountPoint, path }));
				fs.renameSync(`${origin}.new`, origin);
			}
		} catch (error) {
			log(`${path ?? folder} cannot be recovered if this process is killed: ${errorMessage(error)}`);
		}
	}

	/** Moves the content below the first directory that accepts it. Returns the part of a message that says where it is. */
	*save(path: string, parents: readonly string[]): Generator<void, string> {
		const failures: string[] = [];
		for (const parent of parents) {
			try {
				return [`its content is saved as ${yield* this.#saveBelow(parent, path)}`, ...failures].join("; ");
			} catch (error) {
				failures.push(errorMessage(error));
			}
		}
		this.#isOnlyCopy = fs.existsSync(this.#content);
		if (this.#isOnlyCopy) return [`its content is saved as ${this.#content}`, ...failures].join("; ");
		return `its changes are lost, because they could not be saved either: ${failures.join("; ")}`;
	}

	/** Removes the directory, unless `save` has had to leave the content there. */
	close(): void {
		const { folder, log } = this.#options;
		try {
			this.#file.close();
			if (!this.#isOnlyCopy) fs.rmSync(folder, { recursive: true, force: true });
		} catch (error) {
			log(`${folder} could not be removed: ${errorMessage(error)}`);
		}
	}

	*#saveBelow(parent: string, path: string): Generator<void, string> {
		fs.mkdirSync(parent, { recursive: true, mode: 0o700 });
		const own = fs.mkdtempSync(join(parent, "skein-unstored-"));
		const [partial, saved] = [join(own, ".skein-partial"), join(own, path)];
		try {
			fs.mkdirSync(dirname(saved), { recursive: true });
			if (this.#moveTo(saved)) return saved;
			const flag = platform.hasPermissionModel ? "as" : "a";
			for (const chunk of this.chunks()) yield fs.appendFileSync(partial, chunk, { flag });
			fs.writeFileSync(partial, new Uint8Array(), { flag, flush: !platform.hasPermissionModel });
			fs.renameSync(partial, saved);
			return saved;
		} catch (error) {
			fs.rmSync(own, { recursive: true, force: true });
			throw error;
		}
	}

	/** False if the path is on another file system, or if the working directory was removed. */
	#moveTo(path: string): boolean {
		try {
			fs.renameSync(this.#content, path);
			return true;
		} catch (error) {
			return ignoring("EXDEV", "ENOENT")(error) ?? false;
		}
	}

	#onDisk<T>(work: () => T): T {
		try {
			return work();
		} catch (error) {
			throw asWriteError(error, `the working copy ${this.#content}`);
		}
	}
}

/** Undefined if the working directory has no unstored changes. */
export function findOrigin(folder: string): { readonly mountPoint: string; readonly path: string } | undefined {
	const names = fs.readdirSync(folder);
	if (!names.includes(CONTENT)) return undefined;
	if (names.includes(ORIGIN)) return JSON.parse(fs.readFileSync(join(folder, ORIGIN), "utf8"));
	// The disk was too full for the record.
	return names.length > 1 ? { mountPoint: "an unknown path", path: CONTENT } : undefined;
}

/** Lets other requests run between the steps. */
export async function runSteps<T>(steps: Generator<void, T>): Promise<T> {
	for (let step = steps.next(); ; step = steps.next()) {
		if (step.done === true) return step.value;
		await new Promise<void>(nextTurn);
	}
}
