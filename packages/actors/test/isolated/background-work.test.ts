// Tests the time limit for a thread that a native addon holds.
import { createVirtualClock } from "@skein/testkit";
import { expect, it, onTestFinished, vi } from "vitest";
import { BackgroundWork } from "../../src/background-work.js";

vi.mock("@skein/runtime/seam", () => ({ findLoopActivity: async () => "held" }));

it("the time limit for a native addon restarts after the actors have had messages", async () => {
	const clock = createVirtualClock();
	const work = new BackgroundWork(clock);
	onTestFinished(() => work.close());
	const find = (hasMessages: boolean): Promise<string> => work.find(() => hasMessages);
	expect(await find(false)).toBe("busy");
	await clock.advance(20_000);
	expect([await find(true), await find(false)]).toEqual(["busy", "busy"]);
	await clock.advance(10_000);
	expect(await find(false)).toBe("idle");
});
