/**
 * Builds an earlier commit of this repository in a directory of its own, so that it can be measured against this one.
 */
import { execFileSync } from "node:child_process";
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join, resolve } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import type { Subject } from "./subject.js";

/** The release 0.3.0. */
export const EARLIER_COMMIT = "47bd0e7c";

const ROOT = fileURLToPath(new URL("../../..", import.meta.url));

/**
 * Returns the short hash.
 * @throws TypeError if git does not know the commit
 */
export function findCommit(name: string): string {
	try {
		return git("rev-parse", "--verify", "--short", "--end-of-options", `${name}^{commit}`).toString().trim();
	} catch (cause) {
		throw new TypeError(`--against ${name}: git knows no such commit here`, { cause });
	}
}

/**
 * Returns a function that gives a subject the commit as its only peer. A build is cached for later runs.
 * @throws Error if the commit cannot be built
 */
export function buildCommit(hash: string): (subject: Subject) => Subject {
	const directory = buildDirectory(hash);
	return (subject) => {
		const file = join(directory, "benchmarks/dist", subject.ours.module);
		if (!existsSync(file)) return { ...subject, missing: `${hash} has no such row` };
		return { ...subject, against: [{ ...subject.ours, name: `Skein at ${hash}`, module: pathToFileURL(file).href }] };
	};
}

/** Returns the directory in which the commit and its benchmarks are built. */
export function buildDirectory(hash: string): string {
	const directory = join(tmpdir(), `skein-bench-${hash}`);
	const done = join(directory, "built");
	if (!existsSync(done)) {
		console.error(`building ${hash} in ${directory}`);
		mkdirSync(directory, { recursive: true });
		execFileSync("tar", ["-x", "-C", directory], { input: git("archive", hash) });
		// The standard output is for the table.
		for (const args of [["install"], ["run", "build:bench"]])
			execFileSync("npm", args, { cwd: directory, stdio: [0, 2, 2] });
		writeFileSync(done, "");
	}
	return directory;
}

/** Returns a new temporary project with copies of `files`, which import the Skein that is installed in `project`. */
export function createProject(project: string, files: readonly string[]): string {
	const directory = mkdtempSync(join(tmpdir(), "skein-bench-"));
	writeFileSync(join(directory, "package.json"), '{ "type": "module" }');
	mkdirSync(join(directory, "node_modules"));
	symlinkSync(resolve(project, "node_modules/skein"), join(directory, "node_modules/skein"));
	for (const file of files) copyFileSync(file, join(directory, basename(file)));
	return directory;
}

const git = (...args: string[]): Buffer =>
	execFileSync("git", args, { cwd: ROOT, maxBuffer: Number.POSITIVE_INFINITY, stdio: "pipe" });
