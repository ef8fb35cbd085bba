// @ts-check
/**
 * `npm run explore -- --runs 10000 --seed 7` runs programs with the promises of the documents (tests/simulation/promises)
 * so often, each time with other orders, delays and lost nodes. A run in which a promise does not hold is printed, with the
 * seed that repeats it. With `--seconds 300` the programs share that time instead. `--only Abort` chooses them by their names.
 */
import { fork } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";

const vitest = fileURLToPath(new URL("../node_modules/vitest/vitest.mjs", import.meta.url));
const totalsReporter = fileURLToPath(new URL("totals-reporter.mjs", import.meta.url));
const seed = String(Math.floor(Math.random() * 2 ** 24));
const { values } = parseArgs({
	options: {
		runs: { type: "string" },
		seconds: { type: "string" },
		seed: { type: "string", default: seed },
		only: { type: "string" },
	},
});
// With a time, the runs are made in rounds, after each of which the time is checked.
const { only, ...numbers } = { runs: values.seconds === undefined ? "1000" : "12", ...values };

const env = { ...process.env };
for (const [name, value] of Object.entries(numbers)) {
	if (!/^\d+$/.test(value)) {
		console.error(`--${name} must be a whole number, not "${value}"`);
		process.exit(2);
	}
	env[`SKEIN_TEST_EXPLORE_${name.toUpperCase()}`] = value;
}
const amount =
	values.seconds === undefined ? `${numbers.runs} runs of each promise` : `${values.seconds} s for all promises`;
console.log(`${amount}, from the seed ${values.seed}`);
const file = "tests/simulation/promises.test.ts";
const reporters = ["--reporter=default", `--reporter=${totalsReporter}`];
const child = fork(vitest, ["run", file, ...reporters, ...(only === undefined ? [] : ["-t", only])], { env });
let hasRun = false;
child.on("message", (/** @type {import("./totals-reporter.mjs").Totals} */ { passed }) => {
	hasRun = passed > 0;
});
const [status] = await once(child, "close");
process.exitCode = status ?? 1;
// vitest succeeds if `-t` selects no test.
if (status === 0 && !hasRun) {
	console.error(`nothing was explored, because --only "${only}" matches no promise in ${file}`);
	process.exitCode = 2;
}
