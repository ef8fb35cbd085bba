/** Finds the directory that several files have in common. */
import { dirname } from "node:path";
import { isInside } from "@skein/kernel";

/** The innermost directory that contains all these files. There must be at least one. */
export function enclosingDirectory(files: readonly string[]): string {
	let common = dirname(files[0]!);
	for (const path of files) while (!isInside(path, common) && common !== dirname(common)) common = dirname(common);
	return common;
}
