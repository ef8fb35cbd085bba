import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync } from "node:fs";
import { realpath } from "node:fs/promises";
import { tmpdir } from "node:os";
import { openMounts } from "@skein/runtime/seam";
import { createVirtualClock } from "@skein/testkit";
import { expect, it, onTestFinished, vi } from "vitest";
import { findInOwnMount, findProgram } from "../src/find-program.js";
import { isInOwnMount } from "../src/own-mounts.js";

vi.mock(import("node:fs/promises"), { spy: true });

it("a mount that does not respond delays only paths that enter it, and these only until their deadline", async () => {
	const top = realpathSync(mkdtempSync(`${tmpdir()}/skein-mounts-`));
	onTestFinished(() => rmSync(top, { recursive: true }));
	mkdirSync(`${top}/mount/bin`, { recursive: true });
	symlinkSync("mount/bin", `${top}/link`);
	symlinkSync("/bin/sh", `${top}/mount/bin/sh`);
	symlinkSync("loop", `${top}/loop`);
	openMounts.add({ metrics: () => ({ folder: `${top}/mount` }) } as never);
	let respond = (_: string): void => undefined;
	vi.mocked(realpath).mockReturnValueOnce(
		new Promise<string>((resolve) => {
			respond = resolve;
		}),
	);
	const clock = createVirtualClock();

	const stuck = ["mount/bin", "link"].map((path) => isInOwnMount(`${top}/${path}`, clock).catch(String));
	expect([await findInOwnMount("sh", top), await isInOwnMount(`${top}/loop`, clock)]).toEqual([undefined, false]);
	// A blocking call there would now wait for the lookup, which waits for this thread.
	expect(findProgram("./link/sh", top)).toBeUndefined();
	await clock.advance(30_000);
	for (const failure of stuck) expect(await failure).toMatch(/did not respond within 30 s/);

	const later = isInOwnMount(`${top}/link`, clock);
	expect(realpath).toHaveBeenCalledTimes(1);
	respond("");
	expect(await later).toBe(true);
	expect(realpath).toHaveBeenCalledTimes(2);
});
