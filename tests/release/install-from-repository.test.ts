// Tests that Skein installs with one command from its repository. The packages come from a registry, and Skein is built.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { it } from "vitest";
import { install, ROOT, run } from "../support/install-skein.js";

it("skein installs with one command from the repository", { timeout: 1_200_000 }, async () => {
	const folder = mkdtempSync(join(tmpdir(), "skein-install-"));
	try {
		await install(join(folder, "app"), `git+file://${await snapshot(folder)}`);
	} finally {
		rmSync(folder, { recursive: true, force: true });
	}
});

/** Makes a repository with one commit. It has the present files of this one, committed or not. */
async function snapshot(folder: string): Promise<string> {
	const copy = join(folder, "repository.git");
	const git = (...args: string[]) => run(ROOT, "env", `GIT_INDEX_FILE=${join(folder, "index")}`, "git", ...args);
	await git("add", "--all");
	const tree = await git("write-tree");
	const author = ["-c", "user.name=test", "-c", "user.email=test@localhost"];
	const commit = await git(...author, "commit-tree", tree, "-m", "Files as they are now");
	await git("init", "--quiet", "--bare", "--initial-branch=main", copy);
	await git("push", "--quiet", copy, `${commit}:refs/heads/main`);
	return copy;
}
