import { statfsSync } from "node:fs";

/**
 * Returns the string to append to an error about a database in `directory`. SQLite often reports a full disk only as an
 * I/O error.
 */
export function fullDiskHint(directory: string): string {
	try {
		const { blocks, bavail } = statfsSync(directory);
		// Some file systems report no sizes.
		return blocks > 0 && bavail === 0 ? `; the disk of ${directory} has no free space` : "";
	} catch {
		// The caller reports the original error.
		return "";
	}
}
