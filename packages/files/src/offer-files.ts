/**
 * The node's side: service functions that read and change the directories in the node's `files` setting. They run on
 * the main thread, which only waits for the file system. A caller sees only the directories that the node's access
 * rules let it read.
 */

import type { DraftPart, FileState, FolderEntry, ReadOrder } from "@skein/kernel";
import {
	currentCaller,
	currentService,
	distributed,
	type NodeService,
	serviceFunctions,
	transfer,
} from "@skein/runtime/seam";
import { diskSlots } from "./descriptor-slots.js";
import { fileError } from "./file-error.js";
import { sha256 } from "./manifest/manifest.js";
import type { DraftTicket } from "./source/local-drafts.js";
import { LocalSource } from "./source/local-source.js";
import type { LocalWriting } from "./source/local-writing.js";

type ServedDirectory = string | { readonly folder: string; readonly write?: boolean };

/** The size limit for one read or write. */
const MAX_BYTES = 16 * 1024 * 1024;

export class FilesService implements NodeService {
	readonly name = "files";
	readonly functions = serviceFunctions.files;
	readonly runsOn = "main";
	readonly hasParts = true;
	readonly module = import.meta.url;
	readonly #directories = new Map<string, LocalSource>();
	readonly #writable = new Set<string>();

	/** @param offered the directories, by the names under which they are served */
	constructor(offered: Readonly<Record<string, ServedDirectory>>) {
		for (const [name, one] of Object.entries(offered)) {
			const { folder, write } = typeof one === "string" ? { folder: one, write: false } : one;
			this.#directories.set(name, new LocalSource(folder, name, { isOffered: true }));
			if (write === true) this.#writable.add(name);
		}
	}

	/** The names of the directories that the caller may read. */
	get names(): string[] {
		const caller = currentCaller();
		return [...this.#directories.keys()].filter((name) => caller.mayUsePart(this.name, name));
	}

	/** @throws ENOENT, SKEIN_ACCESS_DENIED */
	find(path: string): [directory: LocalSource, path: string] {
		const [name = "", ...rest] = String(path).split("/");
		currentCaller().checkPart(this.name, name);
		const directory = this.#directories.get(name);
		if (directory !== undefined) return [directory, rest.join("/")];
		throw fileError(
			"ENOENT",
			`no directory is served as "${name}"; the served directories are ${this.names.join(", ")}`,
		);
	}

	/** @throws ENOENT, EROFS, SKEIN_ACCESS_DENIED */
	findForWriting(path: string): [directory: LocalWriting, path: string] {
		const name = String(path).split("/")[0] ?? "";
		if (name === "")
			throw fileError("EROFS", "only the directories that a node serves can be written; name one of them");
		const [{ writing }, inner] = this.find(path);
		currentCaller().checkPart(this.name, name, "write");
		if (this.#writable.has(name)) return [writing, inner];
		const needed = `files: { ${name}: { folder: "…", write: true } }`;
		throw fileError(
			"EROFS",
			`"${name}" is served read-only; to allow writing, its node's configuration needs ${needed}`,
		);
	}

	start(): void {}
	async drain(): Promise<void> {}
	async close(): Promise<void> {}
}

const origin = { module: import.meta.url, service: "files" };

/** The virtual root, which contains all served directories. */
const ROOT_STATE: FileState = { kind: "folder", size: 0, modified: 0, version: "" };

/** Removes the name of the served directory from a path. */
const innerOf = (top: string): string => String(top).split("/").slice(1).join("/");

/**
 * @param top the path that the caller has mounted, if it wants links and permissions. Nodes older than 0.3.0 ignore it.
 */
export const statOffered = distributed(
	{ id: "skein/files/stat", ...origin },
	async (path: string, top?: string): Promise<FileState> => {
		if (path === "") return ROOT_STATE;
		const [directory, inner] = currentService<FilesService>().find(path);
		return (top === undefined ? directory : directory.withLinks(innerOf(top))).stat(inner);
	},
);

export const listOffered = distributed(
	{ id: "skein/files/list", ...origin },
	async (path: string, top?: string): Promise<FolderEntry[]> => {
		const service = currentService<FilesService>();
		if (path === "") return service.names.map((name) => ({ name, ...ROOT_STATE }));
		const [directory, inner] = service.find(path);
		return (top === undefined ? directory : directory.withLinks(innerOf(top))).list(inner);
	},
);

export const readOffered = distributed(
	{ id: "skein/files/read", ...origin },
	async (path: string, order: ReadOrder): Promise<Uint8Array> => transfer(await readLocal(path, order)),
);

/** Hashes a range, so that a caller can compare files without fetching them. */
export const hashOffered = distributed(
	{ id: "skein/files/hash", ...origin },
	async (path: string, order: ReadOrder): Promise<string> => sha256(await readLocal(path, order)),
);

async function readLocal(path: string, { version, offset, length, mayGrow }: ReadOrder): Promise<Uint8Array> {
	const areIntegers = [offset, length].every((number) => Number.isSafeInteger(number) && number >= 0);
	if (!areIntegers || length > MAX_BYTES)
		throw fileError("EINVAL", `a read must have between 0 and ${MAX_BYTES} bytes, not ${length}`);
	const [directory, inner] = currentService<FilesService>().find(path);
	return directory.read(inner, { version, offset, length, mayGrow: mayGrow === true });
}

const writable = (path: string) => currentService<FilesService>().findForWriting(path);

export const beginOffered = distributed(
	{ id: "skein/files/begin", ...origin },
	async (path: string, replaces: string | null | undefined, mode?: number): Promise<DraftTicket> => {
		const [directory, inner] = writable(path);
		return diskSlots.use(() => directory.beginDraft(inner, replaces, mode));
	},
);

export const writeOffered = distributed(
	{ id: "skein/files/write", ...origin },
	async (path: string, ticket: DraftTicket, part: DraftPart): Promise<void> => {
		const [directory, inner] = writable(path);
		return diskSlots.use(() => directory.writeDraft(inner, ticket, checked(part)));
	},
);

export const storeOffered = distributed(
	{ id: "skein/files/store", ...origin },
	async (path: string, ticket: DraftTicket, last: DraftPart): Promise<FileState> => {
		const [directory, inner] = writable(path);
		return diskSlots.use(() => directory.storeDraft(inner, ticket, checked(last)));
	},
);

export const discardOffered = distributed(
	{ id: "skein/files/discard", ...origin },
	async (path: string, ticket: DraftTicket): Promise<void> => {
		const [directory, inner] = writable(path);
		return directory.discardDraft(inner, ticket);
	},
);

/** @param top the path of the caller's address */
export const hasLinkOffered = distributed(
	{ id: "skein/files/hasLink", ...origin },
	async (path: string, top: string): Promise<boolean> => {
		const [directory, inner] = writable(path);
		return directory.hasLinkBelow(writable(top)[1], inner);
	},
);

/** `top` is the path of the caller's address. */
export type DirectoryChange =
	| { readonly what: "check" }
	| { readonly what: "makeFolder"; readonly mode?: number | undefined }
	| { readonly what: "setMode"; readonly mode: number }
	| { readonly what: "setModified"; readonly modified: number | undefined; readonly isTop: boolean }
	| { readonly what: "makeLink"; readonly target: string }
	| { readonly what: "remove"; readonly kind: "file" | "folder"; readonly top: string }
	| { readonly what: "rename"; readonly to: string };

export const changeOffered = distributed(
	{ id: "skein/files/change", ...origin },
	async (path: string, change: DirectoryChange): Promise<unknown> => {
		const [directory, inner] = writable(path);
		switch (change.what) {
			case "check":
				return directory.check(inner);
			case "makeFolder":
				return directory.makeFolder(inner, undefined, change.mode);
			case "setMode":
				return directory.setMode(inner, change.mode);
			case "setModified":
				return directory.setModified(inner, change.modified, undefined, change.isTop);
			case "makeLink":
				return directory.makeLink(inner, change.target);
			case "remove":
				return directory.removeBelow(writable(change.top)[1], inner, change.kind);
			case "rename": {
				const [other, to] = writable(change.to);
				if (other === directory) return directory.rename(inner, to);
				throw fileError("EXDEV", `${path} and ${change.to} are in different served directories of the node`);
			}
			default:
				throw fileError("EINVAL", "this node does not support the operation");
		}
	},
);

function checked(part: DraftPart): DraftPart {
	const { offset, bytes } = part;
	if (Number.isSafeInteger(offset) && offset >= 0 && bytes instanceof Uint8Array && bytes.length <= MAX_BYTES)
		return part;
	throw fileError("EINVAL", `a write must have at most ${MAX_BYTES} bytes and a position of 0 or more`);
}
