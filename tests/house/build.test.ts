// Tests the build in a small tree, with the real compiler. The package for users is there already, and newer than all of it.
import { execFileSync, spawnSync } from "node:child_process";
import {
	cpSync,
	existsSync,
	mkdirSync,
	mkdtempSync,
	readdirSync,
	rmSync,
	symlinkSync,
	utimesSync,
	writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { plantTree, repository } from "./planted-tree.js";

const PICOMATCH = "node_modules/picomatch";
const OUTPUTS = "node_modules/skein.outputs.json";
const PROJECTS = ["packages/one", "benchmarks"];
const OPTIONS = { rootDir: "src", outDir: "dist", tsBuildInfoFile: "dist/.tsbuildinfo", types: [], lib: ["es5"] };

it("the build removes the output of deleted sources, keeps other files, and compiles a source that comes back or has lost its output", () => {
	const root = mkdtempSync(join(tmpdir(), "skein-build-"));
	onTestFinished(() => rmSync(root, { recursive: true }));
	const write = (path: string, content: object | string): void => {
		mkdirSync(dirname(join(root, path)), { recursive: true });
		writeFileSync(join(root, path), typeof content === "string" ? content : JSON.stringify(content));
	};
	const build = (): string[][] => {
		const { status, stdout, stderr } = spawnSync(process.execPath, [join(root, "tools/build.mjs")]);
		expect([status, `${stdout}${stderr}`]).toEqual([0, ""]);
		const filesOf = (project: string) =>
			readdirSync(join(root, project, "dist"), { recursive: true, encoding: "utf8" });
		return PROJECTS.map((project) => filesOf(project).sort());
	};
	cpSync(join(repository, "tools"), join(root, "tools"), { recursive: true });
	write("package.json", { type: "module", files: [] });
	write("tsconfig.json", { files: [], references: PROJECTS.map((path) => ({ path })) });
	write("node_modules/skein/package.json", {});
	write(OUTPUTS, []);
	utimesSync(join(root, "node_modules/skein"), new Date("2100"), new Date("2100"));
	for (const name of ["node_modules/typescript7", PICOMATCH]) symlinkSync(join(repository, name), join(root, name));
	const gone = PROJECTS.flatMap((project) => [`${project}/src/deep/gone.ts`, `${project}/src/gone.cts`]);
	for (const project of PROJECTS) {
		write(`${project}/tsconfig.json`, { extends: join(repository, "tsconfig.base.json"), compilerOptions: OPTIONS });
		write(`${project}/src/kept.cts`, "");
		write(`${project}/dist/skein.manifest.json`, {});
	}
	for (const path of gone) write(path, "");
	const whole = build();
	expect(whole[0]).toEqual(expect.arrayContaining(["deep/gone.js", "gone.cjs", "kept.cjs", "skein.manifest.json"]));

	for (const path of gone) rmSync(join(root, path));
	expect(build()).toEqual(whole.map((files) => files.filter((file) => !file.includes("gone"))));

	for (const path of gone) write(path, "");
	expect(build()).toEqual(whole);

	rmSync(join(root, "packages/one/dist/deep/gone.js"));
	rmSync(join(root, "benchmarks/dist/kept.d.cts"));
	expect(build()).toEqual(whole);
});

it.each([
	["clients/python/skein/client.py", true],
	["README.md", true],
	["clients/rust/target/made.py", false],
])("after a change of %s, the build bundles the package: %s", (changed, isBundled) => {
	const root = plantTree({
		"package.json": JSON.stringify({ files: ["clients/*/skein/*.{py,typed}"] }),
		"node_modules/typescript7/bin/tsc": "",
		"tools/bundle-package.mjs": "process.exit(3);",
		[OUTPUTS]: "[]",
		[changed]: "",
	});
	for (const name of ["tools/build.mjs", "tools/npm-command.mjs"]) cpSync(join(repository, name), join(root, name));
	symlinkSync(join(repository, PICOMATCH), join(root, PICOMATCH));
	rmSync(join(root, "node_modules/skein"));
	mkdirSync(join(root, "node_modules/skein"));
	utimesSync(join(root, "node_modules/skein"), new Date("2100"), new Date("2100"));
	utimesSync(join(root, changed), new Date("2101"), new Date("2101"));
	expect(spawnSync(process.execPath, [join(root, "tools/build.mjs")]).status).toBe(isBundled ? 3 : 0);
});

it("the build restores a deleted file of the package, and otherwise does not bundle it again", {
	timeout: 120_000,
}, () => {
	const root = plantTree({
		"package.json": JSON.stringify({ name: "skein", version: "1.0.0", files: ["bin", "dist"] }),
		"bin/skein.js": "",
		"node_modules/.bin/other": "",
		"node_modules/typescript7/bin/tsc": "",
		"tools/bundle-package.mjs": `import fs from "node:fs";
			fs.mkdirSync("dist", { recursive: true });
			fs.writeFileSync("dist/index.js", "");
			console.log("bundled");`,
	});
	for (const name of ["tools/build.mjs", "tools/npm-command.mjs"]) cpSync(join(repository, name), join(root, name));
	symlinkSync(join(repository, PICOMATCH), join(root, PICOMATCH));
	const build = (): string => execFileSync(process.execPath, [join(root, "tools/build.mjs")], { encoding: "utf8" });
	expect([build(), build()]).toEqual(["bundled\n", ""]);
	for (const path of [
		"dist",
		"node_modules/skein/dist/index.js",
		"node_modules/skein.tgz",
		"node_modules/.bin/skein",
	]) {
		rmSync(join(root, path), { recursive: true });
		expect.soft([path, build(), existsSync(join(root, path))]).toEqual([path, "bundled\n", true]);
	}
});
