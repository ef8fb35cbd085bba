import { createVirtualClock } from "@skein/testkit";
import { describe, expect, it } from "vitest";
import { waitAtMost } from "../src/waiting.js";

describe("waitAtMost", () => {
	it("settles as the work does, and cancels its timer", async () => {
		const clock = createVirtualClock();
		expect(await waitAtMost(clock, 10, Promise.resolve("done"))).toBe("done");
		await expect(waitAtMost(clock, 10, Promise.reject(new Error("failed")))).rejects.toThrow("failed");
		expect(clock.pending).toBe(0);
	});

	it("resolves with false after the timeout, and sets no timer without one", async () => {
		const clock = createVirtualClock();
		const endless = new Promise<never>(() => undefined);
		const limited = waitAtMost(clock, 10, endless);
		void waitAtMost(clock, undefined, endless);
		expect(clock.pending).toBe(1);
		clock.advance(10);
		expect(await limited).toBe(false);
	});
});
