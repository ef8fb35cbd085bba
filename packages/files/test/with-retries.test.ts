import { createVirtualClock } from "@skein/testkit";
import { expect, it } from "vitest";
import { withRetries } from "../src/with-retries.js";

it("does not count the time in which its thread was blocked", async () => {
	const clock = createVirtualClock();
	const request = withRetries({ clock, timeout: 30_000, address: "file:a" }, () => new Promise(() => undefined));
	clock.stall(60_000);
	clock.advance(29_000);
	expect(clock.pending).toBe(1);
	clock.advance(1_000);
	await expect(request).rejects.toThrow("sent no data for 30 s");
});
