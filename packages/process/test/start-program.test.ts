// Tests what is refused before a program starts.
import { type MountMetrics, openMounts } from "@skein/runtime/seam";
import { expect, it, onTestFinished } from "vitest";
import { startProgram } from "../src/start-program.js";

it.each([
	["/no/mount/tool", "/", "in a mount"],
	["sh", "/no/mount", "in a mount"],
	["/no/mountain", "/", "no such executable"],
])("%s in %s does not block the thread that serves /no/mount", async (program, cwd, message) => {
	const mount = { metrics: () => ({ folder: "/no/mount" }) as MountMetrics };
	openMounts.add(mount);
	onTestFinished(() => void openMounts.delete(mount));
	await expect(startProgram({ program, cwd } as never, { node: "a", allow: ["*"] } as never)).rejects.toThrow(message);
});
