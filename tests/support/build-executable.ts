/** Builds an executable from a project that no longer exists when it runs. */
import { mkdirSync, symlinkSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { expect } from "vitest";
import { userProject } from "./user-project.js";

/**
 * The program is `src/app.ts`. Returns what the build has printed.
 * @param packages those of this repository that the project has installed
 */
export async function buildExecutable(
	files: Readonly<Record<string, string>>,
	out: string,
	packages: readonly string[] = [],
): Promise<string> {
	using project = userProject(files);
	for (const name of packages) {
		const link = join(project.folder, "node_modules", name);
		mkdirSync(dirname(link), { recursive: true });
		symlinkSync(dirname(createRequire(import.meta.url).resolve(`${name}/package.json`)), link);
	}
	const built = await project.skein("build", "--executable", "src/app.ts", "--out", out);
	expect(built).toMatchObject({ code: 0, stderr: "" });
	return built.stdout;
}
