/** Gives a user's project a library that the repository has installed. */
import { cpSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { UserProject } from "./user-project.js";

/** @param installed the library's name, or the alias of an older major version, such as `commander14` */
export function addLibrary({ folder }: UserProject, installed: string): void {
	const source = fileURLToPath(new URL(`../../node_modules/${installed}`, import.meta.url));
	const target = join(folder, "node_modules", installed.replace(/\d+$/, ""));
	// Skein recognises commander by its real path, which must not have the alias.
	if (installed === "commander14") cpSync(source, target, { recursive: true });
	else symlinkSync(source, target);
}
