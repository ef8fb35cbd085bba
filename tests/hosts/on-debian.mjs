// @ts-check
/**
 * `npm run test:image` runs the tests of `deploy/` once more, as root, with an image as the Dockerfile names it: Debian, and Node 26 in
 * `/usr/local`. Debian's own installer and npm fetch the files, which takes about two minutes.
 */
import { spawnSync } from "node:child_process";
import { chmodSync, existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { installDebianPackages } from "@skein/testkit";

if (!existsSync("/usr/sbin/debootstrap")) installDebianPackages("debootstrap");
const root = mkdtempSync(join(tmpdir(), "skein-debian-"));
// The program in the image is not root.
chmodSync(root, 0o755);
const run = (/** @type {string} */ program, /** @type {string[]} */ ...args) =>
	spawnSync(program, args, { stdio: "inherit", env: { ...process.env, SKEIN_TEST_ROOT: root } }).status === 0;
const passed =
	run("debootstrap", "--variant=minbase", "--include=libatomic1", "bookworm", root) &&
	run("npm", "install", "--global", "--prefix", join(root, "usr/local"), "node@26", "npm@11") &&
	run("npx", "vitest", "run", "tests/hosts/deployment.test.ts");
rmSync(root, { recursive: true });
process.exitCode = passed ? 0 : 1;
