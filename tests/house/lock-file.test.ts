/**
 * `npm install` in a fresh clone must change no file, because `package-lock.json` has everything that the manifests ask
 * for.
 */
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, it } from "vitest";
import { runCommand } from "../support/run-command.js";

const ROOT = fileURLToPath(new URL("../..", import.meta.url));
const LOCK = "package-lock.json";
/** The variables that `npm test` sets are about this directory, so they are removed. */
const ENV = Object.fromEntries(
	Object.keys(process.env).flatMap((key) => (/^npm_/.test(key) ? [[key, undefined]] : [])),
);

it("npm install leaves package-lock.json as it is", { timeout: 120_000 }, async () => {
	const folder = mkdtempSync(join(tmpdir(), "skein-lock-"));
	try {
		const listed = await runCommand("git", ["ls-files", LOCK, ".npmrc", "*package.json"], { cwd: ROOT });
		for (const file of listed.stdout.trim().split("\n")) {
			mkdirSync(dirname(join(folder, file)), { recursive: true });
			copyFileSync(join(ROOT, file), join(folder, file));
		}
		const args = ["install", "--package-lock-only", "--ignore-scripts", "--offline"];
		const { code, stderr } = await runCommand("npm", args, { cwd: folder, env: ENV });
		expect(code, `a manifest asks for what the lock file does not have; run npm install\n${stderr}`).toBe(0);
		expect(readFileSync(join(folder, LOCK), "utf8")).toBe(readFileSync(join(ROOT, LOCK), "utf8"));
	} finally {
		rmSync(folder, { recursive: true, force: true });
	}
});
