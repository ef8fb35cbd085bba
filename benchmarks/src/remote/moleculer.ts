/**
 * Measures `broker.call` of Moleculer with its TCP transporter and JSON. The action runs on the main thread of the
 * other node.
 */

import { freePort } from "@skein/testkit";
import type { Caller } from "../harness/contestant.js";
import { createBroker } from "./moleculer-broker.js";
import { startServer } from "./server-process.js";

const params = { a: 1, b: 2 };

export async function open(): Promise<Caller> {
	const ports = [await freePort(), await freePort()];
	const server = await startServer(new URL("./moleculer-server.js", import.meta.url), ports.map(String));
	const broker = createBroker("client", ports);
	await broker.start();
	await broker.waitForServices("adder");
	return {
		kind: "calls",
		call: () => broker.call("adder.add", params),
		accepts: (response) => response === 3,
		close: async () => {
			await broker.stop();
			await server.close();
		},
	};
}
