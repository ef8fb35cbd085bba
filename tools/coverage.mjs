// @ts-check
/**
 * `npm run test:coverage` runs the tests of the packages, and prints the coverage of each package. The report for each
 * file is coverage/index.html. Arguments go to vitest.
 *
 * It counts what runs in the thread of a test. Worker threads, child processes and the end-to-end tests, which use the
 * bundled package, are not counted, so packages that are mostly tested that way have low coverage.
 */
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync, rmSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { projectFlags } from "./test-projects.mjs";

/** @typedef {Record<(typeof MEASURES)[number], { covered: number, total: number }>} Counts */
const MEASURES = /** @type {const} */ (["lines", "branches", "functions"]);

const cwd = fileURLToPath(new URL("..", import.meta.url));
const summary = new URL("../coverage/coverage-summary.json", import.meta.url);
const projects = projectFlags(({ name }) => name.startsWith("packages"));
const args = ["--tests-only", "--coverage", ...projects, ...process.argv.slice(2)];

rmSync(summary, { force: true });
process.exitCode = spawnSync(process.execPath, ["tools/test.mjs", ...args], { cwd, stdio: "inherit" }).status ?? 1;
if (existsSync(summary)) console.table(byPackage(JSON.parse(readFileSync(summary, "utf8"))));

/** Returns the percentages of each package. @param {Record<string, Counts>} files */
function byPackage(files) {
	/** @type {Map<string, Counts[]>} */
	const packages = new Map();
	for (const [file, counts] of Object.entries(files)) {
		const name = /.*[\\/]packages[\\/]([^\\/]+)[\\/]src[\\/]/.exec(file)?.[1];
		if (name !== undefined) packages.set(name, [...(packages.get(name) ?? []), counts]);
	}
	return Object.fromEntries([...packages].map(([name, counts]) => [name, percentages(counts)]));
}

/** @param {readonly Counts[]} files */
function percentages(files) {
	const entries = MEASURES.map((measure) => {
		const sum = (/** @type {"covered" | "total"} */ key) => files.reduce((all, file) => all + file[measure][key], 0);
		return [`${measure} %`, sum("total") === 0 ? 100 : Math.floor((100 * sum("covered")) / sum("total"))];
	});
	return Object.fromEntries(entries);
}
