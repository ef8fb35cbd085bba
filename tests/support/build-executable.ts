/** Builds an executable from a project that no longer exists when it runs. */
import { symlinkSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { expect } from "vitest";
import { userProject } from "./user-project.js";

/** The program is `src/app.ts`. Returns what the build has printed. */
export async function buildExecutable(files: Readonly<Record<string, string>>, out: string): Promise<string> {
	using project = userProject(files);
	const postject = dirname(createRequire(import.meta.url).resolve("postject/package.json"));
	symlinkSync(postject, join(project.folder, "node_modules/postject"));
	const built = await project.skein("build", "--executable", "src/app.ts", "--out", out);
	expect(built).toMatchObject({ code: 0, stderr: "" });
	return built.stdout;
}
