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
	const idle = new pg.Client(postgres.uri);
	await idle.connect();
	const closed = once(idle, "error");
	await idle.on("error", () => undefined).query("SET idle_session_timeout = 1");
	using query = vi.spyOn(pg.Pool.prototype, "query").mockRejectedValueOnce((await closed)[0]);
	expect(await store.save("idle", Buffer.from("one"), 0)).toBeGreaterThan(0);
	expect(query).toHaveBeenCalledTimes(2);
});

it("a read-only server is an outage", async () => {
	await open();
	const saved = (await open("default_transaction_read_only=on")).save("standby", Buffer.from("one"), 0);
	await expect(saved).rejects.toMatchObject({ code: "25006", isActorStoreOutage: true });
});

/** Changes the state in a transaction that stays open. */
async function lock(name: string) {
	const client = new pg.Client(postgres.uri);
	await client.connect();
	onTestFinished(() => client.end());
	await client.query("BEGIN");
	await client.query("UPDATE skein_states SET revision = nextval('skein_revisions') WHERE name = $1", [name]);
	return client;
}
