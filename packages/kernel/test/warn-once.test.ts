// Tests which repeated warnings are left out.
import { expect, it, vi } from "vitest";
import { warnOnce } from "../src/warn-once.js";

it("a key warns once, and many warnings of one code do not hide those of another", () => {
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	for (let at = 0; at < 300; at += 1) warnOnce(`option ${at}`, "MANY");
	for (const message of ["first", "second"]) warnOnce(message, "RARE", "key");
	expect(warn.mock.calls.slice(199).map(([message]) => message)).toEqual(["option 199", "first"]);
});
