/**
 * Builds earlier releases from the git history, so that tests can run them alongside the work in progress. The table in
 * docs/COMPATIBILITY.md says which commit each release is.
 *
 * A release is built once, with the packages of its own lock file. The result is cached in the temporary directory of the
 * machine under the name of its commit, where nothing of this repository can be imported by accident.
 */
import { mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { cachedDirectory } from "./cached-directory.js";
import { runCommand } from "./run-command.js";

export interface Release {
	/** Such as "0.3.0". */
	readonly version: string;
	readonly commit: string;
}

export interface BuiltRelease extends Release {
	/** The file that `npm pack` writes at that commit. */
	readonly tarball: string;
	/** A project in which that file is installed, as `node_modules/skein`. All tests share it, so do not write there. */
	readonly folder: string;
}

const ROOT = fileURLToPath(new URL("../..", import.meta.url));
const ROW = /^\| (\d+\.\d+\.\d+) \| `([0-9a-f]{40})` \|/gm;
const STEP_TIMEOUT_MS = 600_000;

/** All releases before the work in progress, the oldest first. */
export const RELEASES: readonly Release[] = [
	...readFileSync(join(ROOT, "docs/COMPATIBILITY.md"), "utf8").matchAll(ROW),
].map(([, version = "", commit = ""]) => ({ version, commit }));

/**
 * Returns a release, by default the last one. The first call on a machine takes a minute or more.
 * Releases before 0.3.0 are not built in this way.
 */
export async function builtRelease(version = RELEASES.at(-1)?.version): Promise<BuiltRelease> {
	const release = RELEASES.find((one) => one.version === version);
	if (release === undefined) throw new Error(`the table of releases in docs/COMPATIBILITY.md has no ${version}`);
	const folder = join(tmpdir(), `skein-release-${release.commit}`);
	await cachedDirectory(folder, (project, work) => build(release, project, work));
	return { ...release, folder, tarball: join(folder, "skein.tgz") };
}

async function build({ version, commit }: Release, project: string, work: string): Promise<void> {
	const found = await runCommand("git", ["cat-file", "-e", `${commit}^{commit}`], { cwd: ROOT });
	if (found.code !== 0) {
		throw new Error(
			`Skein ${version} is built from commit ${commit}, which is not in this folder's git history. ` +
				"In a shallow clone, run `git fetch --unshallow`.",
		);
	}
	const source = join(work, "source");
	mkdirSync(source);
	await run(ROOT, "git", "archive", "--output", join(work, "source.tar"), commit);
	await run(source, "tar", "-xf", "../source.tar");
	// The tests and examples of the release are not built, and they need most of the packages.
	const workspaces = ["--workspace", "packages", "--include-workspace-root"];
	await run(source, "npm", "ci", "--ignore-scripts", "--prefer-offline", ...workspaces);
	await run(source, "npm", "run", "build");
	renameSync(join(source, "node_modules/skein.tgz"), join(project, "skein.tgz"));
	writeFileSync(join(project, "package.json"), '{ "name": "my-app", "type": "module" }');
	await run(project, "npm", "install", "--prefer-offline", "--no-audit", "./skein.tgz");
}

async function run(cwd: string, command: string, ...args: string[]): Promise<void> {
	// `npm test` sets variables about this repository, which npm must not see in another directory.
	const own = Object.keys(process.env).filter((key) =>
		/^npm_(?:package|lifecycle|command|config_local_prefix)/.test(key),
	);
	let timer: NodeJS.Timeout | undefined;
	const { code, signal, stdout, stderr } = await runCommand(command, args, {
		cwd,
		env: Object.fromEntries(own.map((key) => [key, undefined])),
		onStart: (child) => {
			timer = setTimeout(() => child.kill("SIGKILL"), STEP_TIMEOUT_MS);
		},
	}).finally(() => clearTimeout(timer));
	if (code !== 0) throw new Error(`\`${command} ${args.join(" ")}\` ended with ${code ?? signal}:\n${stdout}${stderr}`);
}
