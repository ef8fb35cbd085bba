// Tests the installation that the end-to-end tests use, without running npm.
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { installOutside } from "../support/install-outside.js";

vi.mock("../support/run-command.js", () => ({ runCommand: async () => ({ code: 0 }) }));

it("test runs that start together get installations of their own", async () => {
	const temporary = mkdtempSync(join(tmpdir(), "skein-runs-"));
	vi.stubEnv("TMPDIR", temporary);
	onTestFinished(() => {
		vi.unstubAllEnvs();
		rmSync(temporary, { recursive: true });
	});
	const [first, second] = await Promise.all([installOutside(), installOutside()]);
	rmSync(first, { recursive: true });
	for (const file of ["package.json", "examples/hello/hello.ts"]) expect(existsSync(join(second, file))).toBe(true);
});
