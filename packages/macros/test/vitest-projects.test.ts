import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { skein } from "../src/vitest.js";

it.for([
	["4.1.12", true, 0],
	["4.1.12", undefined, 1],
	["5.1.2", undefined, 0],
	["5.1.2", false, 1],
] as const)(
	"warns of a project that does not get the test stores (Vitest %s, extends: %s)",
	([version, base, count]) => {
		const root = mkdtempSync(join(tmpdir(), "skein-vitest-"));
		onTestFinished(() => rmSync(root, { recursive: true }));
		mkdirSync(join(root, "node_modules/vitest"), { recursive: true });
		writeFileSync(join(root, "node_modules/vitest/package.json"), JSON.stringify({ version }));
		using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
		skein({ stores: "memory" }).config({ root, test: { projects: [{ extends: base, test: {} }, "packages/*"] } });
		expect(warn).toHaveBeenCalledTimes(count);
	},
);
