// @ts-check
/**
 * The `check` and `test` scripts of every workspace, which turbo runs for `npm run test:affected` (turbo.json). They do for
 * the current directory what `npm test` does for the whole repository, and expect that it is built.
 */
import { spawnSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { basename, dirname, join, relative, sep } from "node:path";
import { fileURLToPath } from "node:url";
import { projectFlags } from "./test-projects.mjs";

const root = fileURLToPath(new URL("..", import.meta.url));
const workspace = relative(root, process.cwd()).replaceAll(sep, "/");
const isPackage = workspace.startsWith("packages/");
/** The projects that `npm test` leaves out, but that are quick enough for one workspace. */
const ALSO_AFFECTED = ["packages-further", "packages-loader", "packages-starts", "house"];

/** Each returns the command lines of a task, as arguments of `node`. @type {Record<string, () => string[][]>} */
const tasks = {
	check: () => [
		["node_modules/@biomejs/biome/bin/biome", "check", "--error-on-warnings", workspace],
		[
			"node_modules/dependency-cruiser/bin/dependency-cruise.mjs",
			"--config=tools/layers.config.mjs",
			"--output-type=err-long",
			isPackage ? `${workspace}/{src,test,bin}` : workspace,
		],
		["node_modules/typescript7/bin/tsc", "-p", writeTypeCheckConfig()],
	],
	test: () => [
		[
			"tools/test.mjs",
			"--tests-only",
			"--passWithNoTests",
			...projectFlags(({ quick, name }) => quick || ALSO_AFFECTED.includes(name)),
			`${workspace}/`,
		],
	],
};

const task = tasks[process.argv[2] ?? ""];
if (task === undefined) throw new Error(`usage: node workspace-task.mjs ${Object.keys(tasks).join("|")}`);
for (const args of task()) {
	const { status } = spawnSync(process.execPath, args, { cwd: root, stdio: "inherit" });
	if (status !== 0) process.exit(status ?? 1);
}

/** Writes tsconfig.tests.json again for this workspace alone, and returns the path. */
function writeTypeCheckConfig() {
	const file = join(root, "node_modules/.cache/type-checks", `${basename(workspace)}.json`);
	const config = {
		extends: join(root, "tsconfig.tests.json"),
		compilerOptions: { rootDir: root },
		// A package may have no tests, and the compiler refuses a project without a file.
		files: [join(root, "tools/test-projects.mjs")],
		include: [join(root, workspace, isPackage ? "test" : "")],
	};
	mkdirSync(dirname(file), { recursive: true });
	writeFileSync(file, JSON.stringify(config));
	return file;
}
