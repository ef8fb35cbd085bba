import { createVirtualClock } from "@skein/testkit";
import { describe, expect, it } from "vitest";
import { CallLimits } from "../src/http/call-limits.js";

describe("the limits of a gateway", () => {
	it("allow a burst of one second's calls, and then one call per interval", () => {
		const clock = createVirtualClock();
		const limits = new CallLimits({ maxCalls: 100, callsPerSecond: 2 }, clock);
		const isRefused = (client: string): boolean => {
			try {
				limits.enter(client);
				return false;
			} catch (error) {
				expect(error).toMatchObject({ code: "SKEIN_GATEWAY_RATE", retryable: true });
				return true;
			}
		};
		expect(["a", "a", "a", "b"].map(isRefused)).toEqual([false, false, true, false]);
		clock.advance(500);
		expect(["a", "a"].map(isRefused)).toEqual([false, true]);
		clock.advance(60_000);
		expect(["a", "a", "a"].map(isRefused)).toEqual([false, false, true]);
	});

	it("let as many calls be in flight as there may be", () => {
		const limits = new CallLimits({ maxCalls: 1, callsPerSecond: 0 });
		limits.enter("a");
		expect(() => limits.enter("b")).toThrow(/1 calls are in flight/);
		limits.leave("a");
		limits.enter("b");
	});
});
