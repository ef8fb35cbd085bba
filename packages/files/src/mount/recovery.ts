/**
 * Where a mount's working copies are, and how those that were not stored are saved, also after the process was killed.
 *
 * R1  a working directory's name has its format version and an id. Its mount holds an abstract socket with that id,
 *     which the kernel releases however the process ends.
 * R2  a mount of another machine or network namespace looks dead. Its open files survive that. One whose descriptor
 *     `reopenable-file.ts` has closed fails with EIO, and its changes are saved and named by the mount that has taken it.
 */
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import * as fs from "node:fs";
import { createServer, type Server } from "node:net";
import { homedir, tmpdir } from "node:os";
import { basename, dirname, join, resolve } from "node:path";
import { errorMessage, isInside } from "@skein/kernel";
import { openMounts } from "@skein/runtime/seam";
import { asWriteError, fileError } from "../file-error.js";
import { codeOf } from "../source/local-paths.js";
import { findOrigin, runSteps, WorkingFile } from "./working-file.js";

export interface RecoveryOptions {
	readonly folder?: string | undefined;
	/** Undefined if there is no mount yet. */
	readonly mountPoint?: string;
	readonly log: (message: string) => void;
}

export class Recovery {
	/** The directories for saved files, in order of preference. */
	folders: readonly string[];
	readonly #options: RecoveryOptions;
	readonly #id = randomBytes(8).toString("hex");
	#claim: Server | undefined;

	constructor(options: RecoveryOptions) {
		this.#options = options;
		const written = options.folder ?? join(process.env.XDG_STATE_HOME || "~/.local/state", "skein", "recovery");
		this.folders = [...new Set([resolve(written.replace(/^~(?=$|\/)/, findHome)), resolve(tmpdir())])];
	}

	/** Marks this mount as running, and saves and names what killed ones have left. @throws EINVAL */
	async open(): Promise<void> {
		await this.#excludeMounted();
		this.#claim = await claim(this.#id);
		for (const parent of this.folders) {
			try {
				await this.#saveAbandoned(parent);
			} catch (error) {
				// This user cannot have left anything in such a directory.
				if (!/^(?:ENOENT|ENOTDIR|EACCES)$/.test(codeOf(error) ?? ""))
					this.#options.log(`${parent} could not be searched for unstored files: ${errorMessage(error)}`);
			}
		}
	}

	close(): void {
		this.#claim?.close();
	}

	/** @throws ENOSPC, EACCES, EIO */
	createFile(): WorkingFile {
		const { mountPoint = "", log } = this.#options;
		return this.#inWorkingDirectory((parent) => {
			const folder = fs.mkdtempSync(join(parent, `skein-working-1-${this.#id}-`));
			try {
				return new WorkingFile({ folder, mountPoint, log }, "wx+");
			} catch (error) {
				fs.rmdirSync(folder);
				throw error;
			}
		});
	}

	/** No file can be larger than the free space for its working copy. */
	freeBytes(): number {
		const { bavail, bsize } = this.#inWorkingDirectory((parent) => fs.statfsSync(parent));
		return bavail * bsize;
	}

	/** In a mount that it serves, this thread would wait for its own reply. */
	async #excludeMounted(): Promise<void> {
		const { folder, mountPoint = [] } = this.#options;
		const mountPoints = [...openMounts].map((other) => other.metrics().folder).concat(mountPoint);
		const [preferred] = this.folders;
		for (const path of this.folders)
			for (const top of mountPoints)
				if (await leadsInto(path, top)) this.folders = this.folders.filter((other) => other !== path);
		if (this.folders.length === 0 || (folder !== undefined && this.folders[0] !== preferred))
			throw fileError("EINVAL", `the recovery directory ${preferred} must be outside the mount`);
	}

	#inWorkingDirectory<T>(work: (parent: string) => T): T {
		let failure: Error | undefined;
		// TMPDIR may have been set because the home directory is too small.
		const prefersTemporary = this.#options.folder === undefined && Boolean(process.env.TMPDIR);
		for (const parent of prefersTemporary ? [...this.folders].reverse() : this.folders) {
			try {
				fs.mkdirSync(parent, { recursive: true, mode: 0o700 });
				return work(parent);
			} catch (error) {
				failure ??= asWriteError(error, `the directory for working copies, ${parent}`);
			}
		}
		throw failure;
	}

	async #saveAbandoned(parent: string): Promise<void> {
		for (const name of await fs.promises.readdir(parent)) {
			const id = /^skein-working-1-([0-9a-f]{16})-/.exec(name)?.[1];
			const claimed = id === undefined ? undefined : await claim(id);
			if (claimed === undefined) continue;
			const folder = join(parent, name);
			try {
				await this.#save(folder);
			} catch (error) {
				this.#options.log(`${folder} may have changes that were not stored: ${errorMessage(error)}`);
			} finally {
				claimed.close();
			}
		}
	}

	async #save(folder: string): Promise<void> {
		const { log } = this.#options;
		const found = fs.lstatSync(folder, { throwIfNoEntry: false });
		if (found?.isDirectory() !== true || found.uid !== process.geteuid?.()) return;
		const origin = findOrigin(folder);
		if (origin === undefined) return fs.rmSync(folder, { recursive: true, force: true });
		const { mountPoint, path } = origin;
		const file = new WorkingFile({ folder, mountPoint, log }, "r");
		const outcome = await runSteps(file.save(path, this.folders));
		file.close();
		log(`${path} was not stored, because an earlier mount at ${mountPoint} ended unexpectedly; ${outcome}`);
	}
}

/** Undefined if a running mount has the id (R1). Versions of Node pad a shorter name differently. */
async function claim(id: string): Promise<Server | undefined> {
	const server = createServer((socket) => socket.destroy()).unref();
	try {
		await once(server.listen({ path: `\0skein-mount-${id}`.padEnd(108, "-"), exclusive: true }), "listening");
		return server;
	} catch (error) {
		if (codeOf(error) !== "EADDRINUSE") throw error;
		return undefined;
	}
}

/** Whether an absolute path, which need not exist, is at or below another when links are followed. */
export const leadsInto = async (path: string, top: string): Promise<boolean> =>
	isInside(await realPathOf(path), await realPathOf(top));

const realPathOf = (path: string): Promise<string> =>
	fs.promises
		.realpath(path)
		.catch(async () => (path === dirname(path) ? path : join(await realPathOf(dirname(path)), basename(path))));

function findHome(): string {
	try {
		return homedir();
	} catch {
		// The user of a container may have no home directory.
		return "/";
	}
}
