// Tests `skein init` in typical projects. It makes an example that runs with the printed command.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { userProject } from "../../support/user-project.js";

const COUNTED = expect.stringMatching(/^33860 primes below 400000 counted on node-[12]/);
const printed = (stdout: string): string[] => /^ {2}npx skein (.+)$/m.exec(stdout)![1]!.split(" ");

describe("skein init", () => {
	it.each([
		{ project: "an ES module project", type: "module", folder: "src", file: "src/skein-example.ts" },
		{ project: "a CommonJS project", type: "commonjs", folder: "lib", file: "skein-example.ts" },
	])("adds an example that runs to $project", async ({ type, folder, file }) => {
		using project = userProject({
			"package.json": JSON.stringify({ name: "shop", type }),
			[`${folder}/shop.ts`]: "export const open = true;\n",
		});
		const { code, stdout, stderr } = await project.skein("init");
		expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
		expect(stdout).toContain(`${file} was added`);
		expect(await project.skein(...printed(stdout))).toMatchObject({ code: 0, stdout: COUNTED, stderr: "" });
		const again = await project.skein("init");
		expect(again).toMatchObject({ code: 0, stdout: stdout.replace("was added", "already exists") });
	});

	it("never overwrites a file", async () => {
		using project = userProject({ "skein-example.ts": "mine\n", src: "a file\n" });
		const { code, stderr } = await project.skein("init");
		expect({ code, stderr }).toEqual({
			code: 2,
			stderr:
				"skein: skein-example.ts already exists and was not changed; choose another file: npx skein init other.ts\n",
		});
		expect(readFileSync(join(project.folder, "skein-example.ts"), "utf8")).toBe("mine\n");
		expect((await project.skein("init", "jobs/count.ts")).stdout).toContain("npx skein run jobs/count.ts --nodes 2");
		expect(readdirSync(join(project.folder, "jobs"))).toEqual(["count.ts"]);
	});
});
