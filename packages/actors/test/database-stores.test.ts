// All stores in databases have to pass the suite of stores, on real servers.

import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { StateStore } from "@skein/kernel";
import { openSqlite, realClock } from "@skein/kernel";
import { KEEP_ALIVE_DELAY_MS, loadClient, RESPONSE_TIMEOUT_MS } from "@skein/kernel/database-client";
import {
	createVirtualClock,
	startNatsServer,
	startPostgres,
	startProxy,
	startRedis,
	stateStoreConformance,
} from "@skein/testkit";
import { afterAll, describe, expect, it, onTestFinished, vi } from "vitest";
// The store of SQLite has a thread, which loads built code.
import { openDatabaseStore, openStore } from "../dist/state/open-store.js";
import { openRedisStore } from "../src/state/redis-store.js";

const folder = await mkdtemp(join(tmpdir(), "skein-states-"));
const [postgres, redis] = await Promise.all([startPostgres(), startRedis()]);
const sqlite = `sqlite:${folder}/deep/states.sqlite`;
afterAll(async () => {
	await Promise.all([postgres.stop(), redis.stop()]);
	await rm(folder, { recursive: true });
});

for (const [name, address, missing] of [
	["PostgreSQL", postgres.uri, postgres.missing],
	["Redis", redis.uri, redis.missing],
	["SQLite", sqlite, undefined],
] as const)
	stateStoreConformance({ describe, it }, name, { open: () => openDatabaseStore(address), missing });

async function textIn(store: StateStore, name: string): Promise<unknown> {
	const { bytes, revision } = (await store.load(name))!;
	return [Buffer.from(bytes).toString(), revision];
}

it("a process that has read its own SQLite file opens it again when another one deletes the log", async () => {
	const file = join(folder, "copied.sqlite");
	const store = await openDatabaseStore(`sqlite:${file}`);
	const revision = await store.save("cart", Buffer.from("one"), 0);
	// SQLite keeps the log while either file has a lock.
	for (const path of [file, `${file}-shm`]) await readFile(path);
	const read = (): string => {
		const code = `const db = new (require("node:sqlite").DatabaseSync)(process.argv[1]);
			process.stdout.write(db.prepare("SELECT CAST(bytes AS TEXT) AS text FROM skein_states").get().text);
			db.close();`;
		return execFileSync(process.execPath, ["-e", code, file], { encoding: "utf8" });
	};
	expect(read()).toBe("one");
	const warning = once(process, "warning");
	await expect(store.save("cart", Buffer.from("two"), revision!)).rejects.toThrow("its thread has exited");
	expect(String(await warning)).toContain("write-ahead log");
	await store.save("cart", Buffer.from("two"), revision!);
	expect(read()).toBe("two");
	await store.close();
});

/** What 0.3.0 has written, in the words of each database. */
it("states that 0.3.0 stored are found, also after the server has ended", async (context) => {
	if (postgres.missing ?? redis.missing) context.skip(postgres.missing ?? redis.missing);
	const [inPostgres, inRedis, inSqlite] = await Promise.all([postgres.uri, redis.uri, sqlite].map(openDatabaseStore));
	const { default: pg } = await import("pg" as string);
	const client = new pg.Client(postgres.uri);
	await client.connect();
	await client.query("INSERT INTO skein_states (name, revision, bytes) VALUES ('kept', 7, 'one')");
	await client.end();
	const { createClient } = await import("redis" as string);
	const other = await createClient({ url: redis.uri }).connect();
	await other.hSet("skein:state:kept", { revision: "7", bytes: "one" });
	await other.close();
	const database = openSqlite(`${folder}/deep/states.sqlite`, {
		sync: "normal",
		missing: () => new Error("missing SQLite"),
	});
	database.exec("INSERT INTO skein_states (name, revision, bytes) VALUES ('kept', 7, CAST('one' AS BLOB))");
	database.close();
	await Promise.all([postgres.restart(), redis.restart()]);
	for (const store of [inPostgres!, inRedis!, inSqlite!]) {
		expect(await textIn(store, "kept")).toEqual(["one", 7]);
		expect(await store.save("kept", Buffer.from("two"), 7)).toBeGreaterThan(7);
		await store.close();
	}
});

it("the application's own type parsers and binary mode of pg do not change what is loaded", async (context) => {
	if (postgres.missing !== undefined) context.skip(postgres.missing);
	const { default: pg } = await import("pg" as string);
	const { BYTEA, INT8, TEXT } = pg.types.builtins;
	for (const type of [BYTEA, INT8, TEXT]) {
		const usual = pg.types.getTypeParser(type);
		pg.types.setTypeParser(type, () => "parsed by the application");
		context.onTestFinished(() => pg.types.setTypeParser(type, usual));
	}
	context.onTestFinished(() => void Object.assign(pg.defaults, { binary: false }));
	const bytes = Buffer.from(Array.from({ length: 256 }, (_, byte) => byte));
	for (const binary of [false, true]) {
		pg.defaults.binary = binary;
		const store = await openDatabaseStore(postgres.uri);
		const revision = await store.save(`binary: ${binary}`, bytes, 0);
		expect(revision).toBeGreaterThan(0);
		expect(await store.load(`binary: ${binary}`)).toEqual({ bytes, revision });
		await store.close();
	}
});

it("PostgreSQL: the loads of one turn share queries, and each gets its own state", async (context) => {
	if (postgres.missing !== undefined) context.skip(postgres.missing);
	const { default: pg } = await import("pg" as string);
	const store = await openDatabaseStore(postgres.uri);
	const names = Array.from({ length: 40 }, (_, at) => `{"loaded", ${at}}`);
	await store.saveMany!(names.map((name) => ({ name, bytes: Buffer.from(name), revision: 0 })));
	const query = vi.spyOn(pg.Pool.prototype, "query");
	onTestFinished(() => query.mockRestore());
	const found = await Promise.all(["missing", ...names, names[39]!].map((name) => store.load(name)));
	expect(found.map((one) => one && Buffer.from(one.bytes).toString())).toEqual([undefined, ...names, names[39]]);
	expect(query).toHaveBeenCalledTimes(2);
	await store.close();
});

it("a client that is not installed and a server that is away are named, without the password", async () => {
	const address = "postgres://ann:secret@127.0.0.1:1/shop";
	await expect(loadClient("no-such-client", address)).rejects.toThrow(
		"the actor store at postgres://127.0.0.1:1/shop needs the package no-such-client: `npm install no-such-client`",
	);
	for (const away of [address, "redis://ann:secret@127.0.0.1:1"])
		await expect(openDatabaseStore(away)).rejects.toThrow(
			/^the actor store at \w+:\/\/127\.0\.0\.1:1(?:\/shop)? is not responding: connect ECONNREFUSED/,
		);
});

it("redis 4 is refused before it saves a state that it could not load", async () => {
	// Its client has `disconnect` in place of `destroy`.
	const loadClient = async () => ({ createClient: () => ({ disconnect: () => undefined }) });
	vi.doMock("@skein/kernel/database-client", async (original) => ({ ...(await original<object>()), loadClient }));
	onTestFinished(() => void vi.doUnmock("@skein/kernel/database-client"));
	const { openRedisStore } = await vi
		.resetModules()
		.importActual<typeof import("../src/state/redis-store.js")>("../src/state/redis-store.js");
	await expect(openRedisStore("redis://127.0.0.1:1")).rejects.toThrow("needs version 5 or 6 of the package redis");
});

const proxyOf = (uri: string) => startProxy(uri, onTestFinished);

/** Replaces the timers of the clients, and those of the real clock. */
function fakeTimers(): void {
	vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
	const schedule = vi.spyOn(realClock, "schedule").mockImplementation((delay, callback) => {
		const timer = setTimeout(callback, delay);
		return { cancel: () => clearTimeout(timer) };
	});
	onTestFinished(() => {
		vi.useRealTimers();
		schedule.mockRestore();
	});
}

it.for(["Redis", "PostgreSQL"])("%s: a connection that has gone silent is replaced", async (kind, context) => {
	const server = kind === "Redis" ? redis : postgres;
	if (server.missing) context.skip(server.missing);
	const [proxy, clock] = [await proxyOf(server.uri), createVirtualClock()];
	const store = await (kind === "Redis" ? openRedisStore(proxy.uri, clock) : openDatabaseStore(proxy.uri));
	const revision = await store.save("silent", Buffer.from("one"), 0);
	fakeTimers();
	const dropped = proxy.silence();
	const failure = store.load("silent").catch((error) => error);
	await dropped;
	clock.advance(RESPONSE_TIMEOUT_MS);
	vi.advanceTimersByTime(RESPONSE_TIMEOUT_MS).useRealTimers();
	expect(String(await failure)).toMatch(/no response within 20 s|read timeout/);
	expect(await failure).toHaveProperty(kind === "Redis" ? "retryable" : "isActorStoreOutage", true);
	expect(await textIn(store, "silent")).toEqual(["one", revision]);
	await store.close();
});

it.for(["Redis", "PostgreSQL"])("%s: a store closes although a request gets no response", async (kind, context) => {
	const server = kind === "Redis" ? redis : postgres;
	if (server.missing) context.skip(server.missing);
	const [proxy, clock] = [await proxyOf(server.uri), createVirtualClock()];
	const store = await (kind === "Redis" ? openRedisStore(proxy.uri, clock) : openDatabaseStore(proxy.uri));
	fakeTimers();
	const dropped = proxy.silence();
	const failure = store.load("silent").catch((error) => error);
	await dropped;
	const closed = store.close();
	clock.advance(RESPONSE_TIMEOUT_MS);
	vi.advanceTimersByTime(RESPONSE_TIMEOUT_MS).useRealTimers();
	expect(String(await failure)).toMatch(/no response within 20 s|read timeout/);
	await closed;
});

it.for(["Redis", "PostgreSQL", "NATS"])("%s: a save outlasts a block of this thread", async (kind, context) => {
	const server = kind === "NATS" ? await startNatsServer() : kind === "Redis" ? redis : postgres;
	if (kind === "NATS") onTestFinished(() => server.stop());
	if (server.missing) context.skip(server.missing);
	// The commands of redis 6 share one timer.
	if (kind === "Redis") fakeTimers();
	const store = await (kind === "NATS" ? openStore({ store: server.uri, login: {} }) : openDatabaseStore(server.uri));
	const revision = await store.save("blocked", Buffer.from("one"), 0);
	if (kind !== "Redis") fakeTimers();
	const saved = store.save("blocked", Buffer.from("two"), revision!);
	// No socket is read meanwhile. After a block, the timers that were set before it fire first.
	for (let tick = 0; tick < 10; tick += 1) await new Promise((resolve) => process.nextTick(resolve));
	expect(vi.getTimerCount()).toBeGreaterThan(0);
	vi.runOnlyPendingTimers().useRealTimers();
	expect(await saved).toBeGreaterThan(revision!);
	await store.close();
});

it("NATS: a request without a response times out, and the silent connection is replaced", async (context) => {
	const nats = await startNatsServer();
	onTestFinished(() => nats.stop());
	if (nats.missing) context.skip(nats.missing);
	const proxy = await proxyOf(nats.uri);
	fakeTimers();
	const store = await openStore({ store: proxy.uri, login: {} });
	await store.load("silent");
	const dropped = proxy.silence();
	const failure = store.load("silent").catch((error) => error);
	await dropped;
	vi.advanceTimersByTime(5_000);
	expect(await failure).toHaveProperty("name", "TimeoutError");
	expect(await failure).toHaveProperty("isActorStoreOutage", true);
	// The ping that is now in flight times out.
	await vi.advanceTimersByTimeAsync(11_000);
	vi.useRealTimers();
	await vi.waitFor(async () => expect(await store.load("silent")).toBeUndefined(), { timeout: 30_000 });
	await store.close();
});

it("NATS: a connection that breaks is an outage, also before the handshake", async (context) => {
	const nats = await startNatsServer();
	onTestFinished(() => nats.stop());
	if (nats.missing) context.skip(nats.missing);
	const proxy = await proxyOf(nats.uri);
	const store = await openStore({ store: proxy.uri, login: {} });
	await store.load("broken");
	const dropped = proxy.silence();
	const failure = store.load("broken").catch((error) => error);
	const { near } = await dropped;
	// A load balancer without a server behind it does this.
	const closing = createServer((socket) => socket.end()).listen(0, "127.0.0.1");
	onTestFinished(() => void closing.close());
	await once(closing, "listening");
	const uri = `nats://127.0.0.1:${(closing.address() as AddressInfo).port}`;
	near.destroy();
	expect(await failure).toHaveProperty("isActorStoreOutage", true);
	await store.close();
	const other = await openStore({ store: uri, login: {} });
	await expect(other.load("broken")).rejects.toThrow(`cannot reach ${uri}: the connection was lost`);
	await other.close();
});

it("Redis: a save in flight gets its response before the store closes", async (context) => {
	if (redis.missing) context.skip(redis.missing);
	const store = await openRedisStore(redis.uri);
	const [revision] = await Promise.all([store.save("last", Buffer.from("one"), 0), store.close()]);
	expect(revision).toBeGreaterThan(0);
});

/** The milliseconds until the next keep-alive probe of each open connection to the server. Infinity if it has no such timer. */
async function keepAliveTimers(uri: string): Promise<number[]> {
	const [ESTABLISHED, KEEP_ALIVE, TICK_MS] = ["01", "02", 10];
	const port = Number(new URL(uri).port).toString(16).toUpperCase().padStart(4, "0");
	return (await readFile("/proc/net/tcp", "utf8")).split("\n").flatMap((line) => {
		const [, , remote, state, , timer] = line.trim().split(/\s+/);
		if (remote !== `0100007F:${port}` || state !== ESTABLISHED) return [];
		const [kind, ticks] = timer!.split(":");
		return kind === KEEP_ALIVE ? Number.parseInt(ticks!, 16) * TICK_MS : Number.POSITIVE_INFINITY;
	});
}

it.for(["Redis", "PostgreSQL"])("%s: an idle connection has TCP keep-alive", async (kind, context) => {
	const server = kind === "Redis" ? redis : postgres;
	if (server.missing) context.skip(server.missing);
	// Only this store connects to the port of the proxy.
	const { uri } = await proxyOf(server.uri);
	const store = await openDatabaseStore(uri);
	await store.load("absent");
	// Linux shows the retransmission timer instead while a segment is unacknowledged.
	const isProbed = async () => new Set((await keepAliveTimers(uri)).map((delay) => delay <= KEEP_ALIVE_DELAY_MS));
	await expect.poll(isProbed).toEqual(new Set([true]));
	await store.close();
});

it("Redis: after a failover that leaves the connection open, states are saved on the new primary", async (context) => {
	if (redis.missing) context.skip(redis.missing);
	const former = await startRedis();
	onTestFinished(() => former.stop());
	const proxy = await proxyOf(former.uri);
	const store = await openRedisStore(proxy.uri);
	const { createClient } = await import("redis" as string);
	const admin = await createClient({ url: former.uri }).connect();
	await admin.sendCommand(["REPLICAOF", "127.0.0.1", new URL(redis.uri).port]);
	await admin.close();
	await expect(store.save("too early", Buffer.from("one"), 0)).rejects.toThrow("READONLY");
	proxy.redirect(redis.uri);
	const names = ["failover 1", "failover 2", "failover 3"];
	const revisions = await Promise.all(names.map((name) => store.save(name, Buffer.from(name), 0)));
	for (const [at, name] of names.entries()) expect(await textIn(store, name)).toEqual([name, revisions[at]]);
	await store.close();
});

it.for([
	["a closed connection", "", true],
	["a server that starts", "-LOADING Redis is loading the dataset in memory\r\n", true],
	["a server that cannot write to its disk", "-MISCONF Errors writing to the AOF file: No space left\r\n", true],
	["a missing right", "-NOPERM this user has no permissions to run the 'hmget' command\r\n", undefined],
] as const)("Redis: whether %s is an outage", async ([, response, isOutage], context) => {
	if (redis.missing) context.skip(redis.missing);
	const proxy = await proxyOf(redis.uri);
	const store = await openRedisStore(proxy.uri);
	void proxy.silence().then(({ near }) => (response === "" ? near.destroy() : near.write(response)));
	const error = await store.load("away").catch((thrown) => thrown);
	expect([error instanceof Error, error.isActorStoreOutage]).toEqual([true, isOutage]);
	await store.close();
});

it("Redis: the store sends no HELLO, which older servers and some proxies do not know", async (context) => {
	if (redis.missing) context.skip(redis.missing);
	const { createClient } = await import("redis" as string);
	const admin = await createClient({ url: redis.uri }).connect();
	await admin.configResetStat();
	const store = await openRedisStore(redis.uri);
	expect(await store.load("absent")).toBeUndefined();
	await store.close();
	expect(await admin.info("commandstats")).not.toContain("cmdstat_hello");
	await admin.close();
});

it("Redis: a server that evicts keys is named in a warning, and a cluster in an error", async (context) => {
	if (redis.missing) context.skip(redis.missing);
	const { createClient } = await import("redis" as string);
	const admin = await createClient({ url: redis.uri }).connect();
	const warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	onTestFinished(() => warn.mockRestore());
	for (const [policy, maxmemory, count] of [
		["allkeys-lru", "0", 0],
		["allkeys-lru", "1gb", 1],
		["volatile-lru", "1gb", 1],
	] as const) {
		await admin.configSet("maxmemory-policy", policy);
		await admin.configSet("maxmemory", maxmemory);
		await (await openRedisStore(redis.uri)).close();
		expect(warn).toHaveBeenCalledTimes(count);
	}
	await admin.close();
	expect(warn.mock.lastCall![0]).toMatch(/at redis:\/\/127\S+ has the maxmemory-policy allkeys-lru, so Redis evicts/);

	const proxy = await proxyOf(redis.uri);
	const store = await openRedisStore(proxy.uri);
	void proxy.silence().then(({ near }) => near.write("-MOVED 14842 127.0.0.1:7002\r\n"));
	await expect(store.load("elsewhere")).rejects.toThrow("is a Redis Cluster, which is not supported");
	await store.close();
});

it("PostgreSQL: a connection that is dropped during the first query fails the opening, and not the process", async () => {
	const authenticatedAndReady = "R\0\0\0\x08\0\0\0\0Z\0\0\0\x05I";
	const server = createServer((socket) => {
		socket.once("data", () => socket.once("data", () => socket.destroy()).write(authenticatedAndReady));
	});
	await once(server.listen(0, "127.0.0.1"), "listening");
	onTestFinished(() => void server.close());
	const address = `postgres://ann@127.0.0.1:${(server.address() as AddressInfo).port}/shop`;
	await expect(openDatabaseStore(address)).rejects.toThrow("is not responding: Connection terminated");
});

it("PostgreSQL: the rights that the manual names are enough", async (context) => {
	if (postgres.missing) context.skip(postgres.missing);
	await (await openDatabaseStore(postgres.uri)).close();
	const manual = await readFile(new URL("../../../docs/ACTOR-STORES.md", import.meta.url), "utf8");
	const { default: pg } = await import("pg" as string);
	const admin = new pg.Client(postgres.uri);
	await admin.connect();
	await admin.query(`CREATE USER app PASSWORD 'secret'; ${manual.match(/^GRANT .*;$/gm)!.join("")}`);
	await admin.end();
	const store = await openDatabaseStore(
		Object.assign(new URL(postgres.uri), { username: "app", password: "secret" }).href,
	);
	const first = await store.save("rights", Buffer.from("one"), 0);
	const second = await store.save("rights", Buffer.from("two"), first!);
	expect(await textIn(store, "rights")).toEqual(["two", second]);
	const [third] = await store.saveMany!([{ name: "rights", bytes: Buffer.from("three"), revision: second! }]);
	expect(await store.delete("rights", third!)).toBe(true);
	await store.close();
});
