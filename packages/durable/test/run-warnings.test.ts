import { expect, it, vi } from "vitest";
import type { Execution } from "../src/journal/execution.js";
import { RunWarnings } from "../src/journal/run-warnings.js";

/** Returns the warnings of an attempt that finds `replayed` outcomes in its journal, and stores `added` more. */
function warningsOf(replayed: number, added: number): unknown[] {
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	const entries = [{ group: "attempt" }, ...Array.from({ length: replayed }, () => ({ group: "step" }))];
	const execution = { run: "7f", task: { function: "shop/poll" }, journal: { entries } };
	const warnings = new RunWarnings(execution as unknown as Execution);
	for (let count = 0; count < added; count += 1) warnings.stored();
	return warn.mock.calls.map(([message]) => message);
}

it("a journal that reaches 20,000 events causes one warning in all its attempts, which names continueAsNew", () => {
	expect([warningsOf(0, 19_999), warningsOf(19_999, 5), warningsOf(20_004, 20_000)]).toEqual([
		[],
		[expect.stringMatching(/run 7f of shop\/poll has 20000 events.*continueAsNew\(\)/)],
		[],
	]);
});
