import { expect, it, onTestFinished, vi } from "vitest";
import { skein } from "../src/vitest.js";

it("warns of a vitest project that does not get the test stores", () => {
	const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
	onTestFinished(() => warn.mockRestore());
	const { config } = skein({ stores: "memory" });
	config({ test: { projects: [{ extends: true, test: {} }, "packages/*"] } });
	expect(warn).not.toHaveBeenCalled();
	config({ test: { projects: [{ test: {} }] } });
	expect(warn).toHaveBeenCalledOnce();
});
