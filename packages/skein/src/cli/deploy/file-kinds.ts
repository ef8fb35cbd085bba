/** Distinguishes the code of a deployment, which a build always replaces, from data and databases. */
import { closeSync, openSync, readSync, statSync } from "node:fs";
import { withSlashes } from "@skein/kernel";

const CODE = /\.(?:[cm]?[jt]sx?(?:\.map)?|css\.map|node)$|(?:^|\/)(?:package|tsconfig[^/]*|skein\.manifest)\.json$/;

export const isCode = (path: string): boolean => CODE.test(withSlashes(path));

export const isInstalled = (path: string): boolean => /\/node_modules(?:\/|$)/.test(withSlashes(path));

/** The files of an SQLite database are valid only together. Takes any of them, and returns the main file first. */
export const databaseParts = (path: string): string[] =>
	["", "-wal", "-shm", "-journal"].map((end) => path.replace(/-(?:wal|shm|journal)$/, "") + end);

export const isDatabase = (file: string): boolean => readHeader(file) === "SQLite format 3\0";

/** The log without which the main file lacks commits or has half a transaction. A finished journal is empty or begins with zeros. */
export const findPendingLog = (database: string): string | undefined =>
	[`${database}-wal`, `${database}-journal`].find((log) => /^[^\0]/.test(readHeader(log)));

function readHeader(file: string): string {
	if (statSync(file, { throwIfNoEntry: false })?.isFile() !== true) return "";
	const [fd, bytes] = [openSync(file, "r"), Buffer.alloc(16)];
	try {
		return bytes.toString("latin1", 0, readSync(fd, bytes));
	} finally {
		closeSync(fd);
	}
}
