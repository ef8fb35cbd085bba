/** Where files come from. Nodes, web servers, stores and local directories all have this interface. */

/** The metadata of a file or directory in a `FileSource`. */
export interface FileState {
	/** `other` is a device, or a link that leads nowhere or out of the directory. It has a name but cannot be read. */
	readonly kind: "file" | "folder" | "other";
	/** In bytes. 0 for anything that is not a file. */
	readonly size: number;
	/** Milliseconds since 1970. */
	readonly modified: number;
	/** An opaque version, like an ETag. It changes when the content changes. */
	readonly version: string;
	/**
	 * The target of a symbolic link, relative to its directory. It is empty, and `kind` is `other`, if the target is
	 * outside the source. Only the source from `withLinks` reports this and `mode`.
	 */
	readonly link?: string;
	/** The permission bits, such as 0o644. */
	readonly mode?: number;
}

/** An entry of a directory, as `FileSource.list` returns it. */
export interface FolderEntry extends FileState {
	/** The name of the entry, without its directory. */
	readonly name: string;
}

/** A request for a byte range of one version of a file. */
export interface ReadOrder {
	/** The version of the state that the caller knows. */
	readonly version: string;
	/** The first byte of the range. */
	readonly offset: number;
	/** The length of the range in bytes. */
	readonly length: number;
	/** @internal Whether a longer state of the same file will do. Only nodes and `file:` know such states. */
	readonly mayGrow?: boolean;
}

/** The idle timeout of one request to a `FileSource`. */
export interface IdleTimer {
	/** Fires when the request has timed out or was abandoned. */
	readonly signal: AbortSignal;
	/** Call this whenever data arrives. It resets the idle timeout. */
	heard(): void;
}

/**
 * A backend for `openFile` and `mount`. Paths are relative to the address that was opened, whose own path is `""`.
 * Errors have an operating system `code`, such as `"ENOENT"`. Transient ones also have `retryIn`, in milliseconds.
 */
export interface FileSource {
	/** True if the bytes are already on this machine, so that caching them on disk gains nothing. */
	readonly isHere: boolean;
	/** Returns the canonical name of a file, which is the same however its address was written. */
	nameOf(path: string): string;
	/** Returns the metadata of a path. Fails with ENOENT, or with EACCES if the path leads out of the source. */
	stat(path: string, idleTimer: IdleTimer): Promise<FileState>;
	/** The entries in any order. Fails with ENOTDIR for a file. */
	list(path: string, idleTimer: IdleTimer): Promise<FolderEntry[]>;
	/**
	 * Returns bytes of that version, and fewer than requested only at its end. Fails with ESTALE if the file has
	 * changed since.
	 */
	read(path: string, order: ReadOrder, idleTimer: IdleTimer): Promise<Uint8Array>;
	/**
	 * Returns the SHA-256 of what `read` would return, in hexadecimal. Implement it if that needs no transfer of the
	 * bytes.
	 */
	hash?(path: string, order: ReadOrder, idleTimer: IdleTimer): Promise<string>;
	/** Returns the same source, but reporting symbolic links and permissions. Implement it if the source has either. */
	withLinks?(): FileSource;
	/** The write operations. Absent for a read-only source. */
	readonly writing?: FileWriting;
	/** Releases the source's connections and files. Idempotent. */
	close(): Promise<void>;
}

/** Changes the files of a source. Paths and errors are those of the source; EROFS says that nothing can be written there. */
export interface FileWriting {
	/** Fails if it is certain that nothing can be written in this directory. */
	check(path: string, idleTimer: IdleTimer): Promise<void>;
	/**
	 * Starts a file that is invisible until it is stored. Missing parent directories are created.
	 *
	 * @param replaces the version that the file must still have when it is stored, or null if it must not exist. Default:
	 * its current version
	 * @param mode the permission bits, if the source has any. Default: the file's current ones
	 * @param content the expected size in bytes, and HTTP headers such as `content-type` for a source that stores them
	 */
	begin(
		path: string,
		replaces: string | null | undefined,
		idleTimer: IdleTimer,
		mode?: number,
		content?: { readonly size?: number | undefined; readonly headers?: Readonly<Record<string, string>> | undefined },
	): Promise<FileDraft>;
	/** Creates a directory. Fails with EEXIST if the path exists. */
	makeFolder(path: string, idleTimer: IdleTimer, mode?: number): Promise<void>;
	/** Sets the permission bits. Implement it if the source has permissions. */
	setMode?(path: string, mode: number, idleTimer: IdleTimer): Promise<void>;
	/**
	 * Sets the modification time, without following a link. Only mounts of nodes and of `file:` use it.
	 *
	 * @internal
	 * @param modified in milliseconds since 1970, or undefined for the source's current time
	 */
	setModified?(
		path: string,
		modified: number | undefined,
		idleTimer: IdleTimer,
	): Promise<{ readonly previousVersion: string; readonly state: FileState }>;
	/** @internal Creates a symbolic link. Fails with EPERM if its target could lead out of the source. */
	makeLink?(path: string, target: string, idleTimer: IdleTimer): Promise<void>;
	/** Removes a file or an empty directory. Fails with ENOTEMPTY for a directory with entries. */
	remove(path: string, kind: "file" | "folder", idleTimer: IdleTimer): Promise<void>;
	/** Replaces what is at `to`. Fails with EXDEV if the source cannot do it, so that the caller has to copy. */
	rename(path: string, to: string, idleTimer: IdleTimer): Promise<void>;
	/** @internal Rolls back a failed `rename` of this path that was not atomic, or finishes it and returns true. */
	recoverRename?(path: string, idleTimer: IdleTimer): Promise<boolean>;
	/** Whether the path is a link, or leads through one. A source implements this if `begin` follows links. */
	hasLink?(path: string, idleTimer: IdleTimer): Promise<boolean>;
}

/** One part of a multipart upload to a `FileDraft`. */
export interface DraftPart {
	/** The first part is 0. */
	readonly index: number;
	/** The byte offset of the part in the file. */
	readonly offset: number;
	/** The content of the part. */
	readonly bytes: Uint8Array;
	/** @internal In the last part of an edit: the CRC-32 of the start of the old file that the edit is based on. */
	readonly base?: { readonly length: number; readonly checksum: number } | undefined;
}

/** A file that is being written. Each function may be called again after an error with `retryIn`. */
export interface FileDraft {
	/** How many bytes this part has, unless it is the last. */
	partLength(index: number): number;
	/** Uploads one part. Several parts may be in flight at once. */
	write(part: DraftPart, idleTimer: IdleTimer): Promise<void>;
	/**
	 * Adds the last part, which may be empty, and commits the file atomically. Fails with ESTALE if another writer has
	 * changed the file since `begin`.
	 */
	store(last: DraftPart, idleTimer: IdleTimer): Promise<FileState>;
	/** Frees what was written. Idempotent. */
	discard(idleTimer: IdleTimer): Promise<void>;
}

/** Opens the files whose addresses begin with a scheme. */
export interface FileSourceKind {
	/** `"ftp"` for `openFile("ftp://host/file")`. */
	readonly scheme: string;
	/** Returns the source for an address. It must not connect yet: the source's methods do that. */
	open(address: string): FileSource;
}
