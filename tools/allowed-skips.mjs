// @ts-check
/**
 * The tests that may skip in CI. Any other skip fails there, so a missing program or right cannot hide a test.
 * `reason` is what the test gives to `context.skip`. A skip with `node` is allowed only on that major version; its
 * project runs again on Node 24, where the test must pass.
 *
 * @type {readonly { file: string, reason: string, node?: number }[]}
 */
const ALLOWED = [
	{
		file: "packages/durable/test/isolated/open-database.test.ts",
		reason: "this Node has no SQLite of its own",
		node: 20,
	},
	{
		file: "packages/macros/test/loader/compiler-options.test.ts",
		reason: "needs module.registerHooks: Node 22 or later",
		node: 20,
	},
	{
		file: "packages/macros/test/loader/to-commonjs.test.ts",
		reason: "needs module.registerHooks: Node 22 or later",
		node: 20,
	},
	// One suite runs on every store, and these tests need a second process. They run on the other stores.
	{ file: "tests/e2e/workflows/durable.test.ts", reason: "the memory belongs to this process" },
];

/** @param {import("./totals-reporter.mjs").Skip} skip */
export const isAllowedSkip = (skip) =>
	ALLOWED.some(
		({ file, reason, node = skip.node }) => file === skip.file && reason === skip.reason && node === skip.node,
	);
