/** Tests that nodes serve the functions of a module that is imported on demand, from a chunk whose path the bundler computes. */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { builds } from "./build-with.ts";
import { createProject, runProgram } from "./bundled-program.ts";

const FILES = {
	"src/app.ts": `import { spawnFn } from "skein";
import("./jobs.ts").then(async ({ twice }) => {
	console.log(await spawnFn(twice, 21));
	process.exit();
});
`,
	"src/jobs.ts": `import { distributed } from "skein";
export const twice = distributed((n: number): number => n * 2);
`,
};

it.each([
	["webpack", "cjs"],
	["rspack", "cjs"],
	["rspack", "mjs"],
])("a node finds them in the output of %s, with app.%s", async (bundler, type) => {
	const folder = createProject(FILES);
	await builds[bundler]!({ folder, commonjs: type === "cjs" });
	rmSync(join(folder, "src"), { recursive: true });
	expect(runProgram(folder, `dist/app.${type}`, "--nodes", "1")).toMatchObject({ stdout: "42\n" });
});
