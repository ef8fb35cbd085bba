/** Finds a TCP port for a server that cannot choose its own, or whose address must be known before it starts. */
import { randomInt } from "node:crypto";
import { createSocket } from "node:dgram";
import { type EventEmitter, once } from "node:events";
import { createServer } from "node:net";

/** Below the ephemeral ports, any of which the kernel may give to another socket before the server has started. */
const [MIN_PORT, MAX_PORT] = [20_000, 32_767];
const MAX_ATTEMPTS = 100;

/** Until this process ends, no other caller in any process gets the port, even while its server restarts. */
export async function freePort(): Promise<number> {
	for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt += 1) {
		const port = randomInt(MIN_PORT, MAX_PORT + 1);
		if ((await reserve(port)) && (await canListen(port))) return port;
	}
	throw new Error(`found no free port between ${MIN_PORT} and ${MAX_PORT}`);
}

/** The UDP port with the same number is the lock. */
async function reserve(port: number): Promise<boolean> {
	const socket = createSocket("udp4").bind(port, "127.0.0.1").unref();
	if (await isBound(socket)) return true;
	socket.close();
	return false;
}

async function canListen(port: number): Promise<boolean> {
	const server = createServer().listen(port, "127.0.0.1");
	if (!(await isBound(server))) return false;
	await once(server.close(), "close");
	return true;
}

async function isBound(socket: EventEmitter): Promise<boolean> {
	try {
		await once(socket, "listening");
		return true;
	} catch (error) {
		if ((error as NodeJS.ErrnoException).code !== "EADDRINUSE") throw error;
		return false;
	}
}
