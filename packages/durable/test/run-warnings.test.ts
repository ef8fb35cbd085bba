import { expect, it, vi } from "vitest";
import type { Execution } from "../src/journal/execution.js";
import { RunWarnings, warnOfOverdueSteps } from "../src/journal/run-warnings.js";

/** Returns the warnings of an attempt that finds `replayed` outcomes in its journal, and stores `added` more. */
function warningsOf(name: string, replayed: number, added: number): unknown[] {
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	const entries = [{ group: "attempt" }, ...Array.from({ length: replayed }, () => ({ group: "step" }))];
	const execution = { run: "7f", task: { function: name }, journal: { entries } };
	const warnings = new RunWarnings(execution as unknown as Execution);
	for (let count = 0; count < added; count += 1) warnings.stored();
	return warn.mock.calls.map(([message]) => message);
}

it("a journal that reaches 20,000 events causes one warning in all its attempts, which names continueAsNew", () => {
	expect([warningsOf("poll", 0, 19_999), warningsOf("poll", 19_999, 5), warningsOf("poll", 20_004, 20_000)]).toEqual([
		[],
		[expect.stringMatching(/run 7f of poll has 20000 events.*continueAsNew\(\)/)],
		[],
	]);
});

it("a journal that an earlier release has left with more events causes that warning, too", () => {
	expect([warningsOf("old", 30_000, 5), warningsOf("old", 30_005, 5)]).toEqual([
		[expect.stringMatching(/run 7f of old has 30001 events.*continueAsNew\(\)/)],
		[],
	]);
});

it("an overdue step of a lost attempt causes no advice to cancel its run, which may continue elsewhere", () => {
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	for (const aborted of [true, false]) {
		const task = { aborted, function: "ship", fence: { run: aborted ? "lost" : "failed" } };
		warnOfOverdueSteps(task as Execution["task"], new Set([{ name: "pack" }]), [], 30);
	}
	expect(warn.mock.calls.map(([message]) => message)).toEqual([expect.stringMatching(/run failed of ship.*--force/)]);
});
