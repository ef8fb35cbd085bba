// What the link to PostgreSQL sends: how many round trips it needs, and which statements and plans it reuses.
import { createVirtualClock, startPostgres } from "@skein/testkit";
import { afterAll, beforeEach, expect, it } from "vitest";
import type { SqlLink } from "../../src/sql/exchange.js";
import { adding, newSchema, openClient, openLink, proxyOf, runOf, type Sql, waitsForLock } from "./postgres-fixture.js";

const server = await startPostgres();
afterAll(() => server.stop());

/** The server reuses a plan only after five executions. */
const WARM_UP_EXCHANGES = 8;
let schema: string;
let address: string;
let sql: Sql;
beforeEach(async (context) => {
	if (server.missing !== undefined) context.skip(server.missing);
	schema = newSchema();
	address = `${server.uri}?schema=${schema}`;
	sql = await openClient(server.uri);
});

/** Stores, claims and looks up `count` runs. */
async function work(link: SqlLink, name: string, count: number): Promise<void> {
	const runs = Array.from({ length: count }, (_, at) => runOf(`${name} ${at}`));
	expect((await link.exchange({ ...adding(runs, count), prunes: true })).claims).toHaveLength(count);
	await link.read([{ number: 0, operation: "states", values: [runs.map(({ id }) => id), true] }]);
	await link.read([{ number: 0, operation: "findByKey", values: [`${name} 0`, undefined] }]);
}

/** Calls `use` until the server has plans for a table that was analysed when it was nearly empty, and then fills that table. */
async function outgrowStatistics(use: (name: string) => Promise<unknown>): Promise<void> {
	await use("first");
	await sql(`ALTER TABLE ${schema}.runs SET (autovacuum_enabled = off)`);
	await sql(`VACUUM ANALYZE ${schema}.runs`);
	for (let round = 0; round < WARM_UP_EXCHANGES; round += 1) await use(`early ${round}`);
	await sql(`INSERT INTO ${schema}.runs (id, state, due, since, queue, priority, owner, token, signals, waiters, head)
		SELECT n, (ARRAY[0, 3, 4])[n % 3 + 1], 9e15, 0, '', 0, '', 0, 0, '', '{}' FROM generate_series(1, 30000) AS n`);
}

it("an exchange needs as few round trips for 100 runs as for one", async () => {
	const proxy = await proxyOf(address);
	const link = await openLink(proxy.uri);
	const before = proxy.writes;
	const runs = Array.from({ length: 100 }, (_, at) => runOf(`${at}`));
	const { claims } = await link.exchange(adding(runs, 100));
	expect(new Set(claims.map(({ token }) => token)).size).toBe(100);
	// One more if the proxy reads a long write in two parts.
	expect(proxy.writes - before).toBeLessThanOrEqual(7);
});

it("a step is stored in three round trips", async () => {
	const proxy = await proxyOf(address);
	const link = await openLink(proxy.uri);
	const first = adding([runOf("a")], 1);
	const { id, token } = (await link.exchange(first)).claims[0]!;
	const values = [{ id, token }, [{ group: "step", name: "charge", bytes: Buffer.alloc(1) }], 0];
	const before = proxy.writes;
	const { replies } = await link.exchange({
		...first,
		number: 2,
		requests: [{ number: 0, operation: "addEntries", values }],
	});
	expect([replies, proxy.writes - before]).toEqual([[{ number: 0, value: true }], 3]);
});

it("an exchange that waits for the inbox has not locked a run, and then finds it", async () => {
	const [link, rival] = [await openLink(address), await openClient(address)];
	await link.exchange(adding([runOf("a")]));
	const { text, values } = link.addStatement!(runOf("b"));
	await sql(text, values);
	await rival(`BEGIN; SELECT FROM ${schema}.inbox FOR UPDATE`);
	const requests = [{ number: 0, operation: "cancel", values: [{ id: runOf("a").id }] }];
	const outcome = link.exchange({ ...adding([]), requests });
	await expect.poll(() => waitsForLock(sql)).toBe(true);
	expect(await rival(`SELECT FROM ${schema}.runs FOR UPDATE SKIP LOCKED`)).toHaveLength(1);
	await rival("COMMIT");
	expect((await outcome).replies).toEqual([{ number: 0, value: true }]);
});

it("a batch of lookups needs one round trip, and one for its commit", async () => {
	const proxy = await proxyOf(address);
	const link = await openLink(proxy.uri);
	const runs = Array.from({ length: 20 }, (_, at) => runOf(`${at}`));
	await link.exchange(adding(runs));
	const before = proxy.writes;
	const replies = await link.read(runs.map(({ id }, number) => ({ number, operation: "find", values: [id] })));
	expect(replies).toMatchObject(runs.map(({ id }, number) => ({ number, value: { id, status: "waiting" } })));
	expect(proxy.writes - before).toBe(2);
});

it("a direct connection sends the text of a statement only until the server has prepared it", async () => {
	const proxy = await proxyOf(address);
	const link = await openLink(proxy.uri);
	for (const name of ["a", "b"]) await work(link, name, 1);
	const text = proxy.hold(schema).then(({ near, message }) => {
		near.destroy();
		return String(message);
	});
	expect(await Promise.race([text, work(link, "c", 1)])).toBeUndefined();
});

it("statements that the server has skipped after a conflict are prepared again", async () => {
	const link = await openLink(address);
	await sql(`CREATE SEQUENCE ${schema}.tries; CREATE FUNCTION ${schema}.fail() RETURNS trigger LANGUAGE plpgsql
		AS $$ BEGIN IF nextval('${schema}.tries') = 1 THEN RAISE SQLSTATE '40001'; END IF; RETURN NEW; END $$;
		CREATE TRIGGER fails BEFORE INSERT ON ${schema}.functions FOR EACH ROW EXECUTE FUNCTION ${schema}.fail()`);
	expect((await link.exchange(adding([runOf("a")], 1))).claims).toHaveLength(1);
	expect(await sql(`SELECT last_value::int FROM ${schema}.tries`)).toEqual([{ last_value: 2 }]);
});

it("exchanges and lookups by key read no more rows than they need, whatever the statistics and costs say", async () => {
	const link = await openLink(`${address}&options=-crandom_page_cost%3D10000`);
	await outgrowStatistics((name) => work(link, name, 1));
	for (const count of [1, 50]) await work(link, `late ${count}`, count);
	// A server's process reports its counts when it ends.
	await link.close();
	const counts = `SELECT n_tup_upd::int AS updated, (seq_tup_read + (SELECT sum(idx_tup_read) FROM pg_stat_user_indexes AS i
		WHERE i.relid = t.relid))::int AS read FROM pg_stat_user_tables AS t WHERE relid = '${schema}.runs'::regclass`;
	await expect.poll(() => sql(counts)).toMatchObject([{ updated: 52 + WARM_UP_EXCHANGES }]);
	expect((await sql(counts))[0]!.read).toBeLessThan(1_000);
});

it("a large update is planned without nested loops, and so does not share the statement of a small one", async () => {
	const link = await openLink(address);
	await sql(`CREATE TABLE ${schema}.updates (text text, loops text);
		CREATE FUNCTION ${schema}.record() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
			INSERT INTO ${schema}.updates VALUES (current_query(), current_setting('enable_nestloop')); RETURN NULL; END $$;
		CREATE TRIGGER records AFTER UPDATE ON ${schema}.runs EXECUTE FUNCTION ${schema}.record()`);
	for (const count of [1, 50]) await work(link, `${count}`, count);
	const settings = `SELECT array_agg(DISTINCT loops) AS loops FROM ${schema}.updates WHERE text LIKE '%unnest%' GROUP BY text`;
	expect(await sql(`${settings} ORDER BY 1`)).toEqual([{ loops: ["off"] }, { loops: ["on"] }]);
});

it("a plan for an empty table, which scans a whole index, is not used after a second", async () => {
	const clock = createVirtualClock();
	const link = await openLink(address, 30_000, clock);
	await sql(`ALTER TABLE ${schema}.owners ADD blocks int
		DEFAULT pg_stat_get_xact_blocks_fetched('${schema}.runs_by_state'::regclass)`);
	// The server copies large arguments from the inbox, and finds each run by its number.
	async function storeLarge(...keys: string[]): Promise<unknown> {
		for (const key of keys) {
			const { text, values } = link.addStatement!(runOf(key, { args: Buffer.alloc(3_000) }));
			await sql(text, values);
		}
		const exchange = adding([]);
		await link.exchange(exchange);
		return (await sql(`SELECT blocks FROM ${schema}.owners WHERE id = $1`, [exchange.owner]))[0]!.blocks;
	}
	await outgrowStatistics(storeLarge);
	clock.advance(1_000);
	expect(await storeLarge(..."abcdefghij")).toBeLessThan(300);
});
