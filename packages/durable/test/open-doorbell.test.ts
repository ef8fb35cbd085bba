// Tests how the processes of a directory wake each other. Without it they would still continue, but a second later.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { openDoorbell } from "../src/sqlite/open-directory.js";

it("whoever has the directory open is notified when another one rings", async () => {
	const directory = mkdtempSync(join(tmpdir(), "skein-bell-"));
	let wakeups = 0;
	const bells = [openDoorbell(directory, () => (wakeups += 1)), openDoorbell(directory, () => undefined)] as const;
	onTestFinished(() => {
		for (const doorbell of bells) doorbell.close();
		rmSync(directory, { recursive: true });
	});
	bells[1].ring();
	await expect.poll(() => wakeups).toBeGreaterThan(0);
});
