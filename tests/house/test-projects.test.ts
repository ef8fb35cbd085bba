import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join, matchesGlob } from "node:path";
import { expect, it } from "vitest";
import { testProjects } from "../../tools/test-projects.mjs";
import { repository } from "./planted-tree.js";

const tracked = execFileSync("git", ["ls-files", "-co", "--exclude-standard", "*.test.ts"], { cwd: repository });
const files = tracked.toString().trim().split("\n");
const projectsOf = (file: string) =>
	testProjects.filter(({ include, exclude = [] }) => {
		const matches = (glob: string) => matchesGlob(file, glob);
		return include.some(matches) && !exclude.some(matches);
	});

it("each test file belongs to exactly one project", () => {
	expect(files.length).toBeGreaterThan(500);
	expect(files.filter((file) => projectsOf(file).length !== 1)).toEqual([]);
});

it("no test that shares its process mocks a module, which an earlier test may have loaded", () => {
	const mocking = files.filter((file) => /\bvi\.(?:mock|doMock)\(/.test(readFileSync(join(repository, file), "utf8")));
	expect(mocking.filter((file) => projectsOf(file).some(({ shared }) => shared))).toEqual([]);
});
