/** The methods of room.ts on a plain `ws` server. It encodes each event once. */
import type { AddressInfo } from "node:net";
import { type WebSocket, WebSocketServer } from "ws";

const listeners = new Set<WebSocket>();

function say(count: number, text: string): number {
	for (let number = 0; number < count; number += 1) {
		const event = Buffer.from(JSON.stringify({ number, text }));
		for (const listener of listeners) listener.send(event, { binary: false });
	}
	return count;
}

const server = new WebSocketServer({ host: "127.0.0.1", port: 0 }, () => {
	process.send!({ ready: `ws://127.0.0.1:${(server.address() as AddressInfo).port}` });
});
server.on("connection", (socket, { url }) => {
	if (url === "/events") listeners.add(socket.on("close", () => listeners.delete(socket)));
	socket.on("message", (data) => {
		const [method, count, text] = JSON.parse(String(data));
		socket.send(JSON.stringify(method === "say" ? say(count, text) : process.memoryUsage.rss()));
	});
});
