// Tests the changes of a mount under Node's `--permission`, which disables `fsync`, `fchmod` and `fchown`, and child processes.
import { execFile } from "node:child_process";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, it, onTestFinished } from "vitest";

const FIXTURE = join(import.meta.dirname, "fixtures/write-restricted.mjs");

async function change(how: string, flag = "--permission") {
	const cwd = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), "skein-restricted-")));
	onTestFinished(() => fs.rmSync(cwd, { recursive: true }));
	const path = join(cwd, "file");
	fs.mkdirSync(join(cwd, "work"));
	fs.writeFileSync(join(cwd, "other"), "other");
	fs.writeFileSync(path, "old");
	if (process.getuid?.() === 0) fs.chownSync(path, 1234, 5678);
	const before = fs.statSync(path);
	const flags = [flag, "--allow-fs-read=*", `--allow-fs-write=${cwd}`];
	const output = await promisify(execFile)(process.execPath, [...flags, FIXTURE, how], { cwd, timeout: 30_000 });
	return { ...output, before, after: fs.statSync(path), text: fs.readFileSync(path, "utf8") };
}

it("an append is made in place, and changes the mode", async () => {
	const { before, after, text } = await change("append");
	expect([text, after.ino, after.mode & 0o777]).toEqual(["older", before.ino, 0o600]);
});

it("another edit replaces the file, keeps its owner, and warns that writers cannot be detected", async () => {
	const { before, after, text, stderr } = await change("replace");
	expect([text, after.uid, after.gid]).toEqual(["new", before.uid, before.gid]);
	expect(stderr).toMatch(/without a check for programs that are writing it.*--allow-child-process/);
});

it("writers are detected under --permission-audit, which refuses no child process", async () => {
	const { text, stderr } = await change("replace", "--permission-audit");
	expect(text).toBe("new");
	expect(stderr).not.toMatch(/without a check/);
});

it("a renamed file gets the owner of the one that it replaces", async () => {
	const { before, after, text } = await change("rename");
	expect([text, after.uid, after.gid]).toEqual(["other", before.uid, before.gid]);
});

it("changes that could not be stored are copied for recovery", async () => {
	const { stdout } = await change("rescue");
	expect(fs.readFileSync(stdout.trim().replace("its content is saved as ", ""), "utf8")).toBe("unstored");
});
