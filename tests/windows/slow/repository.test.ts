// Builds this repository and runs its demo with npm for Windows.
import { execFileSync } from "node:child_process";
import { cpSync, existsSync, unlinkSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { ROOT, run } from "../../support/install-skein.js";
import { useWindows } from "../use-windows.js";

const windows = useWindows("npm@11");
/** Outside the project, whose own installation of Skein would hide a missing build. */
const CLONE = "../Clone Café";

it("npm start builds the package and runs the demo on three nodes, without a POSIX shell", async () => {
	const clone = windows.path(CLONE);
	const tracked = execFileSync("git", ["ls-files", "-z"], { cwd: ROOT, encoding: "utf8" }).split("\0").slice(0, -1);
	for (const file of tracked) if (existsSync(join(ROOT, file))) cpSync(join(ROOT, file), join(clone, file));
	// Programs under Wine get no access to a registry, so npm for Linux installs the packages for Windows.
	await run(clone, "npm", "ci", "--prefer-offline", "--ignore-scripts", "--os=win32", "--cpu=x64");
	// Wine shows this link as a directory, so the build would empty its target when it replaces it.
	unlinkSync(join(clone, "node_modules/skein"));

	const flags = ["--prefix", CLONE, "--offline", "--no-update-notifier"];
	const { code, output } = await windows.node("node_modules\\npm\\bin\\npm-cli.js", "start", ...flags).ended;
	expect(code, output).toBe(0);
	expect(output.match(/^node-\d +[1-9]\d* documents$/gm), output).toHaveLength(3);
	expect(output).toMatch(/^"worker thread" .*piscina\\README\.md/m);
});
