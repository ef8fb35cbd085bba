/**
 * Answers the kernel's requests about a mounted folder.
 *
 * M1  everything that a process reads from a file, and all pages that the kernel keeps of it, belong to one version. A
 *     handle for an earlier version gets ESTALE as soon as a later one was seen.
 * M2  a process that is being ended does not wait for a slow source. Other signals end no request, because programs do not
 *     expect this of files.
 */
import { constants } from "node:os";
import { type Clock, type FileState, wait } from "@skein/kernel";
import { errnoOf, fileError } from "../file-error.js";
import { staysInMount } from "../links.js";
import { ChangedFile } from "./changed-file.js";
import { FolderChanges } from "./folder-changes.js";
import {
	answerHeader,
	attributesAnswer,
	entryAnswer,
	initAnswer,
	listedEntry,
	listedLength,
	NOTHING,
	nameIn,
	numberAt,
	Op,
	type Owner,
	openedAnswer,
	type Request,
	readRequest,
	type ShownState,
	spaceAnswer,
} from "./fuse-protocol.js";
import { below, type Inode, Inodes } from "./inodes.js";
import type { MountedTree } from "./mounted-tree.js";
import { isEnding, programOf } from "./programs.js";
import { isForWriting } from "./written-files.js";

export interface MountedFolderOptions {
	readonly tree: MountedTree;
	readonly owner: Owner;
	readonly clock: Clock;
	/** Sends an answer to the kernel. */
	readonly write: (parts: readonly Uint8Array[]) => void;
	/** Called with errors whose cause the kernel does not pass on. */
	readonly log: (error: Error) => void;
	readonly counts: { errors: number };
}

/** Undefined if the kernel expects no answer. */
type Answer = Uint8Array | undefined | Promise<Uint8Array>;

const OPENING: readonly number[] = [Op.open, Op.create, Op.opendir];

/** Milliseconds between two looks whether a process that got a signal is being ended. */
const LOOK = 200;

export class MountedFolder {
	readonly #options: MountedFolderOptions;
	readonly #inodes = new Inodes();
	readonly #changes: FolderChanges | undefined;
	/** The requests without an answer, with the threads that wait for them. */
	readonly #waiting = new Map<bigint, number>();
	#logged: unknown;

	constructor(options: MountedFolderOptions) {
		this.#options = options;
		const { tree, owner } = options;
		this.#changes =
			tree.writing &&
			new FolderChanges({
				tree,
				owner,
				writing: tree.writing,
				inodes: this.#inodes,
				current: (inode) => this.#current(inode),
				attributes: (inode) => this.#attributes(inode),
				log: (error) => this.#log(error),
				warn: (message) => options.log(new Error(message)),
			});
	}

	/** Resolves when all that programs have closed is stored. */
	async close(): Promise<void> {
		await this.#changes?.files.close();
	}

	async receive(bytes: Uint8Array): Promise<void> {
		const request = readRequest(bytes);
		this.#waiting.set(request.id, request.thread);
		try {
			const answer = await (this.#changes?.answer(request) ?? this.#answer(request));
			// The program has ended meanwhile, so the kernel will never close what was opened for it.
			if (answer !== undefined && OPENING.includes(request.op) && !this.#waiting.has(request.id))
				await this.#release(numberAt(Buffer.from(answer), answer.length - 16));
			if (answer !== undefined) this.#write(request.id, answer, 0);
		} catch (error) {
			const errno = errnoOf(error) ?? "EIO";
			// A file that was not stored is in the log already.
			if (request.op !== Op.flush && /^(?:EIO|ETIMEDOUT|ENODATA)$/.test(errno)) this.#log(error as Error);
			this.#write(request.id, NOTHING, constants.errno[errno]);
		} finally {
			this.#waiting.delete(request.id);
		}
	}

	/** One failure often ends many requests. */
	#log(error: Error): void {
		this.#options.counts.errors += 1;
		if (error !== this.#logged) this.#options.log(error);
		this.#logged = error;
	}

	#write(id: bigint, answer: Uint8Array, error: number): void {
		if (this.#waiting.delete(id)) this.#options.write([answerHeader(id, answer.length, error), answer]);
	}

	#answer({ op, id, inode, thread, body }: Request): Answer {
		switch (op) {
			case Op.init:
				return initAnswer(body);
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
				return this.#openFolder(this.#inodes.get(inode));
			case Op.readdirplus:
				return this.#list(this.#inodes.get(inode), body);
			case Op.release:
			case Op.releasedir:
				return this.#release(numberAt(body, 0));
			case Op.statfs:
				return spaceAnswer(0);
			case Op.flush:
			case Op.destroy:
				return NOTHING;
			case Op.interrupt:
				void this.#interrupt(body.readBigUInt64LE(0));
				return undefined;
			case Op.forget:
				this.#inodes.forget(inode, numberAt(body, 0));
				return undefined;
			case Op.forgetMany:
				for (let i = 0; i < body.readUInt32LE(0); i += 1)
					this.#inodes.forget(numberAt(body, 8 + 16 * i), numberAt(body, 16 + 16 * i));
				return undefined;
			default:
				this.#write(id, NOTHING, constants.errno.ENOSYS);
				return undefined;
		}
	}

	/** The kernel tells only of the first signal, and a later one may end the process. */
	async #interrupt(id: bigint): Promise<void> {
		for (let thread = this.#waiting.get(id); thread !== undefined; thread = this.#waiting.get(id)) {
			if (isEnding(thread)) this.#write(id, NOTHING, constants.errno.EINTR);
			else await wait(this.#options.clock, LOOK);
		}
	}

	async #lookup(folder: Inode, name: string): Promise<Uint8Array> {
		const path = below(folder.path, name);
		const asked = this.#inodes.ask();
		const state = this.#changes?.files.stateOf(this.#inodes.findAt(path)) ?? (await this.#options.tree.stat(path));
		const inode = this.#inodes.tell(path);
		this.#inodes.see(inode, state, asked);
		return entryAnswer(inode.number, state, this.#options.owner);
	}

	async #attributes(inode: Inode): Promise<Uint8Array> {
		const asked = this.#inodes.ask();
		const state = this.#changes?.files.stateOf(inode) ?? (await this.#stat(inode));
		this.#inodes.see(inode, state, asked);
		return attributesAnswer(inode.number, state, this.#options.owner);
	}

	async #stat(inode: Inode): Promise<ShownState> {
		const { path } = inode;
		if (inode.isRemoved && inode.seen !== undefined) return inode.seen;
		try {
			return await this.#options.tree.stat(path);
		} catch (error) {
			await this.#changes?.renamed;
			if (inode.path === path) throw error;
			return this.#stat(inode);
		}
	}

	/** The text is checked here, too, because the source may be one that is not trusted with the files of this machine. */
	async #readLink(inode: Inode): Promise<Uint8Array> {
		const { link } = await this.#stat(inode);
		if (link === undefined) throw fileError("ESTALE", `${inode.path} is no longer a symbolic link`);
		if (staysInMount(link, inode.path.split("/").length - 1)) return Buffer.from(link);
		throw fileError("EACCES", `${inode.path} points outside the served directory`);
	}

	/** After ESTALE, the kernel looks for the name again, and then opens the file with its new size, or makes it. */
	async #current(inode: Inode): Promise<FileState> {
		const state = await this.#stat(inode).catch((error) => {
			if (this.#changes === undefined || errnoOf(error) !== "ENOENT") throw error;
		});
		if (state !== undefined && state.kind !== "file" && state.link === undefined)
			throw fileError("EISDIR", `${inode.path} is not a regular file`);
		if (state?.kind !== "file" || state.version !== inode.seen?.version)
			throw fileError("ESTALE", `${inode.path} changed`);
		return state;
	}

	async #open(inode: Inode, thread: number, flags: number): Promise<Uint8Array> {
		const changed = await this.#changes?.files.open(inode, thread, flags);
		if (changed !== undefined) return openedAnswer(changed, { writes: isForWriting(flags) });
		const state = await this.#current(inode);
		const keepsPages = inode.pages === state.version;
		inode.pages = state.version;
		const content = { file: this.#options.tree.open(inode.path, state), state };
		const program = this.#changes === undefined ? 0 : programOf(thread);
		return openedAnswer(this.#inodes.hold({ inode, program, content }), { keepsPages });
	}

	async #read(body: Buffer): Promise<Uint8Array> {
		const open = this.#inodes.file(numberAt(body, 0));
		const { inode, content } = open;
		const [offset, length] = [numberAt(body, 8), body.readUInt32LE(16)];
		if (content instanceof ChangedFile) return this.#changes!.files.read(open, content, offset, length);
		const bytes = await content.file.read(offset, length);
		if (content.state.version === inode.seen?.version) return bytes;
		throw fileError("ESTALE", `${inode.path} changed while it was being read`);
	}

	async #release(handle: number): Promise<Uint8Array> {
		await this.#changes?.files.release(handle);
		this.#inodes.files.delete(handle);
		this.#inodes.folders.delete(handle);
		return NOTHING;
	}

	async #openFolder({ path }: Inode): Promise<Uint8Array> {
		const asked = this.#inodes.ask();
		const stored = await this.#options.tree.list(path);
		return openedAnswer(this.#inodes.hold({ entries: this.#changes?.withUnstored(path, stored) ?? stored, asked }));
	}

	#list(folder: Inode, body: Buffer): Uint8Array {
		const handle = this.#inodes.folders.get(numberAt(body, 0));
		if (handle === undefined) throw fileError("EIO", `${folder.path} is not open`);
		let room = body.readUInt32LE(16);
		const answer: Buffer[] = [];
		for (let i = numberAt(body, 8); i < handle.entries.length + 2; i += 1) {
			const { name, ...state } = handle.entries[i - 2] ?? { ...FOLDER, name: i === 0 ? "." : ".." };
			room -= listedLength(name);
			if (room < 0) break;
			const known = i < 2 ? undefined : this.#known(below(folder.path, name), state, handle.asked);
			answer.push(listedEntry({ name, next: i + 1, known, state }, this.#options.owner));
		}
		return Buffer.concat(answer);
	}

	/** Undefined if the entry cannot be opened, or if something later is known about it than the list says. */
	#known(path: string, state: ShownState, asked: number): { inode: number; state: FileState } | undefined {
		const isUnknown = state.kind === "other" && state.link === undefined;
		if (isUnknown || state.isUnstored === true || asked < (this.#changes?.changedAt ?? 0)) return undefined;
		const inode = this.#inodes.tell(path);
		this.#inodes.see(inode, state, asked);
		if (inode.seen?.version === state.version) return { inode: inode.number, state };
		this.#inodes.forget(inode.number, 1);
		return undefined;
	}
}

const FOLDER = { kind: "folder", size: 0, modified: 0, version: "" } as const;
