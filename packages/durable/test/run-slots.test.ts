// Tests how runs lend their slots, and get them back.
import { createVirtualClock } from "@skein/testkit";
import { expect, it } from "vitest";
import { RunSlots } from "../src/run-slots.js";

it("a lender that has continued because a ranked run has ended does not count as stalled", async () => {
	const clock = createVirtualClock();
	const slots = new RunSlots({ clock, threads: 1, concurrency: undefined }, () => undefined);
	// Runs take their slots back after a short wait, even if all are in use.
	const ranked = Array.from({ length: 8 }, () => slots.take("ranked"));
	const lender = slots.take("plain");
	const written = slots.afterWrite(lender, Promise.resolve(), true);
	await expect.poll(() => slots.queued).toBe(1);
	slots.setNeeded(ranked[0]!, false);
	await written;
	clock.advance(60_000);
	void slots.afterWrite(lender, Promise.resolve(), true);
	expect(lender.write).toBe("lends");
});
