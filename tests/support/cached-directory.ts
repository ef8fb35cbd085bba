/** Caches a directory that takes long to build, for all test runs of a machine. */
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";

/**
 * Creates `path` unless it exists. Runs that start together each build it, and the first result stays. Nobody may write there afterwards.
 * @param build fills the empty directory `result`. Its parent `work` takes temporary files
 */
export async function cachedDirectory(
	path: string,
	build: (result: string, work: string) => Promise<void>,
): Promise<void> {
	if (existsSync(path)) return;
	const work = mkdtempSync(`${path}-`);
	const result = join(work, "result");
	try {
		mkdirSync(result);
		await build(result, work);
		try {
			renameSync(result, path);
		} catch (error) {
			if (!existsSync(path)) throw error;
		}
	} finally {
		rmSync(work, { recursive: true, force: true });
	}
}
