// Tests mounts whose reader thread throws. The kernel's side and the source are mocks.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { nextTurn } from "@skein/kernel";
import { expect, it, onTestFinished, vi } from "vitest";
import { openKernelMount } from "../src/mount/kernel-mount.js";
import { openTree } from "../src/mount/mounted-tree.js";
import { VolumeMounts } from "../src/volumes/volume-mounts.js";

vi.mock("../src/mount/kernel-mount.js", () => ({ openKernelMount: vi.fn() }));
vi.mock("../src/mount/mounted-tree.js", () => ({ openTree: vi.fn() }));

/** @param isStarting whether the thread throws before the mount is ready */
function openVolume(isStarting: boolean) {
	const directory = mkdtempSync(join(tmpdir(), "skein-volume-"));
	onTestFinished(() => rmSync(directory, { recursive: true }));
	const closeTree = vi.fn(async () => undefined);
	let fail = (): void => undefined;
	const ended = new Promise<void>((_, reject) => {
		fail = () => reject(new Error("the reader failed"));
	});
	vi.mocked(openTree).mockResolvedValue({ close: closeTree } as never);
	vi.mocked(openKernelMount).mockImplementation(async () => {
		if (isStarting) nextTurn(fail);
		const ready = isStarting ? new Promise<void>(nextTurn).then(() => new Promise<void>(nextTurn)) : undefined;
		return { ended, ready, closeSync() {} } as never;
	});
	const mounts = new VolumeMounts({});
	return { mounts, directory, closeTree, fail, opened: mounts.open(directory, { address: "skein://node/folder" }) };
}

it("a volume whose reader throws is cleaned up and logged, and does not end the volume server", async () => {
	using log = vi.spyOn(console, "error").mockImplementation(() => undefined);
	const { mounts, directory, closeTree, fail, opened } = openVolume(false);
	await opened;
	fail();
	await new Promise<void>(nextTurn);
	expect([mounts.has(directory), closeTree.mock.calls.length]).toEqual([false, 1]);
	expect(log.mock.calls).toEqual([[`${directory}: the mount has failed: the reader failed`]]);
});

it("a volume whose reader cannot start is refused", async () => {
	await expect(openVolume(true).opened).rejects.toThrow("the reader failed");
});
