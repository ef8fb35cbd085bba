// Tests programs that serve a mount themselves, each in a mount namespace of its own.
import { execFile } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { beforeEach, expect, it, onTestFinished } from "vitest";

beforeEach((context) => {
	if (process.getuid?.() !== 0 || !existsSync("/dev/fuse"))
		context.skip("missing /dev/fuse, or the rights of root: mounts need them");
});

/** Runs a program that mounts `own` at `at`. `stored` has the content of each file in `own` afterwards. */
async function run(fixture: string, env: NodeJS.ProcessEnv = {}) {
	const cwd = mkdtempSync(join(tmpdir(), "skein-own-mount-"));
	onTestFinished(() => rmSync(cwd, { recursive: true }));
	for (const name of ["own", "at"]) mkdirSync(join(cwd, name));
	const program = fileURLToPath(new URL(`./fixtures/${fixture}`, import.meta.url));
	// `timeout` also kills the program's children.
	const words = ["-s", "KILL", "50", "unshare", "-m", process.execPath, program];
	const output = await promisify(execFile)("timeout", words, { cwd, env: { ...process.env, ...env } });
	const files = readdirSync(join(cwd, "own"), { withFileTypes: true }).filter((entry) => entry.isFile());
	const stored = Object.fromEntries(files.map(({ name }) => [name, readFileSync(join(cwd, "own", name), "utf8")]));
	return { ...output, stored };
}

it("earlier users of a blocked mount time out, and lose no write that has succeeded", {
	timeout: 60_000,
}, async (context) => {
	if (!existsSync("/usr/bin/python3")) context.skip("missing python3");
	const { stdout, stderr, stored } = await run("block-with-earlier-users.mjs");
	expect(stdout.trim().split("\n").sort()).toEqual([
		"child 0",
		"mapped ETIMEDOUT",
		"mkdir ETIMEDOUT",
		"written ETIMEDOUT",
	]);
	expect(stored).toEqual({ written: "acknowledged", mapped: "ACKnowledged" });
	expect(stderr).toMatch(/^\S+ .* execSync.* ETIMEDOUT after 1.5 s.*\n$/);
});

it("a mount has more changed files open than its limit of descriptors", { timeout: 60_000 }, async () => {
	const { stderr, stored } = await run("open-many-files.mjs");
	expect([stderr, Object.values(stored)]).toEqual(["", Array(120).fill("first second")]);
});

it("a program whose reads fill the thread pool does not wait forever for its mount's disk cache", {
	timeout: 60_000,
}, async () => {
	const { stdout, stderr } = await run("fill-thread-pool.mjs", { UV_THREADPOOL_SIZE: "1", UV_USE_IO_URING: "0" });
	expect(stdout).toBe("true\n");
	expect(stderr).toMatch(/^\S+ the disk cache has not responded for 0.5 s.* UV_THREADPOOL_SIZE\n$/);
});
