/** Measures `update` of keyed actors that save in a PostgreSQL server of this machine. Each call in flight has its own actor. */
import { startPostgres } from "@skein/testkit";
import { actorOf, createRuntime } from "skein";
import type { Caller } from "../harness/contestant.js";
import { SavedCounter } from "./saved-counter.js";

const ACTORS = 200;

export async function open(): Promise<Caller> {
	const server = await startPostgres();
	if (server.missing !== undefined) throw new Error(server.missing);
	const runtime = await createRuntime({ pool: { threads: 1 }, actors: { store: server.uri } });
	const counters = runtime.run(() => Array.from({ length: ACTORS }, (_, key) => actorOf(SavedCounter, String(key))));
	let next = 0;
	return {
		kind: "calls",
		call: () => counters[next++ % ACTORS]!.increment(),
		accepts: (answer) => (answer as number) > 0,
		async close() {
			await runtime.shutdown();
			await server.stop();
		},
	};
}
