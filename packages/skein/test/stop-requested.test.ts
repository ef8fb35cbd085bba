import { createVirtualClock } from "@skein/testkit";
import { expect, it, onTestFinished } from "vitest";
import { stopRequested } from "../src/cli/stop-requested.js";

it.each(["SIGINT", "SIGTERM"])("a %s that comes twice at once counts as one, and a later one kills", async (signal) => {
	const events: NodeJS.EventEmitter = process;
	const [names, clock] = [["SIGINT", "SIGTERM", "disconnect"], createVirtualClock()];
	const others = new Set(names.flatMap((name) => events.rawListeners(name)));
	const own = (name: string) => events.rawListeners(name).filter((one) => !others.has(one)) as (() => void)[];
	onTestFinished(() => {
		for (const name of names) for (const listener of own(name)) events.off(name, listener);
	});
	const stop = stopRequested({ clock });
	for (const listener of own(signal)) listener();
	expect(await stop).toBe(signal);
	// Without a listener, a signal kills the process.
	expect(own(signal)).toHaveLength(1);
	clock.advance(1_000);
	expect(own(signal)).toEqual([]);
});
