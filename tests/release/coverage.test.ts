// Tests `npm run test:coverage` with the tests of one small package.
import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, it } from "vitest";
import { runCommand } from "../support/run-command.js";

const ROOT = fileURLToPath(new URL("../..", import.meta.url));

it("reports the coverage of each package, and writes a page", { timeout: 600_000 }, async () => {
	const page = join(ROOT, "coverage/index.html");
	rmSync(page, { force: true });
	const args = ["tools/coverage.mjs", "packages/registry/"];
	const { code, stdout, stderr } = await runCommand(process.execPath, args, { cwd: ROOT });
	expect(code, stderr).toBe(0);
	const linesOf = (name: string): number => Number(new RegExp(`│ ${name} +│ (\\d+)`).exec(stdout)?.[1]);
	expect(linesOf("registry")).toBeGreaterThan(50);
	expect(linesOf("gateway")).toBe(0);
	expect(existsSync(page)).toBe(true);
});
