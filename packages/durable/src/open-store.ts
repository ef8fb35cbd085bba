/** Opens the store that a configuration names: on a server, in a directory, or in memory. */
import { existsSync } from "node:fs";
import { realClock, realDate, realRandom, storePath } from "@skein/kernel";
import { connectNats, type ServiceSettings, warnOfStoreInTest } from "@skein/runtime/seam";
import type { RunStore } from "./run-store.js";
import { SqlStore } from "./sql/sql-store.js";
import { RunMemory } from "./sqlite/run-memory.js";
import { StoreConnection } from "./store-connection.js";

const CONNECT_TIMEOUT_MS = 5_000;

type Settings = NonNullable<ServiceSettings["durable"]>;

/** By their addresses. They end with the process. */
const memories = new Map<string, RunMemory>();

/**
 * @param memory is used instead of what the settings name
 * @param clock for the store's timers, such as those that renew leases
 */
export function openStore(settings: Settings, memory?: () => Promise<RunStore>, clock = realClock): StoreConnection {
	/** The other servers of the cluster, in case the one that was named is gone. */
	let cluster: readonly string[] = [];
	// Each kind of store loads only what it needs.
	const connect = async (): Promise<RunStore> => {
		const { server, login, store, lease, keep, sync } = settings;
		warnOfStoreInTest("workflow", server ?? store);
		if (server !== undefined) {
			const connection = await connectNats({ address: server, login, also: cluster, timeout: CONNECT_TIMEOUT_MS });
			cluster = connection.info?.connect_urls ?? [];
			const { openJetStream } = await import("./jetstream/open-jetstream.js");
			return openJetStream(connection, { lease, keep, clock });
		}
		if (store.startsWith("memory:")) return memoryOf(settings).open(clock);
		const link = store.startsWith("file:")
			? await (await import("./sqlite/directory-link.js")).openDirectoryLink({
					directory: storePath(store),
					lease,
					keep,
					sync,
				})
			: await (await import("./postgres/postgres-link.js")).openPostgresLink(store, { lease, keep });
		return new SqlStore({ link, clock, lease, keep });
	};
	return new StoreConnection({ clock: realClock, random: realRandom, connect: memory ?? connect });
}

function memoryOf({ store, lease, keep }: Settings): RunMemory {
	const memory = memories.get(store) ?? new RunMemory({ now: realDate, lease, keep });
	memories.set(store, memory);
	return memory;
}

/** False for a directory that does not exist, so that inspecting the runs does not create it. */
export const hasRuns = ({ server, store }: Settings): boolean =>
	server !== undefined || !store.startsWith("file:") || existsSync(storePath(store));
