/**
 * What a program would use without Skein: `request` of the NATS client. Another process responds with the same bytes.
 */
import { fork } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { connect } from "@nats-io/transport-node";
import { startNatsServer } from "@skein/testkit";
import type { Caller, ContestantOptions } from "../harness/contestant.js";

const responder = fileURLToPath(new URL("./nats-responder.js", import.meta.url));
/** In milliseconds. No request takes so long. */
const TIMEOUT = 30_000;

export async function open({ bytes }: ContestantOptions): Promise<Caller> {
	const server = await startNatsServer();
	if (server.missing !== undefined) throw new Error(server.missing);
	const child = fork(responder, [server.uri]);
	await once(child, "message");
	const connection = await connect({ servers: server.uri });
	const payload = new Uint8Array(Number(bytes)).fill(7);
	return {
		kind: "calls",
		call: () => connection.request("echo", payload, { timeout: TIMEOUT }),
		accepts: (response) => (response as { data: Uint8Array }).data.length === payload.length,
		close: async () => {
			await connection.close();
			const ended = once(child, "exit");
			child.disconnect();
			await ended;
			await server.stop();
		},
	};
}
