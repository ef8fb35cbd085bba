// Tests how the processes of a folder wake each other. Without it they would still go on, but a second later.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { openDoorbell } from "../src/sqlite/open-folder.js";

it("whoever has the folder open is notified when another one rings", async () => {
	const folder = mkdtempSync(join(tmpdir(), "skein-bell-"));
	let heard = 0;
	const bells = [openDoorbell(folder, () => (heard += 1)), openDoorbell(folder, () => undefined)] as const;
	onTestFinished(() => {
		for (const doorbell of bells) doorbell.close();
		rmSync(folder, { recursive: true });
	});
	bells[1].ring();
	await expect.poll(() => heard).toBeGreaterThan(0);
});
