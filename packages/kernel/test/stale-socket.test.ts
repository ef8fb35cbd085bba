// Tests which socket files count as left behind.

import { existsSync, mkdtempSync, rmSync } from "node:fs";
import net from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { clearPath } from "../src/stale-socket.js";

const folder = mkdtempSync(join(tmpdir(), "skein-stale-"));
afterAll(() => rmSync(folder, { recursive: true }));

/** Makes the socket file, as `listen` does first. Node has no public way to stop there. */
const bindOnly = (path: string): { close(): void } =>
	(net as unknown as { _createServerHandle(...args: unknown[]): { close(): void } })._createServerHandle(path, -1, -1);

it("leaves the file of a server that has bound its socket and is about to listen", async () => {
	const path = join(folder, "starting.sock");
	const handle = bindOnly(path);
	const found = clearPath(path);
	const server = net.createServer((socket) => socket.destroy()).listen(handle);
	expect(await found).toBe("listened on");
	expect(existsSync(path)).toBe(true);
	server.close();
});

it("removes a socket on which nobody comes to listen", async () => {
	const path = join(folder, "stale.sock");
	const handle = bindOnly(path);
	expect(await clearPath(path)).toBe("free");
	expect(existsSync(path)).toBe(false);
	handle.close();
});
