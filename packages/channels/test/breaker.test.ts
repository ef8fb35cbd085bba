// Tests when an address that did not respond is tried again.
import { createSeededRandom, createVirtualClock } from "@skein/testkit";
import { expect, it } from "vitest";
import { Breaker } from "../src/socket/connect.js";

const A = "tcp://10.0.0.1:7500";

it("after a failure, attempts fail at once during the backoff, and then one is let through", () => {
	const clock = createVirtualClock();
	const breaker = new Breaker(clock, createSeededRandom(1));
	const isRefused = (): boolean => {
		try {
			breaker.check(A);
			return false;
		} catch (error) {
			expect(error).toMatchObject({ code: "SKEIN_CHANNEL_LOST", retryable: true });
			return true;
		}
	};
	expect(isRefused()).toBe(false);
	const pauses: number[] = [];
	for (let failures = 0; failures < 10; failures++) {
		breaker.wasSilent(A);
		const failed = clock.now();
		while (isRefused()) clock.advance(100);
		pauses.push(clock.now() - failed);
		expect(isRefused()).toBe(true);
	}
	expect(pauses[0]).toBeLessThanOrEqual(900);
	expect(pauses[3]).toBeGreaterThan(2 * pauses[0]!);
	expect(Math.max(...pauses)).toBeLessThanOrEqual(30_100);
	breaker.onResponse(A);
	expect(isRefused()).toBe(false);
	breaker.check("tcp://10.0.0.2:7500");
});
