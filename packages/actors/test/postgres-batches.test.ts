// Tests the saves of the PostgreSQL store under contention, and with settings of the database that differ from the defaults.
import { once } from "node:events";
import type { StateStore, StateWrite } from "@skein/kernel";
import { startPostgres } from "@skein/testkit";
import { afterAll, beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { openPostgresStore } from "../src/state/postgres-store.js";

const postgres = await startPostgres();
const { default: pg } = await import("pg" as string);
afterAll(() => postgres.stop());
beforeEach((context) => context.skip(postgres.missing !== undefined, postgres.missing));

/** @param setting applies to each connection of the store, as with `ALTER DATABASE … SET` */
async function open(setting?: string): Promise<StateStore> {
	const address = new URL(postgres.uri);
	if (setting !== undefined) address.searchParams.set("options", `-c ${setting.replace(" ", "\\ ")}`);
	const store = await openPostgresStore(address.href);
	onTestFinished(() => store.close());
	return store;
}

const write = (name: string, revision = 0): StateWrite => ({ name, bytes: Buffer.from(name), revision });

it.for(["read committed", "repeatable read", "serializable"])(
	"of batches with the same names in opposite orders, one wins each name (%s)",
	async (level) => {
		const store = await open(`default_transaction_isolation=${level}`);
		let winners: StateWrite[] = [];
		for (let round = 0; round < 5; round += 1) {
			const writes = [...winners, ...Array.from({ length: 100 }, (_, at) => write(`${level} ${at} ${round}`))];
			const [up, down] = await Promise.all([store.saveMany!(writes), store.saveMany!(writes.toReversed())]);
			const revisions = writes.map((_, at) => [up[at], down.at(-1 - at)].filter((revision) => revision !== undefined));
			expect(revisions.filter(({ length }) => length !== 1)).toEqual([]);
			winners = writes.map(({ name }, at) => write(name, revisions[at]![0]));
		}
		const { name, bytes, revision } = winners[0]!;
		expect(await store.load(name)).toEqual({ bytes, revision });
	},
);

it.for(["repeatable read", "serializable"])("a save that has waited for another is a conflict (%s)", async (level) => {
	const store = await open(`default_transaction_isolation=${level}`);
	const revision = (await store.save(level, Buffer.from("one"), 0))!;
	const other = await lock(level);
	const saved = store.save(level, Buffer.from("two"), revision);
	const countWaiting = async () => (await other.query("SELECT 1 FROM pg_locks WHERE NOT granted")).rows.length;
	await expect.poll(countWaiting).toBe(1);
	await other.query("COMMIT");
	expect(await saved).toBeUndefined();
});

it("a batch that fails has written nothing", async () => {
	const store = await open("lock_timeout=1");
	const revision = await store.save("locked", Buffer.from("one"), 0);
	await lock("locked");
	await expect(store.saveMany!([write("new"), write("locked", revision)])).rejects.toMatchObject({ code: "55P03" });
	expect(await store.load("new")).toBeUndefined();
});

it("a save is repeated if the server has just closed its idle connection", async () => {
	const store = await open();
	// The server sends this while the statement is on its way.
	const idle = await connect();
	const closed = once(idle, "error");
	await idle.on("error", () => undefined).query("SET idle_session_timeout = 1");
	using query = vi.spyOn(pg.Pool.prototype, "query").mockRejectedValueOnce((await closed)[0]);
	expect(await store.save("idle", Buffer.from("one"), 0)).toBeGreaterThan(0);
	expect(query).toHaveBeenCalledTimes(2);
});

it("saves and loads share the connections that the server allows", async () => {
	await open();
	const admin = await connect();
	await admin.query(
		"CREATE USER few PASSWORD 'secret' CONNECTION LIMIT 2; GRANT pg_read_all_data, pg_write_all_data TO few",
	);
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	const store = await openPostgresStore(
		Object.assign(new URL(postgres.uri), { username: "few", password: "secret" }).href,
	);
	onTestFinished(() => store.close());
	const names = Array.from({ length: 500 }, (_, at) => `few ${at}`);
	const revisions = await Promise.all(names.map((name) => store.save(name, Buffer.from(name), 0)));
	expect(await Promise.all(names.map(async (name) => (await store.load(name))?.revision))).toEqual(revisions);
	expect(warn.mock.calls).toEqual([
		[expect.stringContaining('too many connections for role "few"'), expect.anything()],
	]);
	expect(JSON.stringify(warn.mock.calls)).not.toContain("secret");
});

it("the error names the remedy if others hold all connections of the role", async () => {
	await (await connect()).query("CREATE USER none_left PASSWORD 'secret' CONNECTION LIMIT 0");
	using _ = vi.spyOn(process, "emitWarning").mockReturnValue();
	const address = Object.assign(new URL(postgres.uri), { username: "none_left", password: "secret" });
	await expect(openPostgresStore(address.href)).rejects.toMatchObject({
		code: "53300",
		isActorStoreOutage: true,
		message: expect.stringMatching(/^the actor store .*too many connections.*workflow store.*CONNECTION LIMIT/),
	});
});

it("a read-only server is an outage", async () => {
	await open();
	const saved = (await open("default_transaction_read_only=on")).save("standby", Buffer.from("one"), 0);
	await expect(saved).rejects.toMatchObject({ code: "25006", isActorStoreOutage: true });
});

it.for([
	["statement_timeout", "57014"],
	["lock_timeout", "55P03"],
])("a save that exceeds the server's %s is an outage", async ([setting, code]) => {
	const revision = await (await open()).save(setting!, Buffer.from("one"), 0);
	const store = await open(`${setting}=1000`);
	await lock(setting!);
	const saved = store.save(setting!, Buffer.from("two"), revision!);
	await expect(saved).rejects.toMatchObject({ code, isActorStoreOutage: true });
});

async function connect() {
	const client = new pg.Client(postgres.uri);
	await client.connect();
	onTestFinished(() => client.end());
	return client;
}

/** Changes the state in a transaction that stays open. */
async function lock(name: string) {
	const client = await connect();
	await client.query("BEGIN");
	await client.query("UPDATE skein_states SET revision = nextval('skein_revisions') WHERE name = $1", [name]);
	return client;
}
