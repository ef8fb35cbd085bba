// Tests what docs/POSTGRES.md promises: a run is stored if and only if the application's transaction commits.
import { readFileSync } from "node:fs";
import { startPostgres } from "@skein/testkit";
import { sql } from "drizzle-orm";
import { drizzle } from "drizzle-orm/node-postgres";
import { Kysely, PostgresDialect } from "kysely";
import pg from "pg";
import { createRuntime } from "skein";
import { type DurableOptions, type DurableTransaction, durable, durableRun } from "skein/durable";
import { afterAll, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { CLI, fixture, REGISTER } from "../../support/start-node.js";
import { doubleText } from "../fixtures/invoices.js";

const server = await startPostgres();
const pool = new pg.Pool({ connectionString: server.uri });
const kysely = new Kysely<{ orders: { id: string } }>({ dialect: new PostgresDialect({ pool }) });
const runtime = await createRuntime({ pool: { threads: 1 }, durable: { store: server.uri || "memory:" } });
if (server.missing === undefined) await pool.query("CREATE TABLE orders (id text)");
beforeEach((context) => {
	if (server.missing !== undefined) context.skip(server.missing);
});
afterAll(async () => {
	await runtime.shutdown();
	await pool.end();
	await server.stop();
});

const store = (transaction: DurableTransaction, key: string) =>
	runtime.run(() => durable({ key, transaction }).spawnFn(doubleText, key));
/** The result of the run with this key, or the code of its error. */
const resultOf = (key: string): Promise<unknown> =>
	runtime.run(() => durableRun(doubleText, key).result()).catch((error) => error.code);
const UNKNOWN = "SKEIN_DURABLE_UNKNOWN";

async function begin(address = server.uri, isolation = "READ COMMITTED"): Promise<pg.Client> {
	const client = new pg.Client(address);
	await client.connect();
	onTestFinished(() => client.end());
	await client.query(`BEGIN ISOLATION LEVEL ${isolation}; SELECT 1`);
	return client;
}

it("a snapshot that is older than the store's tables can store a run", async () => {
	const transaction = await begin(server.uri, "SERIALIZABLE");
	const own = await createRuntime({ pool: { threads: 0 }, durable: { store: `${server.uri}?schema=late` } });
	onTestFinished(() => own.shutdown());
	const run = await own.run(() => durable({ transaction }).spawnFn(doubleText, "early"));
	await transaction.query("COMMIT");
	expect(await own.run(() => run.status())).toBe("waiting");
});

it("the example of the guide rolls back and releases its connection after an error", async () => {
	const guide = readFileSync(new URL("../../../docs/POSTGRES.md", import.meta.url), "utf8");
	const [, code] = /```ts\n(.*?)```/s.exec(guide)!;
	const example = new Function("pool", "durable", "sell", "order", `return (async () => { ${code} })()`);
	const single = new pg.Pool({ connectionString: server.uri, max: 1 });
	onTestFinished(() => single.end());
	const placeOrder = (order: object) => runtime.run(() => example(single, durable, doubleText, order));
	await expect(placeOrder({ id: "guide", unsendable: new WeakMap() })).rejects.toMatchObject({
		code: "SKEIN_CODEC_UNSENDABLE",
	});
	expect(single.idleCount).toBe(1);
	await placeOrder({ id: "guide" });
	expect((await pool.query("SELECT FROM orders WHERE id = 'guide'")).rowCount).toBe(1);
});

type Transact = (order: string, work: (transaction: DurableTransaction) => Promise<unknown>) => Promise<unknown>;

/** Each inserts an order, and rolls back if `work` throws. */
const LIBRARIES: Readonly<Record<string, Transact>> = {
	async pg(order, work) {
		const client = await pool.connect();
		try {
			await client.query("BEGIN");
			await client.query("INSERT INTO orders VALUES ($1)", [order]);
			await work(client);
			await client.query("COMMIT");
		} catch (error) {
			await client.query("ROLLBACK");
			throw error;
		} finally {
			client.release();
		}
	},
	Kysely: (order, work) =>
		kysely.transaction().execute(async (trx) => {
			await trx.insertInto("orders").values({ id: order }).execute();
			await work(trx);
		}),
	Drizzle: (order, work) =>
		drizzle(pool).transaction(async (tx) => {
			await tx.execute(sql`INSERT INTO orders VALUES (${order})`);
			await work(tx);
		}),
};

describe.for(Object.entries(LIBRARIES))("with %s", ([name, transact]) => {
	const orders = async (id: string) => (await pool.query("SELECT FROM orders WHERE id = $1", [id])).rowCount;

	it("a run starts when its transaction commits, and not before", async () => {
		await transact(name, async (transaction) => {
			await store(transaction, name);
			expect(await resultOf(name)).toBe(UNKNOWN);
		});
		expect([await resultOf(name), await orders(name)]).toEqual([name + name, 1]);
	});

	it("a rollback stores neither the order nor the run", async () => {
		const key = `${name} fails`;
		const failing = transact(key, (transaction) => store(transaction, key).then(() => Promise.reject("declined")));
		await expect(failing).rejects.toBe("declined");
		expect([await resultOf(key), await orders(key)]).toEqual([UNKNOWN, 0]);
	});

	it("a rollback while the call is in flight stores no run", async () => {
		const key = `${name} is late`;
		let call: Promise<unknown> | undefined;
		const failing = transact(key, (transaction) => {
			call = store(transaction, key);
			return Promise.all([call, Promise.reject("declined")]);
		});
		await expect(failing).rejects.toBe("declined");
		await Promise.allSettled([call]);
		expect(await resultOf(key)).toBe(UNKNOWN);
	});
});

it("a rollback to a savepoint removes only the runs after it", async () => {
	await drizzle(pool).transaction(async (tx) => {
		await store(tx, "outer");
		const inner = tx.transaction((nested) => store(nested, "inner").then(() => nested.rollback()));
		await expect(inner).rejects.toThrow("Rollback");
	});
	expect([await resultOf("outer"), await resultOf("inner")]).toEqual(["outerouter", UNKNOWN]);
});

it("a call is refused if a savepoint begins while it is in flight, whose rollback would remove its run", async () => {
	const refusal = { reason: { message: expect.stringContaining("has begun a savepoint") } };
	const client = await begin();
	const [overtaken] = await Promise.allSettled([store(client, "overtaken"), client.query("SAVEPOINT part")]);
	expect(overtaken).toMatchObject(refusal);
	await Promise.all([store(client, "released"), client.query("SAVEPOINT brief; RELEASE brief")]);
	await client.query("COMMIT");
	await drizzle(pool).transaction(async (tx) => {
		const call = Promise.allSettled([store(tx, "nested")]);
		expect(await tx.transaction(() => call)).toMatchObject([refusal]);
	});
	const results = await Promise.all(["overtaken", "released", "nested"].map(resultOf));
	expect(results).toEqual([UNKNOWN, "releasedreleased", UNKNOWN]);
});

it("with the option `pipeline` of pg, a call is refused only if a savepoint that began after it is open", async () => {
	const client = new pg.Client({ connectionString: server.uri, pipeline: true } as pg.ClientConfig);
	await client.connect();
	onTestFinished(() => client.end());
	await client.query("BEGIN; SAVEPOINT earlier");
	// The server is still busy with these statements when the call sends its second one.
	const blocker = await begin();
	await blocker.query("SELECT pg_advisory_xact_lock(63)");
	const sent = vi.spyOn(client, "query");
	const call = store(client, "piped").catch(String);
	const others = [
		client.query("SELECT pg_advisory_xact_lock(63)"),
		client.query({ text: "/* nested */ savepoint part" }),
	];
	await vi.waitUntil(() => sent.mock.calls.length === 4, { timeout: 60_000, interval: 5 });
	await Promise.all([blocker.query("COMMIT"), ...others]);
	expect(await call).toContain("has begun a savepoint");
	await client.query("ROLLBACK TO SAVEPOINT part");
	await Promise.all([store(client, "flushed"), client.query("SAVEPOINT brief; RELEASE SAVEPOINT brief")]);
	await client.query("COMMIT");
	expect([await resultOf("piped"), await resultOf("flushed")]).toEqual([UNKNOWN, "flushedflushed"]);
});

it("with Kysely, a savepoint waits for the calls in flight, so a rollback to it keeps their runs", async () => {
	const trx = await kysely.startTransaction().execute();
	const [, , nested] = await Promise.all([store(trx, "first"), store(trx, "second"), trx.savepoint("part").execute()]);
	await store(nested, "third");
	await nested.rollbackToSavepoint("part").execute();
	await trx.commit().execute();
	expect(await Promise.all(["first", "second", "third"].map(resultOf))).toEqual([
		"firstfirst",
		"secondsecond",
		UNKNOWN,
	]);
});

it("a client without BEGIN is refused, and so is a call whose savepoint is rolled back meanwhile", async () => {
	const client = await begin();
	await client.query("SAVEPOINT part");
	const [late] = await Promise.allSettled([store(client, "part"), client.query("ROLLBACK TO part")]);
	expect(late).toMatchObject({ reason: { message: expect.stringContaining("is not open") } });
	await Promise.all([store(client, "one"), store(client, "two")]);
	await client.query("COMMIT");
	await expect(store(client, "bare")).rejects.toThrow("is not open");
	expect(await Promise.all(["part", "one", "two", "bare"].map(resultOf))).toEqual([
		UNKNOWN,
		"oneone",
		"twotwo",
		UNKNOWN,
	]);
});

it("a handle and its id stay with the run of their call when the key is used again", async () => {
	const call = async (text: string, end = "COMMIT") => {
		const transaction = await begin();
		const run = await durable({ key: "month", reuse: "after-end", transaction }).spawnFn(doubleText, text);
		await transaction.query(end);
		return run;
	};
	await runtime.run(async () => {
		const january = await call("jan");
		await january.result();
		const february = await call("feb");
		const runs = [january, february, durableRun(january.id), durableRun(february.id)];
		expect(await Promise.all(runs.map((run) => run.result()))).toEqual(["janjan", "febfeb", "janjan", "febfeb"]);
		await expect((await call("mar", "ROLLBACK")).result()).rejects.toMatchObject({ code: UNKNOWN });
		const shown = await runCommand(process.execPath, [CLI, "durable", "show", january.id, "--store", server.uri]);
		expect(shown.stdout).toContain("janjan");
	});
});

it("an open transaction blocks no other user of its key, and the key still has one run", async () => {
	const [first, second] = [await begin(server.uri, "SERIALIZABLE"), await begin(server.uri, "SERIALIZABLE")];
	const runs = [await store(first, "shared"), await store(second, "shared")];
	const direct = await runtime.run(() => durable({ key: "shared" }).spawnFn(doubleText, "direct"));
	expect(await runtime.run(() => direct.result())).toBe("directdirect");
	for (const client of [first, second]) await client.query("COMMIT");
	for (const run of runs) expect(await runtime.run(() => run.result())).toBe("directdirect");
});

it("what has committed is stored, even a schedule whose key an open run has, or a delay without an end", async () => {
	const transaction = await begin();
	const call = (options: DurableOptions) => runtime.run(() => durable(options).spawnFn(doubleText, "text"));
	const never = await call({ key: "taken", delay: 1e19, transaction });
	const schedule = await call({ key: "taken", cron: "0 0 1 1 *", transaction });
	await transaction.query("COMMIT");
	await runtime.run(async () => {
		expect(await never.cancel()).toBe(true);
		expect(await durableRun(doubleText, "taken").status()).toBe("sleeping");
		expect(await schedule.cancel()).toBe(true);
	});
});

it("a caller that is killed before its commit stores nothing, and one that commits exits by itself", async () => {
	const call = (key: string, isKilled: boolean) =>
		runCommand(process.execPath, ["--import", REGISTER, fixture("store-in-transaction.ts"), key], {
			env: { SKEIN_DURABLE_STORE: server.uri, SKEIN_POOL_THREADS: "0" },
			hasInput: true,
			onOutput: (_, child) => (isKilled ? child.kill("SIGKILL") : child.stdin!.end()),
		});
	expect(await Promise.all([call("killed", true), call("kept", false)])).toMatchObject([
		{ stdout: "stored\n", signal: "SIGKILL" },
		{ stdout: "stored\n", stderr: "", code: 0 },
	]);
	expect([await resultOf("killed"), await resultOf("kept")]).toEqual([UNKNOWN, "keptkept"]);
});

it("a transaction in another database is refused, even if that has the tables of `skein durable schema`", async () => {
	await pool.query("CREATE DATABASE other");
	const other = await begin(server.uri.replace(/postgres$/, "other"));
	const refusal = { code: "SKEIN_FUNCTION_OPTIONS", message: expect.stringContaining("another database") };
	await expect(store(other, "lost")).rejects.toMatchObject(refusal);
	await other.query("ROLLBACK");
	const { stdout } = await runCommand(process.execPath, [CLI, "durable", "schema"]);
	await other.query(`${stdout} COMMIT; BEGIN`);
	await expect(store(other, "lost")).rejects.toMatchObject(refusal);
	expect((await other.query("SELECT FROM skein.inbox")).rowCount).toBe(0);
});

it("a database of the same name on another server is distinguished by its stored id", async () => {
	const client = await begin();
	await client.query("UPDATE skein.settings SET value = 'another' WHERE name = 'id'");
	await expect(store(client, "lost")).rejects.toThrow("another database");
});

it("what cannot be a transaction is refused", () => {
	for (const [transaction, words] of [
		[pool, "is a pool"],
		[kysely, "is a Kysely instance"],
		[drizzle(pool), "is a Drizzle database"],
		[{ query() {} }, "must be a client of `pg`"],
		[null, "must be a client of `pg`"],
	] as const)
		expect(() => durable({ transaction: transaction as never })).toThrow(words);
});

it("no command prints the password of the store", async () => {
	const secret = `${server.uri.replace("skein@", "nobody:s3cret@")}?password=s3cret`;
	const commands = [["durable", "list"], ["config"]].map((args) =>
		runCommand(process.execPath, [CLI, ...args], { env: { SKEIN_DURABLE_STORE: secret } }),
	);
	const [list, config] = await Promise.all(commands);
	expect(list).toMatchObject({ stderr: expect.stringContaining('role "nobody" does not exist') });
	expect(config!.stdout).toContain("127.0.0.1");
	expect(JSON.stringify([list, config])).not.toContain("s3cret");
});
