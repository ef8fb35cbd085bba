// Tests which tasks `npm run test:affected` runs again after a change, by the hashes that turbo gives them.
import { execFileSync } from "node:child_process";
import { appendFileSync, cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { repository } from "./planted-tree.js";

const copy = mkdtempSync(join(tmpdir(), "skein-affected-"));
const env = { ...process.env, TURBO_TELEMETRY_DISABLED: "1" };
const run = (cwd: string, command: string, ...args: string[]): string =>
	execFileSync(command, args, { cwd, env, encoding: "utf8", maxBuffer: 2 ** 28, stdio: ["ignore", "pipe", "pipe"] });

function hashes(): Map<string, string> {
	const plan = run(copy, join(repository, "node_modules/.bin/turbo"), "run", "test", "--dry=json");
	const { tasks } = JSON.parse(plan) as { tasks: { taskId: string; hash: string; command: string }[] };
	return new Map(tasks.flatMap(({ taskId, hash, command }) => (command.startsWith("node ") ? [[taskId, hash]] : [])));
}

let current: Map<string, string> | undefined;

/** Changes a file, and returns the workspaces whose tests would run again. */
function affectedBy(file: string): string[] {
	const before = current ?? hashes();
	appendFileSync(join(copy, file), "\n");
	current = hashes();
	return [...current].flatMap(([task, hash]) => (before.get(task) === hash ? [] : [task.replace("#test", "")])).sort();
}

beforeAll(() => {
	const manifests = run(repository, "git", "ls-files", "package*.json", "*/package.json", "turbo.json")
		.trim()
		.split("\n");
	const files = [
		...manifests,
		"packages/mesh/src/index.ts",
		"packages/codec/src/index.ts",
		"packages/codec/test/thrown.test.ts",
		"packages/codec/README.md",
		"clients/rust/Cargo.toml",
		"tests/support/run-command.ts",
	];
	for (const file of files) cpSync(join(repository, file), join(copy, file));
	run(copy, "git", "init", "--quiet");
});
afterAll(() => rmSync(copy, { recursive: true, force: true }));

it("a change of a capability affects its own tests and those of the installed package", () => {
	expect(affectedBy("packages/mesh/src/index.ts")).toEqual(["@skein/mesh", "@skein/skein", "skein-e2e"]);
});

it("a change of a package affects those that depend on it, and not those below it", () => {
	const affected = affectedBy("packages/codec/src/index.ts");
	expect(affected).toEqual(expect.arrayContaining(["@skein/codec", "@skein/runtime", "@skein/actors", "skein-e2e"]));
	expect(affected).not.toContain("@skein/kernel");
});

it("a change of a test affects only its package", () => {
	expect(affectedBy("packages/codec/test/thrown.test.ts")).toEqual(["@skein/codec"]);
});

it("a change of a file that vitest loads before each test file affects all packages", () => {
	expect(affectedBy("tests/support/run-command.ts")).toContain("@skein/kernel");
});

it.each(["packages/codec/README.md", "clients/rust/Cargo.toml"])("a change of %s affects the house tests", (file) => {
	expect(affectedBy(file)).toContain("skein-e2e");
});
