/** Opens the store that a configuration names: one of those here, or one that `defineStateStore` has added. */
import type { StateStore, StateStoreKind, StoredState } from "@skein/kernel";
import { type ServiceSettings, stateStores, warnOfStoreInTest } from "@skein/runtime/seam";
import { batchSaves } from "./batch-saves.js";
import { openFileStore } from "./file-store.js";
import { inNamespace } from "./namespace.js";
import { directoryOf } from "./store-directory.js";

type ActorSettings = NonNullable<ServiceSettings["actors"]>;

export const openStore = async (settings: ActorSettings): Promise<StateStore> =>
	inNamespace(batchSaves(await openBackend(settings)), settings.namespace);

async function openBackend({ store, login }: ActorSettings): Promise<StateStore> {
	if (typeof store !== "string") return store;
	warnOfStoreInTest("actor", store);
	const kind = stateStores.find(store) ?? builtInKinds(login).find(({ scheme }) => store.startsWith(`${scheme}:`));
	return kind!.open(store);
}

/** Opens a store in a database. Its client is imported only here, because people install it only if they need it. */
export async function openDatabaseStore(address: string): Promise<StateStore> {
	if (address.startsWith("sqlite:")) return (await import("./sqlite-store.js")).openSqliteStore(address);
	if (address.startsWith("redis")) return (await import("./redis-store.js")).openRedisStore(address);
	return (await import("./postgres-store.js")).openPostgresStore(address);
}

const builtInKinds = (login: ActorSettings["login"]): readonly StateStoreKind[] => [
	{ scheme: "memory", open: openMemoryStore },
	{
		scheme: "file",
		open: (address) => openFileStore(directoryOf(address)),
	},
	{
		scheme: "nats",
		async open(address) {
			// This is imported only here, because threads and most nodes need no client for NATS.
			const { openNatsStore } = await import("./nats-store.js");
			return openNatsStore({ address, login });
		},
	},
];

const stores = new Map<string, Map<string, StoredState>>();
let revisions = 0;

/** Frees the states of a memory store that is no longer used. Such a store is shared by all nodes of this process, and ends with it. */
export const forgetMemoryStore = (address: string): void => void stores.delete(address);

/** @param address `memory:`, or `memory:` and a name for a store of its own */
export function openMemoryStore(address: string): StateStore {
	const states = stores.get(address) ?? new Map<string, StoredState>();
	stores.set(address, states);
	const hasRevision = (name: string, revision: number): boolean => (states.get(name)?.revision ?? 0) === revision;
	return {
		load: async (name) => states.get(name),
		async save(name, bytes, revision) {
			if (!hasRevision(name, revision)) return undefined;
			revisions += 1;
			states.set(name, { bytes, revision: revisions });
			return revisions;
		},
		async delete(name, revision) {
			if (!hasRevision(name, revision)) return false;
			states.delete(name);
			return true;
		},
		async *names() {
			yield* [...states.keys()];
		},
		close: async () => undefined,
	};
}
