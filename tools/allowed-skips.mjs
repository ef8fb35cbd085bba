// @ts-check
/**
 * The tests that may skip in CI. Any other skip fails there, so a missing program or right cannot hide a test.
 * `reason` is what the test gives to `context.skip`.
 *
 * @type {readonly { file: string, reason: string }[]}
 */
const ALLOWED = [
	// One suite runs on every store, and these tests need a second process. They run on the other stores.
	{ file: "tests/e2e/workflows/durable.test.ts", reason: "the memory belongs to this process" },
];

/** @param {import("./totals-reporter.mjs").Skip} skip */
export const isAllowedSkip = (skip) => ALLOWED.some(({ file, reason }) => file === skip.file && reason === skip.reason);
