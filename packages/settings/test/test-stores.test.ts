import { afterEach, expect, it, vi } from "vitest";
import { findTestStores, warnOfStoreInTest } from "../src/test-stores.js";

afterEach(() => {
	vi.unstubAllEnvs();
	vi.unstubAllGlobals();
	vi.restoreAllMocks();
});

it("applies SKEIN_TEST_STORES under node --test, and warns where it has no effect", () => {
	const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
	vi.stubGlobal(Symbol.for("skein.test"), undefined);
	vi.stubEnv("SKEIN_TEST_STORES", "memory");
	expect(findTestStores()).toBeUndefined();
	warnOfStoreInTest("workflow", "file:runs");
	expect(warn.mock.calls[0]?.[0]).toContain("has no effect");
	vi.stubEnv("NODE_TEST_CONTEXT", "child-v8");
	expect(findTestStores()?.durable?.store).toBe("memory:");
});
