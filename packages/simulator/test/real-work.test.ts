import { lookup, lookupService } from "node:dns/promises";
import { once } from "node:events";
import { mkdtempSync, rmSync, stat } from "node:fs";
import * as files from "node:fs/promises";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { promisify } from "node:util";
import { expect, it, onTestFinished, vi } from "vitest";
import { createRealWorkWatch } from "../src/explore/real-work.js";

it("simulated time waits for a new connection that takes the place of an idle one", async () => {
	const server = createServer((socket) => socket.unref().resume()).listen(0, "127.0.0.1");
	onTestFinished(() => void server.close());
	await once(server, "listening");
	const open = async (): Promise<Socket> => {
		const socket = connect((server.address() as AddressInfo).port, "127.0.0.1");
		onTestFinished(() => void socket.destroy());
		await Promise.all([once(socket, "connect"), once(server, "connection")]);
		// Node lists the request until its callback has returned.
		await setImmediate();
		return socket;
	};
	const idle = await open();
	const hasPendingIo = createRealWorkWatch({ isBusy: false, stop: () => undefined });
	expect(hasPendingIo()).toBe(false);

	idle.destroy();
	await vi.waitUntil(() => !process.getActiveResourcesInfo().includes("TCPSocketWrap"), 60_000);
	expect(hasPendingIo()).toBe(false);
	await open();
	expect(hasPendingIo()).toBe(true);
});

/** Each prepares a request, and returns the function that makes it. */
const REQUESTS: Record<string, () => Promise<() => Promise<unknown>>> = {
	"a file operation with a callback": async () => () => promisify(stat)(import.meta.filename),
	"a file operation with a promise": async () => () => files.stat(import.meta.filename),
	"the closing of a file": async () => {
		const file = await files.open(import.meta.filename);
		return () => file.close();
	},
	"the lookup of a name": async () => () => lookup("localhost"),
	"the lookup of an address": async () => () => lookupService("127.0.0.1", 80),
	"a connection to a Unix socket": async () => {
		const directory = mkdtempSync(join(tmpdir(), "skein-real-work-"));
		const server = createServer((socket) => socket.destroy()).listen(join(directory, "socket"));
		onTestFinished(() => {
			server.close();
			rmSync(directory, { recursive: true });
		});
		await once(server, "listening");
		return () => once(connect(join(directory, "socket")).resume(), "close");
	},
};

it.for(Object.keys(REQUESTS))("simulated time waits for %s", async (name) => {
	const request = await REQUESTS[name]!();
	const hasPendingIo = createRealWorkWatch({ isBusy: false, stop: () => undefined });
	await vi.waitUntil(() => !hasPendingIo(), 60_000);
	const done = request();
	const hasWaited = hasPendingIo();
	await done;
	expect(hasWaited).toBe(true);
});
