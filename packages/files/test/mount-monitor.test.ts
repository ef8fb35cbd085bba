import type { FileSource } from "@skein/kernel";
import { createVirtualClock, noTimeout } from "@skein/testkit";
import { expect, it } from "vitest";
import { fileError } from "../src/file-error.js";
import { MountMonitor } from "../src/mount/mount-monitor.js";

it("a source is unhealthy when nothing succeeds for three seconds, which is logged once, as is its recovery", async () => {
	const clock = createVirtualClock();
	const lines: string[] = [];
	const monitor = new MountMonitor({ folder: "/mnt", clock, log: (line) => lines.push(line) });
	let failure: Error | undefined;
	const source = monitor.wrap({
		list: () => (failure ? Promise.reject(failure) : Promise.resolve([])),
	} as unknown as FileSource);
	const ask = async (error: Error | undefined, then: number): Promise<void> => {
		failure = error;
		await source.list("", noTimeout).catch(() => undefined);
		await clock.advance(then);
	};
	const busy = fileError("EIO", "it answers 503");
	await ask(busy, 2_000);
	await ask(undefined, 60_000);
	await ask(fileError("ENOENT", "no such file"), 60_000);
	await ask(busy, 2_000);
	expect([lines, monitor.metrics().trouble]).toEqual([[], undefined]);
	await ask(busy, 2_000);
	await ask(busy, 60_000);
	expect(monitor.metrics()).toMatchObject({ sourceErrors: 4, trouble: "the source is unhealthy: EIO: it answers 503" });
	await ask(undefined, 60_000);
	expect(lines).toEqual(["the source is unhealthy: EIO: it answers 503", "the source is responding again"]);
	expect(monitor.metrics().trouble).toBeUndefined();
});
