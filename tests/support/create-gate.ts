/** Lets a test decide when a call in another thread or process ends. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";

/** A call of `heldUntil`, `stoppableUntil` or `blockUntil` with this file runs until the gate is opened. */
export function createGate(): { readonly file: string; open(): void } {
	const folder = mkdtempSync(join(tmpdir(), "skein-gate-"));
	onTestFinished(() => rmSync(folder, { recursive: true }));
	const file = join(folder, "open");
	return { file, open: () => writeFileSync(file, "") };
}
