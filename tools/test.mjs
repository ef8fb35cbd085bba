// @ts-check
/**
 * `npm test` builds, runs the checks and the type check of the tests concurrently, and runs the quick projects of
 * test-projects.mjs. No step starts after one has failed. The last line is always `N passed, N failed, N skipped`. A failed
 * step counts as one failure. No test is run again to get a pass.
 *
 * - `--all` (`npm run test:all`) then runs the other projects.
 * - `--others` leaves out what `npm test` runs.
 * - `--release` (`npm run test:release`) runs only the projects that `--all` leaves out.
 * - `--tests-only` is for code that is already built and checked.
 * - `--strict` counts each skip as a failure unless allowed-skips.mjs lists it. CI uses it.
 * - Other arguments go to vitest: `npm test -- packages/codec`, `npm test -- --project=actors`.
 */
import { spawn } from "node:child_process";
import { rmSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { isAllowedSkip } from "./allowed-skips.mjs";
import { npmCommand } from "./npm-command.mjs";
import { projectFlags } from "./test-projects.mjs";

/** @typedef {import("./totals-reporter.mjs").Totals} Totals */

const path = (/** @type {string} */ relative) => fileURLToPath(new URL(relative, import.meta.url));
const vitest = [path("../node_modules/vitest/vitest.mjs"), "run", "--reporter=default"];
const totalsReporter = `--reporter=${path("totals-reporter.mjs")}`;
const args = process.argv.slice(2);
const has = (/** @type {string} */ flag) => args.includes(flag);
const OWN_FLAGS = ["--tests-only", "--all", "--others", "--release", "--strict"];
const filters = args.filter((argument) => !OWN_FLAGS.includes(argument));

const { passed, failures, skips } = await runSteps();
// vitest reports the tests that `-t` leaves out as skipped, without a reason.
const hasRun = passed + failures.length > 0 || skips.some(({ reason }) => reason !== undefined);
if (!hasRun && !has("--passWithNoTests")) failures.push({ name: "the arguments", reason: "they select no test" });
const refused = has("--strict") ? skips.filter((skip) => !isAllowedSkip(skip)) : [];
const allowed = skips.filter((skip) => !refused.includes(skip));
for (const { name, reason = "no reason given" } of refused) {
	failures.push({ name, reason: `skipped (${reason}), and tools/allowed-skips.mjs does not list it` });
}
for (const { name, reason } of allowed) console.log(`skipped: ${name}: ${reason ?? "no reason given"}`);
for (const { name, reason } of failures) console.log(`failed: ${name}: ${reason ?? "no reason given"}`);
process.exitCode = failures.length > 0 ? 1 : 0;
console.log(`${passed} passed, ${failures.length} failed, ${allowed.length} skipped`);

/** @returns {Promise<Totals>} */
async function runSteps() {
	// The checks leave a core idle for most of their time, so the compiler runs concurrently.
	for (const scripts of has("--tests-only") ? [] : [["build"], ["check", "typecheck:tests"]]) {
		const failures = (await Promise.all(scripts.map(runScript))).flat();
		if (failures.length > 0) return { passed: 0, failures, skips: [] };
	}
	if (filters.length > 0) return runTests("tests", filters);
	if (has("--release"))
		return runSlowTests(
			"release tests",
			projectFlags(({ release }) => release),
		);
	const quick = projectFlags(({ quick }) => quick);
	const others = projectFlags(({ quick, release }) => !quick && !release);
	const runs = has("--others") ? [] : [await runTests("tests", quick)];
	if (has("--all")) runs.push(await runSlowTests("other tests", others));
	return {
		passed: runs.reduce((sum, { passed }) => sum + passed, 0),
		failures: runs.flatMap(({ failures }) => failures),
		skips: runs.flatMap(({ skips }) => skips),
	};
}

/** Returns the failure of a script of package.json, if it has one. @param {string} script */
async function runScript(script) {
	const { code } = await runStep(script, ...npmCommand("run", "--silent", script));
	return code === 0 ? [] : onlyFailed(script, code).failures;
}

/**
 * @param {string} name
 * @param {readonly string[]} args
 * @returns {Promise<Totals>}
 */
async function runTests(name, args) {
	const { code, totals } = await runStep(name, process.execPath, [...vitest, totalsReporter, ...args]);
	if (totals === undefined) return onlyFailed(name, code);
	return code === 0 || totals.failures.length > 0 ? totals : { ...totals, failures: onlyFailed(name, code).failures };
}

/** @param {string} name @param {number | null} code @returns {Totals} */
function onlyFailed(name, code) {
	return { passed: 0, failures: [{ name, reason: `it ended with exit code ${code}` }], skips: [] };
}

/**
 * Thousands of processes and threads load the same files, so they share their compiled code.
 * @param {string} name
 * @param {readonly string[]} projects
 */
function runSlowTests(name, projects) {
	const cache = path("../node_modules/.cache/skein-tests");
	rmSync(cache, { recursive: true, force: true });
	process.env.NODE_COMPILE_CACHE = cache;
	return runTests(name, projects);
}

/**
 * @param {string} name
 * @param {string} command
 * @param {string[]} commandArgs
 * @returns {Promise<{ code: number | null, totals: Totals | undefined }>}
 */
function runStep(name, command, commandArgs) {
	const start = performance.now();
	/** @type {Totals | undefined} */
	let totals;
	const child = spawn(command, commandArgs, { stdio: ["inherit", "inherit", "inherit", "ipc"] });
	child.on("message", (message) => {
		totals = /** @type {Totals} */ (message);
	});
	return new Promise((resolve) => {
		child.on("error", (error) => {
			console.error(`${name}: ${error.message}`);
			resolve({ code: 1, totals });
		});
		child.on("close", (code) => {
			const seconds = ((performance.now() - start) / 1000).toFixed(1);
			console.log(`== ${name}: ${code === 0 ? "ok" : "failed"} in ${seconds} s`);
			resolve({ code, totals });
		});
	});
}
