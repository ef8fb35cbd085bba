/** Path resolution, file versions and exact reads, for reading and writing on this machine. */
import { type FileHandle, lstat, realpath, stat } from "node:fs/promises";
import { join } from "node:path";
import { type FileState, findFileNameProblem, isInside, withSlashes } from "@skein/kernel";
import { fileError } from "../file-error.js";

export type Stats = Awaited<ReturnType<typeof statOf>>;
export const statOf = (path: string) => stat(path, { bigint: true });

/** A file that is being written is in its final directory, under a name that readers do not see. */
export const DRAFT_PREFIX = ".skein-draft-";
export const isDraft = (name: string): boolean => /^\.skein-draft-[0-9a-f-]{36}$/.test(name);

/** The real path, if it is inside the directory. @param where names the path in errors */
export async function locate(directory: string, path: string, where: string): Promise<string> {
	checkNames(path, where);
	// `--permission` refuses to resolve "/", unless it allows all paths.
	const realDirectory = directory === "/" ? directory : realpath(directory);
	const [root, real] = await Promise.all([realDirectory, realpath(join(directory, path))]);
	if (!isInside(real, root)) throw outside(where);
	return real;
}

export const namesOf = (path: string): string[] => path.split("/").filter((name) => name !== "" && name !== ".");

export function checkNames(path: string, where: string): void {
	const names = withSlashes(path).split("/");
	if (names.includes("..")) throw outside(where);
	if (path.includes("\0")) throw fileError("ENOENT", `${where}: a name cannot contain a NUL character`);
	if (names.some(isDraft))
		throw fileError("EACCES", `${where}: such names are reserved for files that are being written`);
}

/** @throws EINVAL if this system cannot give a file one of the names in the path */
export function checkWritableNames(path: string, where: string): void {
	for (const name of namesOf(path)) {
		const problem = findFileNameProblem(name);
		if (problem !== undefined) throw fileError("EINVAL", `${where}: ${problem}`);
	}
}

const outside = (where: string): Error => fileError("EACCES", `${where} points outside the served directory`);

export function stateOf(found: Stats): FileState {
	const kind = found.isFile() ? "file" : found.isDirectory() ? "folder" : "other";
	const size = kind === "file" ? Number(found.size) : 0;
	return { kind, size, modified: Number(found.mtimeNs / 1_000_000n), version: versionOf(found) };
}

/** This includes ctime, because programs can set mtime. */
export const versionOf = ({ dev, ino, size, mtimeNs, ctimeNs }: Stats): string =>
	[dev, ino, size, mtimeNs, ctimeNs].map((part) => part.toString(36)).join("-");

/** Undefined for the versions of other sources. */
const partsOf = (version: string) => /^(?<file>\w+-\w+)-(?<size>\w+)--?\w+-(?<changed>\w+)$/.exec(version)?.groups;

export const isOfDisk = (version = ""): boolean => partsOf(version) !== undefined;

/** Whether two versions of disks have different inode numbers. Device numbers can change when a node restarts. */
export const isReplaced = (one: string, other: string): boolean =>
	isOfDisk(one) && isOfDisk(other) && one.split("-")[1] !== other.split("-")[1];

/** Whether two versions have one inode number. */
export const isSameFile = (one: string, other: string): boolean =>
	partsOf(one) !== undefined && partsOf(one)?.file === partsOf(other)?.file;

/** By how many bytes a file has grown since a version. -1 for another file, even if it has reused the inode number. */
export function growthSince(version: string, current: Stats): number {
	const { size = "", changed = "" } = partsOf(version) ?? {};
	const isSame =
		isSameFile(version, versionOf(current)) &&
		current.birthtimeNs.toString(36).padStart(changed.length, "0") <= changed;
	return isSame ? Number(current.size) - Number.parseInt(size, 36) : -1;
}

export const codeOf = (error: unknown): string | undefined => (error as NodeJS.ErrnoException).code;

export const ignoring =
	(...codes: readonly string[]) =>
	(error: unknown): undefined => {
		if (!codes.includes(codeOf(error) ?? "")) throw error;
	};

export const findState = (path: string): Promise<Stats | undefined> =>
	lstat(path, { bigint: true }).catch(ignoring("ENOENT"));

export async function readExactly(file: FileHandle, offset: number, length: number): Promise<Uint8Array> {
	// Only the filled part is returned, so the memory need not be zeroed.
	const bytes = new Uint8Array(Buffer.allocUnsafeSlow(length).buffer);
	let filled = 0;
	while (filled < length) {
		const { bytesRead } = await file.read(bytes, filled, length - filled, offset + filled);
		// The file is shorter than before. The next check of its version will notice this.
		if (bytesRead === 0) break;
		filled += bytesRead;
	}
	return filled === length ? bytes : bytes.slice(0, filled);
}
