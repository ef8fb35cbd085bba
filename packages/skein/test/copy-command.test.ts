// Tests `skein cp -` when Ctrl-C ends its whole pipeline.
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { realClock } from "@skein/kernel";
import { expect, it, onTestFinished, vi } from "vitest";
import { copyCommand, SIGNAL_DELAY_MS } from "../src/cli/copy-command.js";

it("keeps the old file if SIGINT arrives just after the end of its input", async () => {
	const folder = mkdtempSync(join(tmpdir(), "skein-cp-"));
	onTestFinished(() => {
		vi.restoreAllMocks();
		rmSync(folder, { recursive: true });
	});
	const path = join(folder, "backup");
	writeFileSync(path, "old");
	vi.spyOn(process, "stdin", "get").mockReturnValue(Readable.from([Buffer.from("half")]) as never);
	const on = vi.spyOn(process, "on").mockReturnThis();
	const interrupt = () => on.mock.calls.find(([event]) => event === "SIGINT")![1]();
	const schedule = realClock.schedule.bind(realClock);
	vi.spyOn(realClock, "schedule").mockImplementation((delay, callback) => {
		if (delay !== SIGNAL_DELAY_MS) return schedule(delay, callback);
		interrupt();
		return schedule(0, callback);
	});
	expect(await copyCommand(["-", path])).toBe(130);
	expect([readdirSync(folder), readFileSync(path, "utf8")]).toEqual([["backup"], "old"]);
});
