// Fails over from a PostgreSQL primary to its synchronous replica, while two nodes run workflows and commits are in flight.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startPostgres, startPostgresReplica, startProxy } from "@skein/testkit";
import pg from "pg";
import { createRuntime } from "skein";
import { type DurableRun, durable } from "skein/durable";
import { expect, it, onTestFinished, type TestContext, vi } from "vitest";
import { readEvents } from "../chaos/chaos-log.js";
import { marksWorkflow } from "../chaos/functions.js";
import { NodeVictim } from "../chaos/victims.js";

const CALLERS = 20;
/** So many runs end before the failover, and so many after it. */
const RUNS = 100;

/** Adds a row to `ends` each time a run ends. */
const AUDIT = `CREATE TABLE ends (id text);
	CREATE FUNCTION note_end() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO ends VALUES (NEW.id); RETURN NULL; END';
	CREATE TRIGGER note_end AFTER UPDATE ON skein.runs FOR EACH ROW
		WHEN (NEW.state >= 4 AND (OLD.state, OLD.since) <> (NEW.state, NEW.since)) EXECUTE FUNCTION note_end()`;

/** Finds a commit of the program that waits for the replica, or behind another that does: commits with NOTIFY take turns. */
const COMMITTING = `SELECT FROM pg_stat_activity
	WHERE application_name = 'program' AND query = 'COMMIT' AND wait_event IN ('SyncRep', 'object')`;
const UNCONFIRMED = "SELECT FROM pg_stat_activity WHERE wait_event = 'SyncRep'";

async function openSql(address: string): Promise<(text: string) => Promise<unknown[]>> {
	const client = new pg.Client(address).on("error", () => undefined);
	await client.connect();
	onTestFinished(() => client.end());
	return async (text) => (await client.query(text)).rows;
}

/** `entrance` is the address that follows the primary. The replica gets its log through `replication`. */
async function startServers(context: TestContext) {
	const primary = await startPostgres();
	if (primary.missing !== undefined) context.skip(primary.missing);
	onTestFinished(() => primary.stop());
	const [entrance, replication] = [
		await startProxy(primary.uri, onTestFinished),
		await startProxy(primary.uri, onTestFinished),
	];
	const replica = await startPostgresReplica(replication.uri);
	onTestFinished(() => replica.stop());
	const [onPrimary, onReplica] = [await openSql(primary.uri), await openSql(replica.uri)];
	await onPrimary("ALTER SYSTEM SET synchronous_standby_names = '*'");
	await onPrimary("SELECT pg_reload_conf()");
	await expect.poll(() => onPrimary("SELECT sync_state FROM pg_stat_replication")).toEqual([{ sync_state: "sync" }]);
	return { primary, replica, entrance, replication, onPrimary, onReplica };
}

it.for(["have reached the replica", "are lost with the primary"] as const)(
	"every run ends once with its steps stored once, if the commits in flight at a failover %s",
	{ timeout: 300_000 },
	async (fate, context) => {
		const { primary, replica, entrance, replication, onPrimary, onReplica } = await startServers(context);
		const directory = mkdtempSync(join(tmpdir(), "skein-failover-"));
		onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
		vi.stubEnv("SKEIN_DURABLE_STORE", entrance.uri);
		onTestFinished(() => void vi.unstubAllEnvs());
		const nodes = ["a", "b"].map((name) => new NodeVictim(name, directory));
		for (const node of nodes) onTestFinished(() => node.end());
		await Promise.all(nodes.map((node) => node.start()));
		const store = `${entrance.uri}?application_name=program`;
		const runtime = await createRuntime({ pool: { threads: 0 }, durable: { store } });
		onTestFinished(() => runtime.shutdown());
		await runtime.run(() => durable.list({ status: "waiting" })[Symbol.asyncIterator]().next());
		await onPrimary(AUDIT);

		const ended: { readonly id: string; readonly run: DurableRun<string>; readonly result: string }[] = [];
		let [made, wanted] = [0, Number.POSITIVE_INFINITY];
		const call = async (): Promise<void> => {
			while (ended.length < wanted) {
				const id = `order ${made++}`;
				const run = await durable(made % 2 === 0 ? { key: id } : {}).spawnFn(marksWorkflow, directory, id, made % 30);
				ended.push({ id, run, result: await run.result() });
			}
		};
		const failOver = async (): Promise<void> => {
			await expect.poll(() => ended.length).toBeGreaterThan(RUNS);
			if (fate === "are lost with the primary") void replication.silence();
			else for (const { near } of replication.connections) near.pause();
			// The other callers may all be waiting for results.
			await Promise.all([runtime.run(call), replacePrimary()]);
		};
		const replacePrimary = async (): Promise<void> => {
			for (const query of [COMMITTING, UNCONFIRMED]) await expect.poll(() => onPrimary(query)).not.toEqual([]);
			await primary.kill();
			// The address moves first, so the processes also meet a read-only server.
			entrance.redirect(replica.uri);
			const known = entrance.connections.length;
			await expect.poll(() => entrance.connections.length).toBeGreaterThan(known + CALLERS / 2);
			expect(await onReplica("SELECT pg_promote()")).toEqual([{ pg_promote: true }]);
			wanted = ended.length + CALLERS + RUNS;
		};
		await Promise.all([failOver(), ...Array.from({ length: CALLERS }, () => runtime.run(call))]);

		expect(ended.map(({ result }) => result)).toEqual(ended.map(({ id }) => id));
		// Each run has one child.
		const ends = "SELECT state::int, (SELECT count(*)::int FROM ends WHERE ends.id = runs.id) AS ends FROM skein.runs";
		expect(await onReplica(ends)).toEqual(Array.from({ length: 2 * made }, () => ({ state: 4, ends: 1 })));
		for (const { id, run } of ended) {
			const steps = (await runtime.run(() => run.journal())).map(({ name }) => name);
			expect([id, steps.filter((name) => name === "token")]).toEqual([id, ["token"]]);
		}
		// What an attempt has seen as stored is the same in each later one, and no two attempts have one fencing token.
		const events = readEvents(directory);
		const seen = events.flatMap((event) => (event.event === "won" ? [`${event.id}: ${event.winner}`] : []));
		expect(new Set(seen).size).toBe(2 * made);
		const tokens = events.flatMap((event) => (event.event === "marked" ? [event.token] : []));
		expect(new Set(tokens).size).toBe(tokens.length);
	},
);
