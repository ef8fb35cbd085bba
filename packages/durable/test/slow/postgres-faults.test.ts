// The link to PostgreSQL when connections break, servers restart or fail over, and nodes freeze or collide.
import { once } from "node:events";
import type { Socket } from "node:net";
import { type Clock, realClock, realRandom } from "@skein/kernel";
import { RESPONSE_TIMEOUT_MS } from "@skein/kernel/database-client";
import type { PostgresClient } from "@skein/kernel/postgres-pool";
import { createVirtualClock, startPostgres } from "@skein/testkit";
import { afterAll, beforeEach, expect, it, onTestFinished, vi } from "vitest";
import type { NewRun } from "../../src/run-store.js";
import type { ChangeHints } from "../../src/sql/exchange.js";
import { SqlStore } from "../../src/sql/sql-store.js";
import { StoreConnection } from "../../src/store-connection.js";
import { adding, newSchema, openClient, openLink, proxyOf, runOf, waitsForLock } from "./postgres-fixture.js";

const server = await startPostgres();
afterAll(() => server.stop());

/** The whole statement, because `BEGIN … READ COMMITTED` has the word, too. */
const COMMIT = "\0COMMIT\0";
/** The message that ends a response. */
const READY = "Z\0\0\0\x05";
const UNREACHABLE = { code: "SKEIN_TRANSPORT_UNREACHABLE" };
let schema: string;
let address: string;
beforeEach((context) => {
	if (server.missing !== undefined) context.skip(server.missing);
	schema = newSchema();
	address = `${server.uri}?schema=${schema}`;
});

it.for(["has committed", "commits late", "never gets the COMMIT"] as const)(
	"if the connection breaks at COMMIT and the server %s, the exchange is applied once and returns its claim",
	async (fate) => {
		const [proxy, sql] = [await proxyOf(address), await openClient(address)];
		const link = await openLink(proxy.uri);
		const held = proxy.hold(COMMIT);
		const outcome = link.exchange(adding([runOf("a")], 1));
		const { near, far, message } = await held;
		if (fate === "has committed") await once(far.end(message), "close");
		near.destroy();
		if (fate !== "has committed") {
			await expect.poll(() => waitsForLock(sql)).toBe(true);
			far.end(fate === "commits late" ? message : "");
		}
		const { claims } = await outcome;
		expect(claims).toMatchObject([{ id: runOf("a").id, isNew: true }]);
		expect(await sql(`SELECT token::int FROM ${schema}.runs`)).toEqual([{ token: claims[0]!.token }]);
	},
);

it("an exchange that breaks its connection at each COMMIT is an outage, and not in doubt", async () => {
	const [link, sql] = [await openLink(address), await openClient(address)];
	await sql(`ALTER TABLE ${schema}.owners ADD CHECK (pg_terminate_backend(pg_backend_pid()))`);
	const failure = await link.exchange(adding([runOf("a")])).catch((error) => error);
	expect([failure.code, failure.details?.isInDoubt]).toEqual([UNREACHABLE.code, undefined]);
});

it("an exchange whose COMMIT cannot be checked for a minute is reported as in doubt", async () => {
	const [proxy, clock] = [await proxyOf(address), createVirtualClock()];
	const link = await openLink(proxy.uri, 30_000, clock);
	const held = proxy.hold(COMMIT);
	let failure: unknown;
	link.exchange(adding([runOf("a")])).catch((error) => {
		failure = error;
	});
	const { near } = await held;
	await server.kill();
	onTestFinished(() => server.restart());
	near.destroy();
	const start = clock.now();
	await expect
		.poll(() => clock.advance(5_000) ?? failure, { interval: 10 })
		.toMatchObject({ ...UNREACHABLE, details: { isInDoubt: true } });
	expect(clock.now() - start).toBeGreaterThan(60_000);
});

it("a crash of the server is an outage, after which runs and notifications are back", async () => {
	const clock = createVirtualClock();
	const [link, other] = [await openLink(address), await openLink(address, 30_000, clock)];
	const hints: ChangeHints[] = [];
	other.onHints((one) => hints.push(one));
	await link.exchange(adding([runOf("a")]));
	await expect.poll(() => hints).toContainEqual({ hasWork: true, changed: "all" });
	await server.kill();
	const failure = await link.exchange(adding([runOf("b")])).catch((error) => error);
	await server.restart();
	expect(failure).toMatchObject(UNREACHABLE);
	expect(failure.details?.isInDoubt).toBeUndefined();
	expect((await link.exchange(adding([], 5))).claims.map(({ id }) => id)).toEqual([runOf("a").id]);
	hints.length = 0;
	clock.advance(1_000);
	const afterAdding = async (): Promise<ChangeHints[]> => link.exchange(adding([runOf(newSchema())])).then(() => hints);
	await expect.poll(afterAdding).toContainEqual({ hasWork: true, changed: [] });
});

it("a read-only server is an outage, and its connections are closed", async () => {
	const sql = await openClient(address);
	const link = await openLink(address);
	await link.exchange(adding([runOf("a")]));
	const setReadOnly = async (value: string): Promise<void> => {
		await sql(`ALTER SYSTEM SET default_transaction_read_only = ${value}`);
		await sql("SELECT pg_reload_conf()");
		await expect.poll(() => sql("SHOW transaction_read_only")).toEqual([{ transaction_read_only: value }]);
	};
	await setReadOnly("on");
	const read = () => link.read([{ number: 0, operation: "find", values: [runOf("a").id] }]);
	try {
		await expect.poll(() => read().catch(String)).toContain("read-only");
		await expect(link.exchange(adding([runOf("b")]))).rejects.toMatchObject(UNREACHABLE);
		// A connection that was reused would never reach another server under the same name.
		const others = "SELECT FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()";
		await expect.poll(() => sql(others), { timeout: 8_000 }).toEqual([]);
	} finally {
		await setReadOnly("off");
	}
	expect(await read()).toMatchObject([{ value: { status: "waiting" } }]);
});

it("a connection that has gone silent is an outage, and is replaced", async () => {
	const proxy = await proxyOf(address);
	const link = await openLink(proxy.uri);
	const clock = createVirtualClock();
	using _ = vi.spyOn(realClock, "schedule").mockImplementation((delay, callback) => clock.schedule(delay, callback));
	const held = proxy.hold("BEGIN");
	const failure = link.exchange(adding([runOf("a")])).catch((error) => error);
	await held;
	await clock.advance(RESPONSE_TIMEOUT_MS);
	expect(await failure).toMatchObject(UNREACHABLE);
	expect((await link.exchange(adding([runOf("a")], 1))).claims).toHaveLength(1);
});

it.for([
	["is read, however long it takes", RESPONSE_TIMEOUT_MS - 1, { claims: [{ isNew: true }] }],
	["is an outage if it stops halfway", RESPONSE_TIMEOUT_MS, UNREACHABLE],
] as const)("a slow response %s", async ([, silence, expected]) => {
	const proxy = await proxyOf(address);
	const [link, clock] = [await openLink(proxy.uri), createVirtualClock()];
	using _ = vi.spyOn(realClock, "schedule").mockImplementation((delay, callback) => clock.schedule(delay, callback));
	using queries = vi.spyOn((await import("pg" as string)).default.Client.prototype, "query");
	const held = proxy.hold("BEGIN");
	const outcome = link.exchange(adding([runOf("a")], 1)).catch((error) => error);
	const { near, far, message } = await held;
	far.write(message);
	const [response] = await once(far, "data");
	far.pause();
	await clock.advance(RESPONSE_TIMEOUT_MS - 1);
	near.write(response.subarray(0, 1));
	await once((queries.mock.contexts.at(-1) as PostgresClient).connection.stream as Socket, "data");
	await clock.advance(silence);
	near.write(response.subarray(1));
	near.pipe(far).pipe(near);
	expect(await outcome).toMatchObject(expected);
});

it.for(["succeeds", "is a conflict"] as const)(
	"each part of a slow response restarts the server's idle timeout, and the exchange ends if the response %s",
	async (fate) => {
		const [proxy, sql, clock] = [await proxyOf(address), await openClient(address), createVirtualClock()];
		const link = await openLink(proxy.uri, 30_000, clock);
		await sql(`CREATE SEQUENCE ${schema}.tries; CREATE FUNCTION ${schema}.fail() RETURNS trigger LANGUAGE plpgsql
			AS $$ BEGIN IF nextval('${schema}.tries') = 1 THEN RAISE SQLSTATE '40001'; END IF; RETURN NEW; END $$`);
		if (fate === "is a conflict")
			await sql(`CREATE TRIGGER fails BEFORE INSERT ON ${schema}.runs FOR EACH ROW EXECUTE FUNCTION ${schema}.fail()`);
		const held = proxy.hold("RETURNING seq");
		const outcome = link.exchange(adding([runOf("a")], 1));
		const { near, far, message } = await held;
		const received: Buffer[] = [];
		far.on("data", (bytes: Buffer) => received.push(bytes)).write(message);
		const idle = "SELECT state_change::text FROM pg_stat_activity WHERE client_port = $1 AND state LIKE 'idle in%'";
		const idleSince = async () => (await sql(idle, [far.localPort]))[0]?.state_change;
		await expect.poll(() => Buffer.concat(received).includes(READY)).toBe(true);
		const response = Buffer.concat(received.splice(0));
		near.pipe(far);
		for (const at of [0, 1]) {
			await expect.poll(idleSince).toBeDefined();
			const before = await idleSince();
			clock.advance(RESPONSE_TIMEOUT_MS / 4);
			near.write(response.subarray(at, at + 1));
			await expect.poll(idleSince).not.toBe(before);
		}
		near.write(response.subarray(2));
		// A ROLLBACK would now get the responses to the heartbeats.
		if (fate === "is a conflict") await new Promise((go) => near.once("data", go).once("close", go));
		near.write(Buffer.concat(received));
		far.pipe(near);
		expect((await outcome).claims).toMatchObject([{ id: runOf("a").id }]);
	},
);

it("the server does not limit the time to send the journal of a run, but that of a scan", async () => {
	const proxy = await proxyOf(address);
	const link = await openLink(proxy.uri);
	for (const [operation, timeout] of [
		["history", 0],
		["count", RESPONSE_TIMEOUT_MS],
	] as const) {
		const held = proxy.hold("statement_timeout");
		const read = link.read([{ number: 0, operation, values: [runOf("a").id] }]).catch(() => undefined);
		const { near, message } = await held;
		near.destroy();
		await read;
		expect(String(message)).toContain(`'statement_timeout', '${timeout}'`);
	}
});

it("the server limits an exchange's wait for a lock, and not the time to send it a large value", async () => {
	const [link, sql] = [await openLink(address), await openClient(address)];
	await sql(`ALTER TABLE ${schema}.owners ADD limits text
		DEFAULT current_setting('lock_timeout') || ' ' || current_setting('statement_timeout')`);
	await link.exchange(adding([runOf("a")]));
	expect(await sql(`SELECT limits FROM ${schema}.owners`)).toEqual([{ limits: "20s 0" }]);
});

it.for(["before its COMMIT", "in the middle of a large value"] as const)(
	"a node that freezes %s loses its locks within its lease",
	async (moment) => {
		const proxy = await proxyOf(address);
		const [frozen, other] = [await openLink(proxy.uri, 1_000), await openLink(address)];
		await other.exchange(adding([runOf("a")]));
		const args = Buffer.concat([Buffer.alloc(300_000), Buffer.from("middle".repeat(10)), Buffer.alloc(300_000)]);
		const held = proxy.hold(moment === "before its COMMIT" ? COMMIT : "middle");
		const outcome = frozen.exchange(adding([runOf("a"), runOf("b", { args })])).catch(() => undefined);
		const { near } = await held;
		expect((await other.exchange(adding([runOf("a")], 5))).claims.map(({ id }) => id)).toEqual([runOf("a").id]);
		near.destroy();
		await outcome;
	},
);

it("two nodes that store the same new run at once get one run", async () => {
	const [proxy, sql] = [await proxyOf(address), await openClient(address)];
	const [first, second] = [await openLink(proxy.uri), await openLink(address)];
	const held = proxy.hold(COMMIT);
	const earlier = first.exchange(adding([runOf("a")]));
	const { near, far, message } = await held;
	const later = second.exchange(adding([runOf("a", { args: Buffer.from("later") }), runOf("b")], 5));
	await expect.poll(() => waitsForLock(sql)).toBe(true);
	far.pipe(near);
	far.write(message);
	await earlier;
	expect((await later).claims.map(({ args }) => String(args)).sort()).toEqual(["a", "b"]);
});

it("an exchange that loses a deadlock is run again", async () => {
	const [sql, rival] = [await openClient(address), await openClient(address)];
	const link = await openLink(address);
	const runs = [runOf("a"), runOf("b")].sort((one, other) => (one.id < other.id ? -1 : 1));
	await link.exchange(adding(runs));
	const lock = (at: number) => rival(`SELECT FROM ${schema}.runs WHERE id = $1 FOR UPDATE`, [runs[at]!.id]);
	await rival("BEGIN; SET LOCAL deadlock_timeout = '1min'");
	await lock(1);
	const outcome = link.exchange(adding(runs, 5));
	await expect.poll(() => waitsForLock(sql), { interval: 5 }).toBe(true);
	await lock(0);
	await rival("COMMIT");
	expect((await outcome).claims).toHaveLength(2);
});

it.for([
	["53100", "SKEIN_DURABLE_FULL"],
	["54000", "SKEIN_DURABLE_TOO_LARGE"],
	["53300", "SKEIN_TRANSPORT_UNREACHABLE"],
])("the server's error %s is %s, and nothing is stored", async ([state, code]) => {
	const [link, sql] = [await openLink(address), await openClient(address)];
	await sql(`CREATE FUNCTION ${schema}.fail() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE SQLSTATE '${state}'; END $$;
		CREATE TRIGGER fails BEFORE INSERT ON ${schema}.owners EXECUTE FUNCTION ${schema}.fail()`);
	await expect(link.exchange(adding([runOf("a")]))).rejects.toMatchObject({ code });
	expect(await sql(`SELECT FROM ${schema}.runs`)).toEqual([]);
});

it("the inbox is stored in smaller batches if large ones break the connection", async () => {
	const [link, sql] = [await openLink(address), await openClient(address)];
	const runs = Array.from({ length: 100 }, (_, at) => runOf(`${at}`));
	for (const { text, values } of runs.map(link.addStatement!)) await sql(text, values);
	await sql(`CREATE FUNCTION ${schema}.cut() RETURNS trigger LANGUAGE plpgsql
		AS 'BEGIN PERFORM pg_terminate_backend(pg_backend_pid()) FROM added HAVING count(*) > 40; RETURN NULL; END';
		CREATE TRIGGER cut AFTER INSERT ON ${schema}.runs REFERENCING NEW TABLE AS added EXECUTE FUNCTION ${schema}.cut()`);
	await expect(link.exchange(adding([], 100))).rejects.toMatchObject(UNREACHABLE);
	const { claims } = await link.exchange(adding([], 100));
	expect(claims.map(({ id }) => id)).toEqual(runs.map(({ id }) => id));
});

it.for([
	["the read of a batch", "WITH oldest", 125],
	["the write of a few rows", "DELETE FROM", 500],
] as const)("after %s has failed at %s, the next batch of the inbox has up to %i rows", async ([, cutAt, limit]) => {
	const [proxy, sql] = [await proxyOf(address), await openClient(address)];
	const link = await openLink(proxy.uri);
	const { text, values } = link.addStatement!(runOf("a"));
	await sql(text, values);
	async function cutExchange(at: string): Promise<string> {
		const held = proxy.hold(at);
		const failed = expect(link.exchange(adding([], 1))).rejects.toMatchObject(UNREACHABLE);
		const { near, far, message } = await held;
		for (const socket of [near, far]) socket.destroy();
		await failed;
		return String(message);
	}
	await cutExchange(cutAt);
	expect(await cutExchange("WITH oldest")).toContain(`LIMIT ${limit} FOR UPDATE`);
});

const LEASE = 20_000;
const LARGE = runOf("b", { args: Buffer.concat([Buffer.alloc(300_000), Buffer.from("middle".repeat(10))]) });

/** Returns a function that stores a run as a program does, and resolves with its id or the error. */
async function openAdder(uri: string, clock: Clock): Promise<(run: NewRun) => Promise<unknown>> {
	const store = new SqlStore({ link: await openLink(uri, LEASE, clock), clock: realClock, lease: LEASE, keep: LEASE });
	const connection = new StoreConnection({ clock: realClock, random: realRandom, connect: async () => store });
	onTestFinished(() => connection.close());
	return (run) => connection.use((one) => one.add(run)).catch((error: unknown) => error);
}

it.for([
	["the link is too slow for it", "advance", { code: "SKEIN_DURABLE_TOO_LARGE" }],
	["the thread is blocked", "stall", LARGE.id],
	["the connection breaks", undefined, LARGE.id],
] as const)("a value that is cut off three times fails only if it is slow: %s", async ([, time, expected]) => {
	const [proxy, clock] = [await proxyOf(address), createVirtualClock()];
	const add = await openAdder(proxy.uri, clock);
	const runs = [runOf("a"), LARGE, runOf("c")];
	const ids = Promise.all(runs.map(add));
	for (let tries = 0; tries < 3; tries += 1) {
		const { near, far } = await proxy.hold("middle");
		if (time !== undefined) clock[time](LEASE / 2);
		for (const socket of [near, far]) socket.destroy();
	}
	expect(await ids).toMatchObject([runs[0]!.id, expected, runs[2]!.id]);
});

it("a value that has arrived does not fail, however often the server is too slow to store it", async () => {
	const [sql, clock] = [await openClient(address), createVirtualClock()];
	const add = await openAdder(address, clock);
	await sql(`CREATE FUNCTION ${schema}.hang() RETURNS trigger LANGUAGE plpgsql
		AS 'BEGIN PERFORM pg_advisory_xact_lock(1); RETURN NEW; END';
		CREATE TRIGGER hang BEFORE INSERT ON ${schema}.runs FOR EACH ROW EXECUTE FUNCTION ${schema}.hang();
		SELECT pg_advisory_lock(1)`);
	const id = add(LARGE);
	const ended: unknown[] = [];
	const waiting = async (): Promise<unknown> =>
		(await sql("SELECT pid FROM pg_locks WHERE NOT granted AND objid = 1 AND pid <> ALL($1)", [ended]))[0]?.pid;
	while (ended.length < 3) {
		ended.push(await vi.waitUntil(waiting, { timeout: 20_000 }));
		// By the end of this round trip, the link has read all that the server has sent it.
		await sql("SELECT");
		clock.advance(LEASE / 2);
		await sql("SELECT pg_terminate_backend($1)", ended.slice(-1));
	}
	await sql("SELECT pg_advisory_unlock(1)");
	expect(await id).toBe(LARGE.id);
});
