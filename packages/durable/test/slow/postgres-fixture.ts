/** What the tests of the PostgreSQL store share: links, a client for looking at the database, and a proxy that breaks connections. */
import { randomUUID } from "node:crypto";
import type { Clock } from "@skein/kernel";
import { type ServerProxy, startProxy } from "@skein/testkit";
import { onTestFinished } from "vitest";
import { openPostgresLink } from "../../src/postgres/postgres-link.js";
import { runId } from "../../src/run-records.js";
import type { NewRun } from "../../src/run-store.js";
import type { Demand, Exchange, SqlLink } from "../../src/sql/exchange.js";

export const newSchema = (): string => `runs_${randomUUID().slice(0, 8)}`;

export async function openLink(address: string, lease = 30_000, clock?: Clock): Promise<SqlLink> {
	const link = await openPostgresLink(address, { lease, keep: 3_600_000 }, clock);
	onTestFinished(() => link.close());
	return link;
}

export const runOf = (key: string, more: Partial<NewRun> = {}): NewRun => ({
	id: runId(key, "shop/sell"),
	head: { function: "shop/sell", key, retries: 0 },
	args: Buffer.from(key),
	delay: 0,
	aliases: [],
	...more,
});

export const demandOf = (count: number): Demand => ({
	...{ plain: count, ranked: count, total: count },
	...{ functions: [], hasRuns: false, recovers: true },
});

/** An exchange of a new owner, which stores these runs and claims up to `claims`. */
export const adding = (runs: readonly NewRun[], claims?: number): Exchange => ({
	owner: randomUUID(),
	number: 1,
	requests: runs.map((run, number) => ({ number, operation: "add", values: [run] })),
	demand: claims === undefined ? undefined : demandOf(claims),
});

export type Sql = (text: string, values?: readonly unknown[]) => Promise<Record<string, unknown>[]>;

export async function openClient(address: string): Promise<Sql> {
	const { default: pg } = await import("pg" as string);
	const client = new pg.Client(address).on("error", () => undefined);
	await client.connect();
	onTestFinished(() => client.end());
	return async (text, values) => (await client.query(text, values)).rows;
}

export const waitsForLock = async (sql: Sql): Promise<boolean> =>
	(await sql("SELECT FROM pg_locks WHERE NOT granted")).length > 0;

export const proxyOf = (uri: string): Promise<ServerProxy> => startProxy(uri, onTestFinished);
