import type { FileSource } from "@skein/kernel";
import { createVirtualClock, patient } from "@skein/testkit";
import { expect, it } from "vitest";
import { fileError } from "../src/file-error.js";
import { MountWatch } from "../src/mount/mount-watch.js";

it("a source is in trouble when nothing succeeds for three seconds, which the log says once, and when it is over", async () => {
	const clock = createVirtualClock();
	const lines: string[] = [];
	const watch = new MountWatch({ folder: "/mnt", clock, log: (line) => lines.push(line) });
	let failure: Error | undefined;
	const source = watch.around({
		list: () => (failure ? Promise.reject(failure) : Promise.resolve([])),
	} as unknown as FileSource);
	const ask = async (error: Error | undefined, then: number): Promise<void> => {
		failure = error;
		await source.list("", patient).catch(() => undefined);
		await clock.advance(then);
	};
	const busy = fileError("EIO", "it answers 503");
	await ask(busy, 2_000);
	await ask(undefined, 60_000);
	await ask(fileError("ENOENT", "no such file"), 60_000);
	await ask(busy, 2_000);
	expect([lines, watch.metrics().trouble]).toEqual([[], undefined]);
	await ask(busy, 2_000);
	await ask(busy, 60_000);
	expect(watch.metrics()).toMatchObject({ sourceErrors: 4, trouble: "the source is unhealthy: EIO: it answers 503" });
	await ask(undefined, 60_000);
	expect(lines).toEqual(["the source is unhealthy: EIO: it answers 503", "the source is responding again"]);
	expect(watch.metrics().trouble).toBeUndefined();
});
