// Tests when the Docker plugin mounts and unmounts a volume. The test plays Docker and the mounts.
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { createDockerPlugin } from "../src/volumes/docker-plugin.js";
import type { VolumeMounts } from "../src/volumes/volume-mounts.js";

it("a volume stays mounted for its container after `docker cp`, which mounts it with the same id", async () => {
	const directory = mkdtempSync(join(tmpdir(), "skein-plugin-"));
	const mounts = { open: vi.fn(), close: vi.fn() };
	const server = createDockerPlugin(mounts as unknown as VolumeMounts, directory);
	await once(server.listen(0, "127.0.0.1"), "listening");
	onTestFinished(() => {
		server.close().closeAllConnections();
		rmSync(directory, { recursive: true });
	});
	const send = async (method: string) => {
		const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/VolumeDriver.${method}`;
		const body = JSON.stringify({ Name: "data", ID: "1", Opts: { address: "s3://b" } });
		return (await fetch(url, { method: "POST", body })).json();
	};
	for (const method of ["Create", "Mount", "Mount", "Unmount"]) expect(await send(method)).not.toHaveProperty("Err");
	mounts.open.mockRejectedValueOnce(new Error("refused"));
	expect([await send("Mount"), mounts.close.mock.calls]).toEqual([{ Err: "refused" }, []]);
	await send("Unmount");
	expect(mounts.close).toHaveBeenCalledOnce();
});
