/**
 * Sets the sizes, permissions and times of a mount's files. An attribute that the source cannot store causes a warning
 * and no error, because programs such as `cp -p` and `tar` must work.
 */
import { errnoOf } from "../file-error.js";
import { modeOf, numberAt, type Owner } from "./fuse-protocol.js";
import { type Inode, withLock } from "./inodes.js";
import { followVersion, keepHandles } from "./keep-handles.js";
import type { TreeWriting } from "./mounted-tree.js";
import type { WorkingCopy } from "./working-copy.js";
import type { WrittenFiles, WrittenFilesOptions } from "./written-files.js";

export interface AttributeChangesOptions extends WrittenFilesOptions {
	readonly writing: TreeWriting;
	readonly owner: Owner;
	readonly warn: (message: string) => void;
}

/** The bits of a setattr request that say which fields are valid. */
const FATTR = { mode: 0x1, user: 0x2, group: 0x4, size: 0x8, modified: 0x20, handle: 0x40, now: 0x100 } as const;

export class AttributeChanges {
	readonly #options: AttributeChangesOptions;
	readonly #files: WrittenFiles;
	readonly #warned = new Set<string>();

	constructor(options: AttributeChangesOptions, files: WrittenFiles) {
		this.#options = options;
		this.#files = files;
	}

	/** @param body of a setattr request */
	async set(inode: Inode, body: Buffer): Promise<void> {
		const has = (bit: number): boolean => (body.readUInt32LE(0) & bit) !== 0;
		if (has(FATTR.size)) {
			const truncate = (copy: WorkingCopy) => copy.truncate(numberAt(body, 16));
			if (has(FATTR.handle)) await this.#files.change(numberAt(body, 8), truncate);
			else await this.#files.rewrite(inode, truncate);
		} else if (has(FATTR.modified)) {
			const time = Number(body.readBigInt64LE(40)) * 1000 + Math.floor(body.readUInt32LE(60) / 1_000_000);
			await this.#setModified(inode, has(FATTR.now) ? undefined : time);
		}
		if (has(FATTR.mode)) await this.#setMode(inode, body.readUInt32LE(68) & 0o777);
		const { user, group } = this.#options.owner;
		const differs = (bit: number, at: number, own: number) => has(bit) && body.readUInt32LE(at) !== own;
		if (differs(FATTR.user, 76, user) || differs(FATTR.group, 80, group)) this.#warnOnce("owners", inode);
	}

	/** Gives a file that was just stored the time that a program has set. The caller holds the inode's lock. */
	async afterStore(inode: Inode, { modified }: WorkingCopy): Promise<void> {
		const refusal = modified === undefined ? undefined : await this.#storeModified(inode, modified);
		if (refusal !== undefined) this.#warnOnce("times", inode, refusal);
	}

	async #setMode(inode: Inode, mode: number): Promise<void> {
		const { writing, owner } = this.#options;
		const { setMode } = writing;
		if (setMode === undefined) {
			if (inode.seen !== undefined && modeOf(inode.seen, owner) !== mode) this.#warnOnce("rights", inode);
			return;
		}
		await withLock(inode, async () => {
			const copy = this.#files.copies.get(inode);
			if (copy?.isDirty !== true && !inode.isRemoved)
				await keepHandles(this.#options, [inode], () => setMode(inode.path, mode));
			if (copy !== undefined) copy.mode = mode;
		});
	}

	/** @param modified undefined for the current time */
	async #setModified(inode: Inode, modified: number | undefined): Promise<void> {
		const refusal = await withLock(inode, () => {
			const copy = this.#files.copies.get(inode);
			if (copy !== undefined) copy.modified = modified;
			return copy?.isDirty === true || inode.isRemoved ? undefined : this.#storeModified(inode, modified);
		});
		if (refusal === undefined) return;
		// Every source gives the current time to a file that is stored again.
		if (modified === undefined && inode.seen?.kind === "file")
			await this.#files.rewrite(inode, (copy) => copy.truncate(copy.state.size));
		else this.#warnOnce("times", inode, refusal);
	}

	/** Returns the reason if the source does not set the time. */
	async #storeModified(inode: Inode, modified: number | undefined): Promise<string | undefined> {
		const { setModified } = this.#options.writing;
		if (setModified === undefined) return "the source cannot set times";
		try {
			const change = await setModified(inode.path, modified);
			if (change.state.kind === "file") followVersion(this.#options, inode, change);
			return undefined;
		} catch (error) {
			if (!/^(?:EPERM|EACCES)$/.test(errnoOf(error) ?? "")) throw error;
			return (error as Error).message;
		}
	}

	#warnOnce(what: string, { path }: Inode, reason?: string): void {
		const first = `the first was for ${path || "."}${reason === undefined ? "" : ` (${reason})`}`;
		if (!this.#warned.has(what)) this.#options.warn(`changes to ${what} are not persisted in this mount; ${first}`);
		this.#warned.add(what);
	}
}
