// Tests what is refused before a program starts.
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type MountMetrics, openMounts } from "@skein/runtime/seam";
import { expect, it, onTestFinished, vi } from "vitest";
import { startProgram } from "../src/start-program.js";

it.each([
	["mount/tool", ".", "in a mount"],
	["link/tool", ".", "in a mount"],
	["tool", ".", "in a mount"],
	["/bin/sh", "link", "in a mount"],
	["./mountain", ".", "no such executable"],
])("%s in %s does not block the thread that serves a mount", async (program, cwd, message) => {
	const top = mkdtempSync(join(tmpdir(), "skein-start-"));
	const folder = join(top, "mount");
	mkdirSync(folder);
	symlinkSync(folder, join(top, "link"));
	for (const name of ["mount/tool", "mountain"]) writeFileSync(join(top, name), "");
	vi.stubEnv("PATH", folder);
	const mount = { metrics: () => ({ folder }) as MountMetrics };
	openMounts.add(mount);
	onTestFinished(() => {
		vi.unstubAllEnvs();
		openMounts.delete(mount);
		rmSync(top, { recursive: true });
	});
	const order = { program, cwd: join(top, cwd) };
	await expect(startProgram(order as never, { node: "a", allow: ["*"] } as never)).rejects.toThrow(message);
});
