/**
 * Installs the package tarball once in a directory outside of this repository, as people do it, with a copy of the examples
 * beside it. The tests of the examples run there.
 */
import { createHash } from "node:crypto";
import { cpSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { inject } from "vitest";
import { cachedDirectory } from "./cached-directory.js";
import type { CommandOptions, CommandResult } from "./run-command.js";
import { runCommand } from "./run-command.js";

declare module "vitest" {
	interface ProvidedContext {
		/** The directory with the installed package. */
		readonly installed: string;
	}
}

const ROOT = fileURLToPath(new URL("../..", import.meta.url));
const PACKED = join(ROOT, "node_modules/skein.tgz");

/** Returns a new directory, because tests write there. The caller removes it. npm runs again only if the package has changed. */
export async function installOutside(): Promise<string> {
	const version = createHash("sha256").update(readFileSync(PACKED)).digest("hex").slice(0, 16);
	const cached = join(tmpdir(), `skein-package-${version}`);
	await cachedDirectory(cached, async (work) => {
		writeFileSync(join(work, "package.json"), '{ "name": "my-app", "type": "module" }');
		const { code, stderr } = await runCommand("npm", ["install", "--prefer-offline", PACKED, ...needed()], {
			cwd: work,
		});
		if (code !== 0) throw new Error(`the packed skein cannot be installed: ${stderr}`);
	});
	const folder = mkdtempSync(join(tmpdir(), "skein-installed-"));
	cpSync(cached, folder, { recursive: true, verbatimSymlinks: true });
	const isSource = (path: string): boolean => !/[\\/](?:node_modules|\.skein)$/.test(path);
	cpSync(join(ROOT, "examples"), join(folder, "examples"), { recursive: true, filter: isSource });
	return folder;
}

/** What the examples need besides skein. */
function needed(): string[] {
	const packages = readdirSync(join(ROOT, "examples")).map((name) => join(ROOT, "examples", name, "package.json"));
	return packages.flatMap((file) => {
		const { dependencies } = JSON.parse(readFileSync(file, "utf8")) as { dependencies: Record<string, string> };
		return Object.entries(dependencies).flatMap(([name, range]) => (name === "skein" ? [] : [`${name}@${range}`]));
	});
}

/** Runs `skein …` in the directory, where `examples/hello/hello.ts` is a program of somebody else. */
export function installedSkein(args: readonly string[], options: CommandOptions = {}): Promise<CommandResult> {
	const cwd = inject("installed");
	return runCommand(process.execPath, [join(cwd, "node_modules/skein/bin/skein.js"), ...args], { cwd, ...options });
}
