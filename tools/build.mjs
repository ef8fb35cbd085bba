// @ts-check
/**
 * `npm run build` compiles the packages, builds from them the package that people install, and puts that into
 * `node_modules/skein`, with the files that npm packs. So tests, examples, benchmarks and commands of this
 * repository use the files that people have. If no input has changed since then, and no output is missing,
 * only the compiler runs.
 */
import { execFileSync } from "node:child_process";
import {
	cpSync,
	existsSync,
	lstatSync,
	mkdtempSync,
	readdirSync,
	readFileSync,
	renameSync,
	rmSync,
	statSync,
	symlinkSync,
	utimesSync,
	writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import picomatch from "picomatch";
import { npmCommand } from "./npm-command.mjs";

const root = fileURLToPath(new URL("..", import.meta.url));
const installed = join(root, "node_modules/skein");
/** Lists the files of the last complete build, relative to the root. */
const OUTPUTS = join(root, "node_modules/skein.outputs.json");
const node = (/** @type {string[]} */ ...args) => execFileSync(process.execPath, args, { cwd: root, stdio: "inherit" });

try {
	for (const project of [...readdirSync(join(root, "packages")).map((name) => `packages/${name}`), "benchmarks"]) {
		removeOrphans(join(root, project));
		resetIfIncomplete(join(root, project));
	}
	node("node_modules/typescript7/bin/tsc", "-b");
	if (newest(...inputs()) >= installedAt() || !hasOutputs()) {
		rmSync(OUTPUTS, { force: true });
		node("tools/bundle-package.mjs");
		install();
	}
} catch (error) {
	// The command has already said what is wrong.
	process.exitCode = /** @type {{ status?: number }} */ (error).status ?? 1;
	if (process.exitCode === 1 && !("status" in Object(error))) console.error(error);
}

/**
 * Removes what the compiler has generated from sources that are gone. Imports of such files would go on working here,
 * and fail in a clean clone.
 * @param {string} project a directory whose `src` is compiled into its `dist`
 */
function removeOrphans(project) {
	const dist = join(project, "dist");
	if (!existsSync(dist)) return;
	for (const file of readdirSync(dist, { recursive: true, encoding: "utf8" })) {
		// The compiler writes one declaration for each source.
		const [, name, kind] = /^(.+)\.d\.([cm]?)ts$/.exec(file) ?? [];
		if (name === undefined || existsSync(join(project, "src", `${name}.${kind}ts`))) continue;
		// Without its notes the compiler makes the whole project again, also a source that comes back as it was.
		const made = [".tsbuildinfo", `${name}.${kind}js`, `${name}.${kind}js.map`, `${file}.map`, file];
		for (const one of made) rmSync(join(dist, one), { force: true });
	}
}

/**
 * The compiler trusts its notes, and does not check that the files which it has written still exist.
 * @param {string} project
 */
function resetIfIncomplete(project) {
	const [src, dist] = [join(project, "src"), join(project, "dist")];
	if (!existsSync(src)) return;
	const outputs = readdirSync(src, { recursive: true, encoding: "utf8" }).flatMap((file) => {
		const [, name, kind] = /^(.+)(?<!\.d)\.([cm]?)ts$/.exec(file) ?? [];
		return name === undefined ? [] : [`${name}.${kind}js`, `${name}.d.${kind}ts`];
	});
	if (!outputs.every((file) => existsSync(join(dist, file)))) rmSync(join(dist, ".tsbuildinfo"), { force: true });
}

function hasOutputs() {
	if (!existsSync(OUTPUTS)) return false;
	return JSON.parse(readFileSync(OUTPUTS, "utf8")).every((/** @type {string} */ path) => existsSync(join(root, path)));
}

/** What the package is made of. */
function inputs() {
	const { files } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
	const packages = readdirSync(join(root, "packages")).flatMap((name) => [
		`packages/${name}/dist`,
		`packages/${name}/bin`,
		`packages/${name}/page`,
	]);
	const listed = files.filter((/** @type {string} */ name) => name !== "dist").flatMap(pathsMatching);
	// npm packs the first three although `files` does not list them.
	return ["package.json", "README.md", "LICENSE", "tools", ...packages, ...listed];
}

/** Reads only the directories that a pattern leads to. @param {string} pattern without `**` */
function pathsMatching(pattern) {
	let paths = [""];
	for (const part of pattern.split("/")) {
		const matches = picomatch(part);
		paths = paths
			.filter((path) => statSync(join(root, path), { throwIfNoEntry: false })?.isDirectory())
			.flatMap((path) => readdirSync(join(root, path)).flatMap((name) => (matches(name) ? [join(path, name)] : [])));
	}
	return paths;
}

/** @param {string[]} paths */
function newest(...paths) {
	let time = 0;
	for (const path of paths) {
		const found = statSync(join(root, path), { throwIfNoEntry: false });
		if (found === undefined) continue;
		const inside = found.isDirectory() ? newest(...readdirSync(join(root, path)).map((name) => join(path, name))) : 0;
		time = Math.max(time, found.isDirectory() ? inside : found.mtimeMs);
	}
	return time;
}

/** Before the first build, and after `npm install`, there is only a link to a directory of this repository. */
function installedAt() {
	const found = lstatSync(installed, { throwIfNoEntry: false });
	return found?.isDirectory() ? found.mtimeMs : 0;
}

function install() {
	const work = mkdtempSync(join(root, "node_modules/.skein-"));
	try {
		const options = ["--ignore-scripts", "--silent", "--json", "--pack-destination", work];
		const packed = execFileSync(...npmCommand("pack", ...options), { cwd: root, encoding: "utf8" });
		const [{ filename, files }] = Object.values(JSON.parse(packed));
		renameSync(join(work, filename), join(root, "node_modules/skein.tgz"));
		for (const { path } of files) cpSync(join(root, path), join(work, "package", path));
		rmSync(installed, { recursive: true, force: true });
		renameSync(join(work, "package"), installed);
		utimesSync(installed, new Date(), new Date());
		const isWindows = process.platform === "win32";
		const command = join(root, "node_modules/.bin/skein");
		rmSync(command, { force: true });
		// On Windows, a link needs a privilege.
		if (isWindows) writeFileSync(`${command}.cmd`, '@node "%~dp0../skein/bin/skein.js" %*\r\n');
		else symlinkSync("../skein/bin/skein.js", command);
		const copies = files.flatMap((/** @type {{ path: string }} */ { path }) => [path, `node_modules/skein/${path}`]);
		const outputs = [...copies, "node_modules/skein.tgz", `node_modules/.bin/skein${isWindows ? ".cmd" : ""}`];
		writeFileSync(join(work, "outputs"), JSON.stringify(outputs));
		renameSync(join(work, "outputs"), OUTPUTS);
	} finally {
		rmSync(work, { recursive: true, force: true });
	}
}
