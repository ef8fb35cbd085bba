// Tests the checks of the options of `durable`.
import { expect, it, onTestFinished, vi } from "vitest";
import { checkOptions } from "../src/durable-options.js";

it("a key that was cut inside a character gets one warning, and a whole one gets none", () => {
	const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	onTestFinished(() => warn.mockRestore());
	checkOptions({ key: "ann 😀" });
	expect(warn).not.toHaveBeenCalled();
	for (const text of ["ann 😀", "ann 🧶"]) checkOptions({ key: text.slice(0, 5) });
	expect(warn.mock.calls.map(([message]) => message)).toEqual([
		expect.stringContaining('the key "ann \\ud83d" contains half of a character'),
	]);
});

it.each([false, null, 0, ""])("the limit %j, as in `isBusy && { key }`, means no limit", (limit) => {
	expect(checkOptions({ limit: limit as never }).limit).toBeUndefined();
});
