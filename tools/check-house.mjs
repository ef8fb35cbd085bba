// @ts-check
/**
 * Checks the rules that Biome and dependency-cruiser cannot express: the length and names of files, and manifests that
 * agree with the layer table. `node tools/check-house.mjs [root]` prints one line per problem, and exits with 1 if
 * there are any.
 */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { basename, join, relative, sep } from "node:path";
import { parseSync } from "oxc-parser";
import { declaredPackages } from "./declared-packages.mjs";
import { layers } from "./layers.mjs";

/** Tests may be longer, because they consist mostly of tables of cases. */
const lineLimit = (/** @type {string} */ name) => (/^tests\/|\/test\//.test(name) ? 500 : 250);

/** The files that may be longer, each with the reason. @type {Record<string, string>} */
const longFiles = { "packages/kernel/src/index.ts": "only lists the exports that all other packages share" };

/** These names do not say what a file contains. */
const emptyNames = ["util", "utils", "helper", "helpers", "common", "misc", "manager", "base", "impl"];

const root = process.argv[2] ?? ".";
const sources = ["packages", "tests", "examples", "benchmarks", "tools"].flatMap((directory) =>
	sourceFiles(join(root, directory)),
);
const packages = readdirSync(join(root, "packages"));
const problems = [
	...sources.flatMap(lengthProblems),
	...sources.flatMap(nameProblems),
	...packages.flatMap(manifestProblems),
];

for (const problem of problems) console.error(problem);
console.log(`house rules: ${sources.length} files, ${packages.length} packages, ${problems.length} problems`);
process.exitCode = problems.length > 0 ? 1 : 0;

/** @param {string} directory @returns {string[]} */
function sourceFiles(directory) {
	if (!existsSync(directory)) return [];
	return readdirSync(directory, { withFileTypes: true }).flatMap((entry) => {
		const path = join(directory, entry.name);
		if (entry.isDirectory())
			return /^(node_modules|dist|generated|fixtures)$/.test(entry.name) ? [] : sourceFiles(path);
		return /\.(ts|mts|js|mjs)$/.test(entry.name) ? [path] : [];
	});
}

/** @param {string} path */
function lengthProblems(path) {
	const name = relative(root, path).replaceAll(sep, "/");
	const lines = codeLines(path);
	const limit = lineLimit(name);
	if (lines <= limit || longFiles[name]) return [];
	return [
		`${name}: ${lines} lines of code, the limit is ${limit}. Split it, or list it with a reason in tools/check-house.mjs`,
	];
}

/** Counts the lines with code, without blank lines and comments. @param {string} path */
function codeLines(path) {
	const text = readFileSync(path, "utf8");
	const blank = (/** @type {string} */ code, /** @type {{ start: number, end: number }} */ { start, end }) =>
		code.slice(0, start) + code.slice(start, end).replace(/[^\n]/g, " ") + code.slice(end);
	const code = parseSync(path, text).comments.reduce(blank, text);
	return code.split("\n").filter((line) => line.trim() !== "").length;
}

/** @param {string} path */
function nameProblems(path) {
	const name = relative(root, path).replaceAll(sep, "/");
	const found = name.split(/[^A-Za-z0-9]+/).find((word) => emptyNames.includes(word.toLowerCase()));
	return found ? [`${name}: "${found}" does not say what the file holds. Name it after its one export`] : [];
}

/** @param {string} name */
function manifestProblems(name) {
	const allowed = layers[name];
	if (!allowed) return [`packages/${name}: has no row in tools/layers.mjs`];
	const declared = declaredPackages(root, name);
	const references = projectReferences(name);
	return [
		...declared
			.filter((other) => !allowed.includes(other))
			.map((other) => `packages/${name}/package.json: ${name} must not depend on ${other} (tools/layers.mjs)`),
		...declared
			.filter((other) => !references.includes(other))
			.map((other) => `packages/${name}/tsconfig.json: lacks the reference to ${other} that package.json declares`),
		...references
			.filter((other) => !declared.includes(other))
			.map((other) => `packages/${name}/tsconfig.json: refers to ${other}, which package.json does not declare`),
	];
}

/** @param {string} name @returns {string[]} */
function projectReferences(name) {
	const config = JSON.parse(readFileSync(join(root, "packages", name, "tsconfig.json"), "utf8"));
	return (config.references ?? []).map((/** @type {{ path: string }} */ { path }) => basename(path));
}
