// How the store starts on PostgreSQL: its tables, rights, logins, TLS and PgBouncer, and what it does not depend on.
import { execFileSync } from "node:child_process";
import { chownSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { inspect } from "node:util";
import { createVirtualClock, startPgBouncer, startPostgres } from "@skein/testkit";
import { afterAll, beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { schemaSql } from "../../src/postgres/schema.js";
import type { ChangeHints, SqlLink } from "../../src/sql/exchange.js";
import { adding, newSchema, openClient, openLink, proxyOf, runOf, type Sql } from "./postgres-fixture.js";

const server = await startPostgres();
afterAll(() => server.stop());

const POLL: ChangeHints = { hasWork: true, changed: "all" };
let schema: string;
let address: string;
let sql: Sql;
beforeEach(async (context) => {
	if (server.missing !== undefined) context.skip(server.missing);
	schema = newSchema();
	address = `${server.uri}?schema=${schema}`;
	sql = await openClient(server.uri);
});

/** Stores a run with all values of a byte, and claims it. */
async function expectToWork(link: SqlLink): Promise<void> {
	const args = Buffer.from(Array.from({ length: 256 }, (_, byte) => byte));
	const run = runOf(`"{\\, ü 🧶 \0 ${newSchema()}`, { args });
	const { claims } = await link.exchange(adding([run], 1));
	expect(claims).toMatchObject([{ id: run.id, args, token: expect.any(Number) }]);
	const found = await link.read([{ number: 0, operation: "find", values: [run.id] }]);
	expect(found).toMatchObject([{ value: { key: run.head.key, status: "running" } }]);
}

const dataDirectory = async (): Promise<string> => String((await sql("SHOW data_directory"))[0]!.data_directory);

it("nodes that start together create the tables once, in the schema skein", async () => {
	const links = await Promise.all(Array.from({ length: 5 }, () => openLink(server.uri)));
	for (const link of links) await expectToWork(link);
	expect(await sql("SELECT value FROM skein.settings WHERE name = 'format'")).toEqual([{ value: "1" }]);
	expect(await sql("SELECT FROM pg_tables WHERE schemaname = 'public'")).toEqual([]);
});

it("a later format is refused, and so is a schema with other tables of the same names", async () => {
	await openLink(address);
	await sql(`UPDATE ${schema}.settings SET value = '2' WHERE name = 'format'`);
	await expect(openLink(address)).rejects.toMatchObject({ code: "SKEIN_DURABLE_FORMAT" });
	await sql(`DROP TABLE ${schema}.queues`);
	await expect(openLink(address)).rejects.toMatchObject({ code: "SKEIN_DURABLE_FORMAT" });
	await sql("CREATE SCHEMA shop; CREATE TABLE shop.items (name text); CREATE TABLE shop.settings (color text)");
	await expect(openLink(`${server.uri}?schema=shop`)).rejects.toThrow("has other tables in its schema shop");
	await expect(openLink(`${server.uri}?schema=a-b`)).rejects.toThrow("lower-case letters, digits and underscores");
});

it("a role that can create nothing uses the printed tables, with the rights that the page lists", async () => {
	await sql("CREATE ROLE app LOGIN");
	const limited = address.replace("skein@", "app@");
	await expect(openLink(limited)).rejects.toThrow(/permission denied.*skein durable schema/);
	await sql(schemaSql(schema));
	await expect(openLink(limited)).rejects.toMatchObject({ code: "SKEIN_CONFIG_INVALID" });
	const page = readFileSync(new URL("../../../../docs/POSTGRES.md", import.meta.url), "utf8");
	await sql(
		page
			.match(/^GRANT .*$/gm)!
			.join("\n")
			.replaceAll("skein", schema),
	);
	const link = await openLink(limited);
	await expectToWork(link);
	const { text, values } = link.addStatement!(runOf("a", { head: { ...runOf("a").head, priority: 1 } }));
	await (await openClient(limited))(text, values);
	expect((await link.exchange({ ...adding([], 1), prunes: true })).claims).toHaveLength(1);
});

it("a wrong password, database or address fails at once, and no error has the password", async () => {
	const rules = join(await dataDirectory(), "pg_hba.conf");
	writeFileSync(rules, `host all ann 127.0.0.1/32 scram-sha-256\n${readFileSync(rules, "utf8")}`);
	await sql("CREATE ROLE ann SUPERUSER LOGIN PASSWORD 'right'; SELECT pg_reload_conf()");
	const as = (login: string): string => address.replace("skein@", `${login}@`);
	await expect.poll(() => openLink(as("ann:wrong")).catch(String)).toContain("password authentication failed");
	for (const [wrong, words] of [
		[as("ann:s3cret"), "password authentication failed"],
		[`${as("ann")}&password=s3cret`, "password authentication failed"],
		[as("ann"), "check the user, password"],
		[as("skein:s3cret").replace("/postgres?", "/shop?"), 'database "shop" does not exist'],
		[as("ann:s3cret/#"), "percent-encode"],
	] as const) {
		const error = await openLink(wrong).catch((thrown) => thrown);
		expect(error).toMatchObject({ code: "SKEIN_CONFIG_INVALID", message: expect.stringContaining(words) });
		expect(inspect(error, { depth: 5 })).not.toContain("s3cret");
	}
	await expectToWork(await openLink(as("ann:right")));
});

it("a missing Unix socket is an outage, as during a restart of the server", async () => {
	await expect(openLink(`postgres://app@localhost/shop?host=${import.meta.dirname}`)).rejects.toMatchObject({
		code: "SKEIN_TRANSPORT_UNREACHABLE",
	});
});

it("sslmode encrypts, and a certificate that is not trusted is refused", async () => {
	const secure = `${address.replace("127.0.0.1", "localhost")}&sslmode=verify-full`;
	await expect(openLink(secure)).rejects.toThrow(/does not support SSL.*sslmode/);
	const directory = await dataDirectory();
	const names = ["-subj", "/CN=localhost", "-addext", "subjectAltName=DNS:localhost"];
	const key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", "server.key"];
	execFileSync("openssl", ["req", "-x509", ...key, ...names, "-out", "server.crt"], {
		cwd: directory,
		stdio: "ignore",
	});
	chownSync(join(directory, "server.key"), statSync(directory).uid, statSync(directory).gid);
	await sql("ALTER SYSTEM SET ssl = on");
	await sql("SELECT pg_reload_conf()");
	await expect.poll(() => openLink(secure).catch(String)).toMatch(/self.signed certificate.*sslrootcert/);
	await expectToWork(await openLink(`${secure}&sslrootcert=${join(directory, "server.crt")}`));
	expect(await sql("SELECT FROM pg_stat_ssl WHERE ssl")).not.toEqual([]);
});

it("the defaults of the server and the global settings of pg change nothing", async () => {
	const { default: pg } = await import("pg" as string);
	await sql(`CREATE ROLE odd SUPERUSER LOGIN; ALTER ROLE odd SET default_transaction_isolation = serializable;
		ALTER ROLE odd SET bytea_output = escape; ALTER ROLE odd SET search_path = ''`);
	for (const type of [pg.types.builtins.BYTEA, pg.types.builtins.INT8, pg.types.builtins.TEXT]) {
		const usual = pg.types.getTypeParser(type);
		pg.types.setTypeParser(type, () => "parsed by the application");
		onTestFinished(() => pg.types.setTypeParser(type, usual));
	}
	pg.defaults.binary = true;
	onTestFinished(() => void Object.assign(pg.defaults, { binary: false }));
	const link = await openLink(address.replace("skein@", "odd@"));
	await sql(`ALTER TABLE ${schema}.owners ADD CHECK (current_setting('transaction_isolation') = 'read committed')`);
	await expectToWork(link);
});

it("with LISTEN, other processes learn of work without polling", async () => {
	const clock = createVirtualClock();
	const [link, other] = [await openLink(address), await openLink(address, 30_000, clock)];
	const hints: ChangeHints[] = [];
	other.onHints((one) => hints.push(one));
	await expect.poll(() => hints).toEqual([POLL]);
	clock.advance(4_900);
	await link.exchange(adding([runOf("a")]));
	await expect.poll(() => hints).toEqual([POLL, { hasWork: true, changed: [] }]);
	clock.advance(100);
	expect(hints.slice(2)).toEqual([POLL]);
});

it("behind PgBouncer in transaction mode it polls, and leaves nothing in the server's connections", async (context) => {
	const bouncer = await startPgBouncer(server);
	if (bouncer.missing !== undefined) context.skip(bouncer.missing);
	onTestFinished(() => bouncer.stop());
	const clock = createVirtualClock();
	const links = await Promise.all([1, 2, 3, 4].map(() => openLink(`${bouncer.uri}?schema=${schema}`, 30_000, clock)));
	const hints: ChangeHints[] = [];
	links[0]!.onHints((one) => hints.push(one));
	for (const link of links) await expectToWork(link);
	const large = Buffer.alloc(1_000_000, 7);
	const outcomes = await Promise.all(
		links.map((link, at) => link.exchange(adding([runOf(`${at}`, { args: large })], 1))),
	);
	expect(outcomes.map(({ claims }) => large.equals(claims[0]!.args))).toEqual([true, true, true, true]);
	clock.advance(1_000);
	expect(hints).toEqual([POLL, POLL, POLL, POLL, POLL]);
	const pooled = await openClient(bouncer.uri);
	const left = `SELECT pg_listening_channels() UNION SELECT name FROM pg_prepared_statements
		UNION SELECT name FROM pg_settings WHERE source = 'session' AND name NOT IN ('client_encoding', 'application_name')
		UNION SELECT locktype FROM pg_locks WHERE locktype = 'advisory'`;
	for (let turn = 0; turn < 3; turn += 1) expect(await pooled(left)).toEqual([]);
});

it("one exchange prunes only a few runs that have long streams", async () => {
	const link = await openLink(address);
	await sql(`INSERT INTO ${schema}.runs (id, state, due, since, queue, priority, owner, token, signals, waiters, head)
		SELECT n, 4, 1, 0, '', 0, '', 0, 0, '', '{}' FROM generate_series(1, 5) AS n`);
	await sql(`INSERT INTO ${schema}.items (run, kind, number, since, head)
		SELECT seq, 7, n, 0, '' FROM ${schema}.runs, generate_series(1, 4000) AS n`);
	expect(await link.exchange({ ...adding([]), prunes: true })).toMatchObject({ hasExpired: true });
	expect(await sql(`SELECT count(*)::int FROM ${schema}.items`)).toEqual([{ count: 12_000 }]);
});

it("a request sees every committed run of a long inbox, and runs keep their order", async () => {
	const link = await openLink(address);
	const runs = Array.from({ length: 1_100 }, (_, at) => runOf(`${at}`));
	await sql("BEGIN");
	for (const { text, values } of runs.map(link.addStatement!)) await sql(text, values);
	await sql("COMMIT");
	const cancel = { number: 0, operation: "cancel", values: [{ id: runs.at(-1)!.id }] };
	const { replies, claims } = await link.exchange({ ...adding([], 2_000), requests: [cancel] });
	expect(replies).toEqual([{ number: 0, value: true }]);
	expect(claims.map(({ id }) => id)).toEqual(runs.slice(0, -1).map(({ id }) => id));
});

it.for(["a run", "a schedule"])("a node never uploads the large arguments of %s from the inbox", async (kind) => {
	const proxy = await proxyOf(address);
	const link = await openLink(proxy.uri);
	const cron = kind === "a run" ? {} : { cron: { expression: "0 0 1 1 *", timeZone: "UTC", missed: "run" as const } };
	const [first, second] = [Buffer.alloc(20_000, "payload 1"), Buffer.alloc(20_000, "payload 2")];
	for (const args of [first, second]) {
		const { text, values } = link.addStatement!(runOf("a", { head: { ...runOf("a").head, ...cron }, args }));
		await sql(text, values);
	}
	const uploaded = proxy.hold("payload").then(({ near, far }) => {
		for (const socket of [near, far]) socket.destroy();
		return "uploaded";
	});
	const claimed = link.exchange(adding([])).then(async () => {
		await sql(`UPDATE ${schema}.runs SET due = since`);
		return (await link.exchange(adding([], 2))).claims.map(({ args }) => String(args));
	});
	// A key keeps its first run, but its latest schedule.
	expect(await Promise.race([uploaded, claimed])).toEqual([String(kind === "a run" ? first : second)]);
	expect(await sql(`SELECT FROM ${schema}.inbox`)).toEqual([]);
});

it("arguments that no node could read do not reach the inbox", async () => {
	const link = await openLink(address);
	expect(() => link.addStatement!(runOf("a", { args: new Uint8Array(250_000_001) }))).toThrow("exceeds");
});

it("the delay of a run in the inbox counts from its call", async () => {
	const link = await openLink(address);
	const { text, values } = link.addStatement!(runOf("a", { delay: 3_600_000 }));
	await sql(text, values);
	await sql(`UPDATE ${schema}.inbox SET since = since - 3000000`);
	const { next } = await link.exchange(adding([], 1));
	expect(next).toBeGreaterThan(500_000);
	expect(next).toBeLessThanOrEqual(600_000);
});

it("a damaged record fails reads and writes with its cause, and its run can be claimed after a repair", async () => {
	const link = await openLink(address);
	const run = runOf("a");
	await link.exchange(adding([run]));
	await sql(`UPDATE ${schema}.runs SET head = '!' || head`);
	const failure = { code: "SKEIN_DURABLE_FORMAT", cause: expect.any(SyntaxError) };
	await expect(link.read([{ number: 0, operation: "find", values: [run.id] }])).rejects.toMatchObject(failure);
	await expect(link.exchange(adding([run]))).rejects.toMatchObject(failure);
	await sql(`UPDATE ${schema}.runs SET head = substr(head, 2)`);
	expect((await link.exchange(adding([], 1))).claims).toMatchObject([{ id: run.id }]);
});

it.for(["inbox", "runs"])(
	"a damaged row in %s holds up only the committed call that needs it, until it is repaired",
	async (table) => {
		const clock = createVirtualClock();
		const link = await openLink(address, 30_000, clock);
		using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
		const column = table === "inbox" ? "run" : "head";
		const commit = async (key: string): Promise<void> => {
			const { text, values } = link.addStatement!(runOf(key));
			await sql(text, values);
		};
		if (table === "runs") await link.exchange(adding([runOf("a")], 1));
		await commit("a");
		await sql(`UPDATE ${schema}.${table} SET ${column} = '!' || ${column}`);
		await commit("b");
		expect((await link.exchange(adding([], 5))).claims).toMatchObject([{ id: runOf("b").id }]);
		await link.exchange(adding([], 5));
		expect(warn.mock.calls).toMatchObject([[expect.stringContaining(`the row 1 of ${schema}.inbox`), {}]]);
		const repaired = await sql(
			`UPDATE ${schema}.${table} SET ${column} = substr(${column}, 2) WHERE seq = 1 RETURNING 1`,
		);
		expect([repaired.length, await sql(`SELECT seq::int FROM ${schema}.inbox`)]).toEqual([1, [{ seq: 1 }]]);
		await clock.advance(60_000);
		await link.exchange(adding([], 5));
		expect(await sql(`SELECT FROM ${schema}.inbox`)).toEqual([]);
		expect(await sql(`SELECT FROM ${schema}.runs`)).toHaveLength(2);
	},
);
