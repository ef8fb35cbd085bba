// Tests `skein/vitest` with the cache of transformed modules that Vitest keeps between runs.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { RUN_VITEST } from "../../support/start-node.js";
import { userProject } from "../../support/user-project.js";

it("a later run reaches its own server from threads, and has the new name of the package", async () => {
	using project = userProject({
		"vitest.config.js": `import { skein } from "skein/vitest";
export default { plugins: [skein({ threads: true })], test: { globals: true, fsModuleCachePath: "cache" } };`,
		"jobs.js": `import { distributed } from "skein";
export const double = distributed((number) => 2 * number);`,
		"jobs.test.js": `import { appendFileSync } from "node:fs";
import { Runtime, spawnFn } from "skein";
import { double } from "./jobs.js";
it("doubles", async () => {
	const result = await spawnFn(double, 2);
	appendFileSync("notes.txt", Runtime.current().metrics().functions[0].function + " " + result + "\\n");
}, 60_000);`,
	});
	for (const name of ["first", "second"]) {
		writeFileSync(join(project.folder, "package.json"), JSON.stringify({ name, type: "module" }));
		const { code, stdout, stderr } = await project.node(...RUN_VITEST);
		expect(code, stdout + stderr).toBe(0);
	}
	expect(project.lines("notes.txt")).toEqual(["first/double 4", "second/double 4"]);
});
