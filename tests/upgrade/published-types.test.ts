// Programs that were written for 0.3.0 or a later release must compile with the types of the work in progress.
import { existsSync, readdirSync, readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { gte } from "semver";
import { describe, expect, it } from "vitest";
import { ROOT, run } from "../support/install-skein.js";
import { builtRelease, RELEASES } from "../support/releases.js";
import { userProject } from "../support/user-project.js";
import { findBreaks } from "./find-breaks.js";

const EXCEPTIONS = {
	madeBySkein: ["Placer", "CurrentTask"],
	// The engine's own arguments to the constructor of `Runtime`. No entry exports or returns them: programs call `createRuntime`.
	// `TaskPrograms` is a field of the engine's record of a task, of which programs see only `CurrentTask`.
	opaque: ["ResolvedConfig", "Environment", "TaskPrograms"],
};

describe.for(RELEASES.filter(({ version }) => gte(version, "0.3.0")))("$version", ({ version, commit }) => {
	it("has no export or member that is gone or incompatible", { timeout: 900_000 }, async () => {
		const types = "node_modules/skein/dist/types";
		const { folder } = await builtRelease(version);
		expect(findBreaks(join(folder, types), join(ROOT, types), EXCEPTIONS)).toEqual([]);
	});

	it("has examples and type tests that still compile", async () => {
		// With declarations, the compiler must also find a name for each type that it infers.
		const compilerOptions = {
			noEmit: false,
			declaration: true,
			emitDeclarationOnly: true,
			outDir: "out",
			rootDir: ".",
		};
		const config = { extends: "./tsconfig.tests.json", compilerOptions, include: ["examples/**/*.ts", "tests/types"] };
		using project = userProject({ "tsconfig.json": JSON.stringify(config) });
		const { folder } = project;
		const paths = ["examples", "tests/types", "tsconfig.base.json", "tsconfig.tests.json"];
		await run(ROOT, "git", "archive", "--output", join(folder, "sources.tar"), commit, ...paths);
		await run(folder, "tar", "-xf", "sources.tar");
		for (const name of librariesOf(join(folder, "examples")))
			symlinkSync(installedAt(name), join(folder, "node_modules", name));
		const compiler = join(ROOT, "node_modules/typescript7/bin/tsc");
		expect(await run(folder, process.execPath, compiler, "--listFiles")).toContain("examples/hello/hello.ts");
	});
});

/** Returns the packages that the examples import types from, besides Skein. tests/package.json lists those that only old examples use. */
function librariesOf(examples: string): Set<string> {
	const names = readdirSync(examples).flatMap((example) => {
		const { dependencies, devDependencies } = JSON.parse(readFileSync(join(examples, example, "package.json"), "utf8"));
		return Object.keys({ ...dependencies, ...devDependencies });
	});
	return new Set(names.filter((name) => name !== "skein"));
}

/** An example of 0.3.0 passes types of hyparquet to its writer, so it needs the writer's version, which it had pinned. */
function installedAt(name: string): string {
	const ofWriter = join(ROOT, "node_modules/hyparquet-writer/node_modules", name);
	return existsSync(ofWriter) ? ofWriter : join(ROOT, "node_modules", name);
}
