import { execFileSync } from "node:child_process";
import { matchesGlob } from "node:path";
import { expect, it } from "vitest";
import { testProjects } from "../../tools/test-projects.mjs";
import { repository } from "./planted-tree.js";

it("each test file belongs to exactly one project", () => {
	const tracked = execFileSync("git", ["ls-files", "-co", "--exclude-standard", "*.test.ts"], { cwd: repository });
	const files = tracked.toString().trim().split("\n");
	const projectsOf = (file: string) =>
		testProjects.filter(({ include, exclude = [] }) => {
			const matches = (glob: string) => matchesGlob(file, glob);
			return include.some(matches) && !exclude.some(matches);
		});
	expect(files.length).toBeGreaterThan(500);
	expect(files.filter((file) => projectsOf(file).length !== 1)).toEqual([]);
});
