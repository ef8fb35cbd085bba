/** The stores of durable runs, for tests that hold for each of them. */
import { randomUUID } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type DatabaseServer, startNatsServer, startPostgres } from "@skein/testkit";

export const STORES = ["an SQLite file", "a JetStream server", "PostgreSQL", "memory"] as const;

export interface TestStore extends AsyncDisposable {
	readonly config: { readonly store?: string; readonly server?: string };
	/** The same for other processes. */
	readonly env: Readonly<Record<string, string>>;
	/** The same for `skein durable`. */
	readonly flags: readonly string[];
	/** Why there is no such store, as the reason for skipping a test. */
	readonly missing: string | undefined;
	/** Why other processes cannot use it. */
	readonly isPrivate: string | undefined;
}

/** The stores that are open at the same time share a server, and each has its own schema. */
let postgres: { readonly server: Promise<DatabaseServer>; stores: number } | undefined;

export async function openStore(kind: (typeof STORES)[number]): Promise<TestStore> {
	const nothing = { missing: undefined, isPrivate: undefined };
	if (kind === "a JetStream server") {
		const nats = await startNatsServer();
		return {
			...nothing,
			config: { server: nats.uri },
			env: { SKEIN_DURABLE_SERVER: nats.uri },
			flags: ["--server", nats.uri],
			missing: nats.missing,
			[Symbol.asyncDispose]: () => nats.stop(),
		};
	}
	if (kind === "PostgreSQL") {
		postgres ??= { server: startPostgres(), stores: 0 };
		const shared = postgres;
		shared.stores += 1;
		const { uri, missing, stop } = await shared.server;
		const store = missing === undefined ? `${uri}?schema=runs_${randomUUID().slice(0, 8)}` : "memory:";
		return {
			...nothing,
			config: { store },
			env: { SKEIN_DURABLE_STORE: store },
			flags: ["--store", store],
			missing,
			async [Symbol.asyncDispose]() {
				shared.stores -= 1;
				if (shared.stores > 0) return;
				postgres = undefined;
				await stop();
			},
		};
	}
	const folder = mkdtempSync(join(tmpdir(), "skein-runs-"));
	const store = kind === "memory" ? `memory:${randomUUID()}` : `file:${folder}`;
	return {
		...nothing,
		...(kind === "memory" ? { isPrivate: "the memory belongs to this process" } : {}),
		config: { store },
		env: { SKEIN_DURABLE_STORE: store },
		flags: ["--store", store],
		async [Symbol.asyncDispose]() {
			rmSync(folder, { recursive: true, force: true });
		},
	};
}
