// Tests when a node of `skein run` takes the environment of its program.
import { appendFileSync, closeSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openRunFile, runFileSetting } from "@skein/runtime/config";
import { expect, it, onTestFinished, vi } from "vitest";
import { adoptProgram } from "../src/cli/adopt-program.js";

/** The program has finished its first turn, and has no runtime yet. */
function startProgram(code: string) {
	const folder = mkdtempSync(join(tmpdir(), "skein-adopt-"));
	const file = openRunFile(join(folder, "surroundings"), ["serve"]);
	writeFileSync(join(folder, "app.js"), code);
	vi.stubGlobal(Symbol.for("skein.orders"), JSON.stringify(runFileSetting("readSurroundings", file, file)));
	const publish = (record: object): void => appendFileSync(file, `${JSON.stringify({ args: ["serve"], ...record })}\n`);
	publish({ env: process.env, hasRuntime: false });
	onTestFinished(() => {
		delete process.env.LATE_MODE;
		vi.unstubAllGlobals();
		closeSync(file);
		rmSync(folder, { recursive: true });
	});
	return { publish, programArgs: adoptProgram([join(folder, "app.js")])! };
}

it("threads that stored work starts wait for a variable that the entry sets after an await", async () => {
	const { publish, programArgs } = startProgram("process.env.LATE_MODE = await fetchSecret();");
	const args = programArgs();
	publish({ env: { ...process.env, LATE_MODE: "test" }, hasRuntime: true });
	expect(await args).toEqual(["serve"]);
	expect(process.env.LATE_MODE).toBe("test");
});

it("they do not wait for an entry that sets none, and a warning names a variable that comes too late", async () => {
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	const { publish, programArgs } = startProgram("await loadSecrets();");
	expect(programArgs()).toEqual(["serve"]);
	publish({ env: { ...process.env, LATE_MODE: "test" }, hasRuntime: true });
	await expect.poll(() => warn.mock.calls[0]?.[0]).toMatch(/^functions do not see LATE_MODE:/);
});
