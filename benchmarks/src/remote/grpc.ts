/**
 * Measures unary calls with grpc-js, over one channel on a Unix socket. The function runs on the main thread of the
 * server.
 */
import { credentials } from "@grpc/grpc-js";
import type { Caller } from "../harness/contestant.js";
import { loadAdder } from "./grpc-adder.js";
import { startServer } from "./server-process.js";
import { createSocketDirectory } from "./socket-directory.js";

const pair = { a: 1, b: 2 };

export async function open(): Promise<Caller> {
	const directory = createSocketDirectory();
	const server = await startServer(new URL("./grpc-server.js", import.meta.url), [directory.path("grpc")]);
	const { Client } = loadAdder();
	const client = new Client(`unix://${server.address}`, credentials.createInsecure());
	const call = (): Promise<number> =>
		new Promise((resolve, reject) => {
			client.add(pair, (error, sum) => (error === null ? resolve(sum.value) : reject(error)));
		});
	return {
		kind: "calls",
		call,
		accepts: (response) => response === 3,
		close: async () => {
			client.close();
			await server.close();
			directory.close();
		},
	};
}
