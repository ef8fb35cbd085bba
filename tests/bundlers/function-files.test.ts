/** Tests whether threads get a file to load, with less usual options of a bundler. */
import { readdirSync, readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { type BuildOptions, build } from "esbuild";
import { skein } from "skein/esbuild";
import { describe, expect, it } from "vitest";
import { createProject } from "./bundled-program.ts";

const FILES = {
	"src/app.ts": 'const { price } = await import("./jobs.ts");\nconsole.log("the program runs", price);\n',
	"src/jobs.ts": `import { distributed } from "skein";
export const price = distributed((): number => 1);
`,
};

const buildIn = (absWorkingDir: string, options: BuildOptions): Promise<unknown> =>
	build({
		absWorkingDir,
		entryPoints: ["src/app.ts"],
		bundle: true,
		platform: "node",
		format: "esm",
		plugins: [skein()],
		...options,
	});
const read = (folder: string, name: string): string => readFileSync(join(folder, "dist", name), "utf8");

describe("esbuild", () => {
	it("writes the file for threads next to a program that has no extension", async () => {
		const folder = createProject(FILES);
		await buildIn(folder, { outfile: "dist/tool" });
		expect(readdirSync(join(folder, "dist")).sort()).toEqual(["skein-functions.mjs", "tool"]);
	});

	it("writes the file for threads if the working directory is a link", async () => {
		const [folder, link] = [createProject(FILES), join(createProject({}), "link")];
		symlinkSync(folder, link);
		await buildIn(link, { outdir: "dist" });
		expect(readdirSync(join(folder, "dist")).sort()).toEqual(["app.js", "skein-functions.mjs"]);
	});

	it.each([
		["esm", "import.meta.url"],
		["cjs", "__filename"],
	] as const)("without `bundle` lets threads load the %s module itself", async (format, own) => {
		const folder = createProject(FILES);
		await buildIn(folder, { entryPoints: ["src/jobs.ts"], outdir: "dist", bundle: false, format });
		expect(read(folder, "jobs.js")).toContain(`module: ${own},`);
		expect(read(folder, "jobs.js")).not.toContain("skein-functions");
	});
});
