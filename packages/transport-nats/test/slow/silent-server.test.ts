import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { connectServer } from "../../src/connect-server.js";

it("a server that accepts and says nothing is left with no connection open", async () => {
	const open = new Set<Socket>();
	let accepted = 0;
	const server = createServer((socket) => {
		accepted += 1;
		open.add(socket);
		socket.on("close", () => open.delete(socket)).resume();
	}).listen(0, "127.0.0.1");
	await once(server, "listening");
	onTestFinished(() => void server.close());
	const servers = [`127.0.0.1:${(server.address() as AddressInfo).port}`];
	const address = { scheme: "nats", servers, name: "" } as const;
	for (let i = 0; i < 3; i += 1) {
		await expect(connectServer({ address, also: [], timeout: 50 })).rejects.toThrow(/timeout/i);
	}
	await expect.poll(() => [accepted, open.size]).toEqual([3, 0]);
});
