import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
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
