import { setImmediate as turn } from "node:timers/promises";
import { realClock } from "@skein/kernel";
import { createVirtualClock } from "@skein/testkit";
import { expect, it, vi } from "vitest";
import { sleep } from "../src/step.js";

const DAY = 86_400_000;

it("a long sleep outside a workflow notices within a day that the wall clock has passed its end", async () => {
	const clock = createVirtualClock();
	using _ = vi.spyOn(realClock, "schedule").mockImplementation(clock.schedule);
	using date = vi.spyOn(Date, "now").mockReturnValue(0);
	const woke = sleep("20d").then(() => true);
	date.mockReturnValue(20 * DAY);
	clock.advance(DAY);
	expect(await Promise.race([woke, turn(false)])).toBe(true);
});
