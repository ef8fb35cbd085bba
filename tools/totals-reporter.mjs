// @ts-check
/**
 * A reporter for vitest. It sends tools/test.mjs the numbers for its last line, the reason of each skipped test, and what
 * failed, with the first line of its error.
 * Unlike the JSON report of vitest, it counts files that failed to load, failed hooks and errors outside of tests as
 * failures.
 *
 * All secrets of the tests contain a marker. If somebody prints this marker or a private key, that is a failure, too.
 * @typedef {{ passed: number, failures: Outcome[], skips: Skip[] }} Totals
 * @typedef {{ name: string, reason: string | undefined }} Outcome
 * @typedef {Outcome & { file: string }} Skip
 */
const SECRET = /marker[- ]of[- ]a[- ]secret|-----BEGIN (?:\w+ )?PRIVATE KEY-----/;
/** A secret may be split over two writes, so each is searched with the end of the one before. */
const OVERLAP = 40;

export default class TotalsReporter {
	#hasLeak = false;

	/** The processes of the tests, and those that they start, print through this one. */
	onInit() {
		for (const stream of [process.stdout, process.stderr]) {
			const { write } = stream;
			let end = "";
			stream.write = (/** @type {string | Uint8Array} */ piece, /** @type {any[]} */ ...rest) => {
				const text = end + (typeof piece === "string" ? piece : Buffer.from(piece).toString("latin1"));
				this.#hasLeak ||= SECRET.test(text);
				end = text.slice(-OVERLAP);
				return Reflect.apply(write, stream, [piece, ...rest]);
			};
		}
	}

	/**
	 * @param {ReadonlyArray<import("vitest/node").TestModule>} modules
	 * @param {ReadonlyArray<import("vitest/node").SerializedError>} strayErrors
	 */
	onTestRunEnd(modules, strayErrors) {
		/** @type {Totals} */
		const totals = { passed: 0, failures: strayErrors.map(failure("an error outside of the tests")), skips: [] };
		for (const module of modules) {
			const file = module.relativeModuleId;
			totals.failures.push(...module.errors().map(failure(file)));
			for (const suite of module.children.allSuites()) {
				totals.failures.push(...suite.errors().map(failure(`${file} > ${suite.fullName}`)));
			}
			for (const test of module.children.allTests()) countTest(totals, test);
		}
		if (this.#hasLeak) {
			totals.failures.push({ name: "the output", reason: "a secret of the tests, or a private key, stands in it" });
		}
		process.send?.(totals);
	}
}

/** @param {Totals} totals @param {import("vitest/node").TestCase} test */
function countTest(totals, test) {
	const result = test.result();
	const file = test.module.relativeModuleId;
	const name = `${file} > ${test.fullName}`;
	if (result.state === "passed") totals.passed += 1;
	else if (result.state === "failed") totals.failures.push(failure(name)(result.errors[0]));
	else totals.skips.push({ name, reason: skipReason(test), file });
}

/**
 * @param {string} name
 * @returns {(error: { message?: string } | undefined) => Outcome}
 */
function failure(name) {
	return (error) => ({ name, reason: error?.message?.split("\n", 1)[0] });
}

/** @param {import("vitest/node").TestCase} test */
function skipReason(test) {
	const result = test.result();
	if (result.state === "skipped" && result.note) return result.note;
	return test.options.mode === "todo" ? "to do" : undefined;
}
