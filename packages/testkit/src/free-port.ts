/** Finds a port for a server that cannot choose its own, or whose address must be known before it starts. */
import { randomInt } from "node:crypto";
import { createServer } from "node:net";

/** Below the ephemeral ports, any of which the kernel may give to another socket before the server has started. */
const [MIN_PORT, MAX_PORT] = [20_000, 32_767];
const MAX_ATTEMPTS = 100;

export async function freePort(): Promise<number> {
	for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt += 1) {
		const port = randomInt(MIN_PORT, MAX_PORT + 1);
		if (await canListen(port)) return port;
	}
	throw new Error(`found no free port between ${MIN_PORT} and ${MAX_PORT}`);
}

const canListen = (port: number): Promise<boolean> =>
	new Promise((resolve, reject) => {
		const server = createServer();
		server.once("error", (error: NodeJS.ErrnoException) =>
			error.code === "EADDRINUSE" ? resolve(false) : reject(error),
		);
		server.listen(port, "127.0.0.1", () => server.close(() => resolve(true)));
	});
