/** Handles the FUSE requests that list a directory. */
import type { FileState } from "@skein/kernel";
import { fileError } from "../file-error.js";
import type { DirectoryChanges } from "./directory-changes.js";
import { direntLength, encodeDirent, numberAt, type Owner, openReply, type VisibleState } from "./fuse-protocol.js";
import { below, type DirectoryHandle, type Inode, type Inodes } from "./inodes.js";
import type { MountedTree } from "./mounted-tree.js";

export interface DirectoryListingsOptions {
	readonly tree: MountedTree;
	readonly owner: Owner;
	readonly inodes: Inodes;
	/** Undefined for a read-only mount. */
	readonly changes: DirectoryChanges | undefined;
}

export class DirectoryListings {
	readonly #options: DirectoryListingsOptions;

	constructor(options: DirectoryListingsOptions) {
		this.#options = options;
	}

	async open(directory: Inode): Promise<Uint8Array> {
		return openReply(this.#options.inodes.addHandle(await this.#fetch(directory)));
	}

	async read(directory: Inode, body: Buffer): Promise<Uint8Array> {
		const handle = this.#options.inodes.folders.get(numberAt(body, 0));
		if (handle === undefined) throw fileError("EIO", `${directory.path} is not open`);
		// After `rewinddir`, a program must see the current entries.
		if (handle.wasRead === true && numberAt(body, 8) === 0) Object.assign(handle, await this.#fetch(directory));
		handle.wasRead = true;
		let remainingBytes = body.readUInt32LE(16);
		const reply: Buffer[] = [];
		for (let i = numberAt(body, 8); i < handle.entries.length + 2; i += 1) {
			const { name, ...state } = handle.entries[i - 2] ?? { ...DIRECTORY, name: i === 0 ? "." : ".." };
			remainingBytes -= direntLength(name);
			if (remainingBytes < 0) break;
			const known = i < 2 ? undefined : this.#known(below(directory.path, name), state, handle.sequence);
			reply.push(encodeDirent({ name, next: i + 1, known, state }, this.#options.owner));
		}
		return Buffer.concat(reply);
	}

	async #fetch({ path }: Inode): Promise<DirectoryHandle> {
		const { inodes, tree, changes } = this.#options;
		const sequence = inodes.nextSequence();
		// Taken first: a file that is stored during the request may be neither in the response nor dirty after it.
		const dirty = changes?.dirtyFilesIn(path) ?? [];
		const names = new Set(dirty.map(({ name }) => name));
		return { entries: [...(await tree.list(path)).filter(({ name }) => !names.has(name)), ...dirty], sequence };
	}

	/** Undefined if the entry cannot be opened, or if the listing is older than what is known about it. */
	#known(path: string, state: VisibleState, sequence: number): { inode: number; state: FileState } | undefined {
		const { inodes, changes } = this.#options;
		const isUnknown = state.kind === "other" && state.link === undefined;
		if (isUnknown || state.isDirty === true || sequence < (changes?.changedAt ?? 0)) return undefined;
		changes?.checkIdentity(path, state, sequence);
		const inode = inodes.lookup(path);
		if (!inodes.conflictsWith(inode, state)) inodes.observe(inode, state, sequence);
		if (inode.seen?.version === state.version) return { inode: inode.number, state };
		inodes.forget(inode.number, 1);
		return undefined;
	}
}

const DIRECTORY = { kind: "folder", size: 0, modified: 0, version: "" } as const;
