/** Errors about files. Each has the operating system's name for the error, in its message and in `details.errno`. */
import { type ErrorCode, isSkeinError, JoinError, mayBeOpen, SkeinError } from "@skein/kernel";

const CODES = {
	EACCES: "SKEIN_FILES_DENIED",
	EBUSY: "SKEIN_FILES_CONFLICT",
	EEXIST: "SKEIN_FILES_CONFLICT",
	EFBIG: "SKEIN_FILES_LIMIT",
	EINVAL: "SKEIN_FILES_INVALID",
	EIO: "SKEIN_FILES_SOURCE",
	EISDIR: "SKEIN_FILES_KIND",
	ENAMETOOLONG: "SKEIN_FILES_INVALID",
	ENODATA: "SKEIN_FILES_ARCHIVED",
	ENOENT: "SKEIN_FILES_MISSING",
	ENOSPC: "SKEIN_FILES_LIMIT",
	ENOTDIR: "SKEIN_FILES_KIND",
	ENOTEMPTY: "SKEIN_FILES_CONFLICT",
	EPERM: "SKEIN_FILES_DENIED",
	EROFS: "SKEIN_FILES_DENIED",
	ESTALE: "SKEIN_FILES_CHANGED",
	ETIMEDOUT: "SKEIN_FILES_TIMEOUT",
	EXDEV: "SKEIN_FILES_INVALID",
} as const satisfies Record<string, ErrorCode>;

export type FileErrno = keyof typeof CODES;

/** Marks an error as transient: a retry of the same request may succeed. */
export interface Transient {
	/** The minimum delay before a retry, in milliseconds. */
	readonly retryIn: number;
	/** Whether the source is unreachable. If it has never responded, the address may be wrong. */
	readonly isAway?: boolean;
}

/** The details of a server's error response. */
export interface HttpFailure {
	readonly status: number;
	/** The error code of an object store, such as `NoSuchKey`. */
	readonly refusal: string;
}

export const httpFailureOf = (error: unknown): Partial<HttpFailure> => (isSkeinError(error) ? error.details : {});

export function fileError(
	errno: FileErrno,
	what: string,
	cause?: unknown,
	details?: Partial<Transient & HttpFailure & { readonly readyIn: number; readonly isCancelled: true }>,
): SkeinError {
	return new SkeinError(CODES[errno], `${errno}: ${what}`, {
		details: { errno, ...details },
		...(cause === undefined ? {} : { cause }),
	});
}

/** How errors name a path of a source. */
export const nameBelow = (address: string, path: string): string =>
	path === "" ? address : `${address.replace(/\/+$/, "")}/${path}`;

/** Undefined if a retry would fail too. */
export function transientOf(error: unknown): Transient | undefined {
	const { retryIn, isAway } = isSkeinError(error) && errnoOf(error) !== undefined ? error.details : {};
	return typeof retryIn === "number" ? { retryIn, isAway: isAway === true } : undefined;
}

/** Whether a request was aborted or passed its task's deadline, which says nothing about the file or its source. */
export const isCancelled = (error: unknown): boolean =>
	error instanceof JoinError
		? error.isCancelled()
		: isSkeinError(error) && (error.details.isCancelled === true || isCancelled(error.cause));

/** Undefined for an error that is not about files. */
export function errnoOf(error: unknown): FileErrno | undefined {
	const errno = isSkeinError(error) ? error.details.errno : undefined;
	return isErrno(errno) ? errno : undefined;
}

/** Any other error shows that the source responds. */
export const isSourceFailure = (error: unknown): boolean => /^(EIO|ETIMEDOUT)$/.test(errnoOf(error) ?? "EIO");

export const isErrno = (code: unknown): code is FileErrno => typeof code === "string" && Object.hasOwn(CODES, code);

/** This is transient, because other calls close their files. */
export const isOutOfDescriptors = (error: unknown): boolean => /^E[MN]FILE$/.test(Object(error).code);

/** Converts a file system error to a `SkeinError`. The message does not reveal the file's real path. */
export function asFileError(error: unknown, where: string, hint = ""): SkeinError {
	if (errnoOf(error) !== undefined) return error as SkeinError;
	const code = String((error as NodeJS.ErrnoException).code ?? error);
	if (isOutOfDescriptors(error))
		return fileError("EIO", `${where}: too many open files; raise the limit with \`ulimit -n\``, undefined, {
			retryIn: 0,
		});
	const [errno, what] = READ_MESSAGES[code] ?? ["EIO", `the file system returned ${code}`];
	return fileError(errno, `${where}: ${what}${errno === "ENOENT" ? hint : ""}`);
}

/** Like `asFileError`, for writes. */
export function asWriteError(error: unknown, where: string): SkeinError {
	if (mayBeOpen(error) && (error as NodeJS.ErrnoException).syscall === "rename")
		return fileError(
			"EBUSY",
			`${(error as { dest?: string }).dest ?? where}: Windows cannot replace a file that is open or protected; close it in other programs`,
		);
	const [errno, what] = WRITE_MESSAGES[String((error as NodeJS.ErrnoException).code)] ?? [];
	return errno === undefined ? asFileError(error, where) : fileError(errno, `${where}: ${what}`);
}

export const writeConflict = (where: string): SkeinError =>
	fileError("ESTALE", `${where} was not stored, because another writer changed or removed it in the meantime`);

type ErrnoMessages = Readonly<Record<string, readonly [errno: FileErrno, what: string]>>;

const WRITE_MESSAGES: ErrnoMessages = {
	EACCES: ["EACCES", "permission to write is denied"],
	EBUSY: ["EBUSY", "it is busy"],
	EDQUOT: ["ENOSPC", "the disk quota is exceeded"],
	EEXIST: ["EEXIST", "it already exists"],
	EFBIG: ["EFBIG", "the file is too large for the file system"],
	EINVAL: ["EINVAL", "the file system does not accept this name"],
	ENAMETOOLONG: ["ENAMETOOLONG", "the name is too long"],
	ENOSPC: ["ENOSPC", "the disk is full"],
	ENOTEMPTY: ["ENOTEMPTY", "the directory is not empty"],
	EPERM: ["EACCES", "permission to write is denied"],
	ERR_ACCESS_DENIED: [
		"EACCES",
		"Node's --permission forbids writing it; add its directory to --allow-fs-read and --allow-fs-write",
	],
	EROFS: ["EROFS", "its file system is read-only"],
	EXDEV: ["EXDEV", "the new name is on another file system"],
};

const READ_MESSAGES: ErrnoMessages = {
	EACCES: ["EACCES", "permission to read is denied"],
	EEXIST: ["EINVAL", "it already exists"],
	EISDIR: ["EISDIR", "it is a directory"],
	ELOOP: ["EACCES", "too many levels of symbolic links"],
	ENAMETOOLONG: ["ENOENT", "the name is too long"],
	ENOENT: ["ENOENT", "no such file or directory"],
	ENOTDIR: ["ENOTDIR", "a component of the path is not a directory"],
	EPERM: ["EACCES", "permission to read is denied"],
	ERR_ACCESS_DENIED: ["EACCES", "Node's --permission forbids reading it; add it to --allow-fs-read"],
};
