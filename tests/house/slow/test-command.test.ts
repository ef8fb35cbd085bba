import { describe, expect, it } from "vitest";
import { plantTree, runScript } from "../planted-tree.js";

const scripts = (build: string) => JSON.stringify({ scripts: { build, check: "true", "typecheck:tests": "true" } });
const testFile = (body: string) =>
	`import { beforeAll, describe, expect, it } from "vitest";\nit("passes", () => {});\n${body}\n`;

function runTests(files: Record<string, string>, ...args: string[]) {
	const config = { "vitest.config.mjs": 'export default { test: { name: "packages" } };' };
	const { code, stdout, output } = runScript(plantTree({ ...config, ...files }), "tools/test.mjs", ...args);
	return { code, output, lastLine: stdout.trimEnd().split("\n").at(-1) };
}

it.each([
	["passes", 0],
	["typo", 2],
])("npm run explore succeeds only if --only selects something (%s)", (only, code) => {
	const root = plantTree({ "tests/simulation/promises.test.ts": testFile("") });
	expect(runScript(root, "tools/explore.mjs", "--only", only).code).toBe(code);
});

describe("npm test", () => {
	it("ends with the totals and succeeds when every step does", () => {
		const run = runTests({ "package.json": scripts("true"), "a.test.ts": testFile("") });
		expect(run).toMatchObject({ code: 0, lastLine: "1 passed, 0 failed, 0 skipped" });
	});

	it("stops at the first step that fails and counts it", () => {
		const run = runTests({ "package.json": scripts("exit 3"), "a.test.ts": testFile("") });
		expect(run).toMatchObject({ code: 1, lastLine: "0 passed, 1 failed, 0 skipped" });
		expect(run.output).not.toContain("== check");
	});

	it.each(["check", "typecheck:tests"])("runs no test if %s fails", (script) => {
		const manifest = { scripts: { build: "true", check: "true", "typecheck:tests": "true", [script]: "exit 3" } };
		const run = runTests({ "package.json": JSON.stringify(manifest), "a.test.ts": testFile("") });
		expect(run).toMatchObject({ code: 1, lastLine: "0 passed, 1 failed, 0 skipped" });
		expect(run.output).toContain(`failed: ${script}: it ended with exit code 3`);
	});

	it("fails on a failed test, on errors outside of tests, and on files, processes and hooks that fail", () => {
		const fails = {
			"outside.test.ts": "Promise.reject(new Error());",
			"test.test.ts": 'it("fails", () => { expect(1).toBe(2); });',
			"load.test.ts": 'throw new Error("no");',
			"process.test.ts": "process.kill(process.pid, 'SIGKILL');",
			"hook.test.ts": 'describe("a", () => { beforeAll(() => { throw new Error(); }); it("b", () => {}); });',
		};
		const files = Object.entries(fails).map(([name, body]) => [name, testFile(body)]);
		const { code, output, lastLine } = runTests(Object.fromEntries(files), "--tests-only");
		expect([code, lastLine], output).toEqual([1, "3 passed, 5 failed, 1 skipped"]);
	});

	it("counts a test as failed that would pass a second time", () => {
		const body = `import { existsSync, writeFileSync } from "node:fs";
			it("is flaky", () => {
				const was = existsSync("was-here");
				writeFileSync("was-here", "");
				expect(was).toBe(true);
			});`;
		const { code, output, lastLine } = runTests({ "a.test.ts": testFile(body) }, "--tests-only");
		expect([code, lastLine]).toEqual([1, "1 passed, 1 failed, 0 skipped"]);
		expect(output).toContain("failed: a.test.ts > is flaky: expected false to be true");
	});

	const speaks = (text: string) => `import { spawnSync } from "node:child_process";
		it("speaks", () => {
			const program = ${JSON.stringify(`process.stdout.write("${text}")`)};
			expect(spawnSync(process.execPath, ["-e", program], { stdio: "inherit" }).status).toBe(0);
		});`;
	it("fails when a secret of the tests stands in the output of a process that a test started", () => {
		const lastLine = (text: string) => runTests({ "a.test.ts": testFile(speaks(text)) }, "--tests-only").lastLine;
		expect(lastLine("the marker of a cat")).toBe("2 passed, 0 failed, 0 skipped");
		expect(lastLine("the marker of a secret")).toBe("2 passed, 1 failed, 0 skipped");
	});

	it("fails when there are no tests", () => {
		expect(runTests({}, "--tests-only")).toMatchObject({ code: 1, lastLine: "0 passed, 1 failed, 0 skipped" });
	});

	it.each([["--others"], ["-t", "no such name"]])("fails when %s selects no test", (...args) => {
		const run = runTests({ "a.test.ts": testFile("") }, "--tests-only", ...args);
		expect(run.code).toBe(1);
		expect(run.output).toContain("failed: the arguments: they select no test");
	});

	it.each([
		["all that it selects skip with a reason", 'it("asks", (context) => context.skip("missing"));', "-t=asks"],
		["it selects no file and may do so", "", "--passWithNoTests", "b.test.ts"],
	])("succeeds if %s", (_, body, ...args) => {
		expect(runTests({ "a.test.ts": testFile(body) }, "--tests-only", ...args).code).toBe(0);
	});

	const skips = {
		"a.test.ts": testFile(`
			it("asks a server", (context) => context.skip("missing nats-server: not on PATH"));
			it("closes half", (context) => context.skip("memory links close at once"));
			it.runIf(false)("says nothing", () => {});
		`),
	};

	it("names each skipped test with its reason", () => {
		const run = runTests(skips, "--tests-only");
		expect(run).toMatchObject({ code: 0, lastLine: "1 passed, 0 failed, 3 skipped" });
		expect(run.output).toContain("skipped: a.test.ts > asks a server: missing nats-server: not on PATH");
	});

	it("with --strict counts each skip as failed that is not listed with its file and its reason", () => {
		const listed = testFile(`
			it("needs two processes", (context) => context.skip("the memory belongs to this process"));
			it("has another reason", (context) => context.skip("needs root"));
		`);
		const files = { ...skips, "tests/e2e/workflows/durable.test.ts": listed, "b.test.ts": listed };
		const run = runTests(files, "--tests-only", "--strict");
		expect(run).toMatchObject({ code: 1, lastLine: "3 passed, 6 failed, 1 skipped" });
		expect(run.output).toContain("failed: a.test.ts > closes half: skipped (memory links close at once), and tools/");
	});
});

it("npm run fuzz fails when --only selects no test", () => {
	const { code, output } = runScript(plantTree({}), "tools/fuzz.mjs", "--only", "no-such-file");
	expect([code, output]).toEqual([2, expect.stringContaining('--only "no-such-file" matches none of')]);
});
