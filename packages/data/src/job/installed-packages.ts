/** Checks whether the packages that a module can import have changed between two runs of a job. */
import { createHash, type Hash } from "node:crypto";
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

const LOCK_FILES = [
	"package-lock.json",
	"npm-shrinkwrap.json",
	"pnpm-lock.yaml",
	"yarn.lock",
	"bun.lock",
	"bun.lockb",
	"deno.lock",
];

/**
 * The nearest lock files stand for the installed packages. Those that a package has published do not count. A deployed
 * program has none, or is below an unrelated one, so the manifests in each `node_modules` on the way there count, too.
 */
export function hashPackages(module: string | undefined): string {
	if (!module?.startsWith("file:")) return "";
	const hash = createHash("sha256");
	const start = fileURLToPath(module.replace(/\/node_modules\/.*/, "/node_modules"));
	for (let directory = dirname(start); ; directory = dirname(directory)) {
		const locks = LOCK_FILES.map((name) => join(directory, name)).filter((path) => existsSync(path));
		for (const path of locks) hash.update(readFileSync(path));
		if (locks.length === 0) addManifests(join(directory, "node_modules"), hash);
		if (locks.length > 0 || directory === dirname(directory)) return hash.digest("hex");
	}
}

/** Links are not searched, so no cycle is. Their targets are in a directory such as pnpm's `.pnpm`, or belong to the project. */
function addManifests(directory: string, hash: Hash): void {
	if (statSync(directory, { throwIfNoEntry: false })?.isDirectory() !== true) return;
	const entries = readdirSync(directory, { withFileTypes: true }).sort((a, b) => (a.name < b.name ? -1 : 1));
	for (const entry of entries.filter((one) => !one.isFile())) {
		const path = join(directory, entry.name);
		const manifest = join(path, "package.json");
		if (existsSync(manifest)) hash.update(readFileSync(manifest));
		if (!entry.isDirectory()) continue;
		if (holdsPackages(entry.name)) addManifests(path, hash);
		addManifests(join(path, "node_modules"), hash);
	}
}

/** A scope, or the store of pnpm, Bun, Deno or Nitro. Other hidden directories are caches. */
const holdsPackages = (name: string): boolean => /^(?:@|\.(?:pnpm|bun|deno|nitro)$)/.test(name);
