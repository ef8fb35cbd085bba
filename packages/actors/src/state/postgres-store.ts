/** Stores states in a table of a PostgreSQL database, with the client `pg`. */
import { nextTurn, type StateStore, type StateWrite } from "@skein/kernel";
import { unreachable } from "@skein/kernel/database-client";
import { openQueries, type Queries } from "./postgres-queries.js";

type Pool = Queries<Row>;
interface Row {
	readonly name: string;
	readonly revision: string;
	/** In base64. */
	readonly bytes: string;
}

/** Two nodes that start together must not both create the table. The number is the lock's, and has no meaning. */
const CREATE = `
BEGIN;
SELECT pg_advisory_xact_lock(5392017);
CREATE SEQUENCE IF NOT EXISTS skein_revisions;
CREATE TABLE IF NOT EXISTS skein_states (
	name text PRIMARY KEY,
	revision bigint NOT NULL DEFAULT nextval('skein_revisions'),
	bytes bytea NOT NULL
);
COMMIT;`;

/** The rows of a batch. Their bytes come in one parameter, because `pg` sends an array as text, at twice the size. */
const WRITES = `
SELECT name, revision, substring($5::bytea FROM start FOR size) AS bytes
FROM unnest($1::text[], $2::bigint[], $3::int[], $4::int[]) AS w (name, revision, start, size)`;
/** Both statements take their locks in the order of the names, so that the batches of two nodes cannot deadlock. */
const INSERT_MANY = `
INSERT INTO skein_states (name, bytes) SELECT name, bytes FROM (${WRITES}) AS w WHERE revision = 0 ORDER BY name
ON CONFLICT DO NOTHING RETURNING name, revision::text`;
const UPDATE_MANY = `
WITH locked AS (
	SELECT s.name, w.bytes FROM skein_states AS s JOIN (${WRITES}) AS w USING (name, revision)
	WHERE s.name = ANY($1) ORDER BY s.name FOR UPDATE OF s
)
UPDATE skein_states AS s SET bytes = locked.bytes, revision = nextval('skein_revisions')
FROM locked WHERE s.name = locked.name AND s.name = ANY($1) RETURNING s.name, s.revision::text`;
/** One statement, so that a batch which fails has written nothing. */
const INSERT_AND_UPDATE_MANY = `
WITH inserted AS (${INSERT_MANY}), updated AS (${UPDATE_MANY}) SELECT * FROM inserted UNION ALL SELECT * FROM updated`;

const LOAD_MANY =
	"SELECT name, revision::text, encode(bytes, 'base64') AS bytes FROM skein_states WHERE name = ANY($1)";
/** Nobody knows the sizes of the states beforehand, and they all come in one response. */
const MAX_LOADS_PER_QUERY = 32;

/** The revisions of all states are counted together, so that a state which was deleted and created again gets a new one. */
export async function openPostgresStore(address: string): Promise<StateStore> {
	const pool = await openQueries<Row>(address);
	try {
		// A user who may not create tables can still use one that exists.
		const { rows } = await pool.query("SELECT 1 WHERE to_regclass('skein_states') IS NOT NULL");
		if (rows.length === 0) await pool.query(CREATE);
	} catch (error) {
		await pool.end();
		throw error instanceof Error && "severity" in error ? error : unreachable(address, error);
	}
	const revisionOf = async (text: string, values: readonly unknown[]): Promise<number | undefined> => {
		const [row] = (await pool.query(text, values)).rows;
		return row && Number(row.revision);
	};
	const findRow = batchLoads(pool);
	return {
		async load(name) {
			const row = await findRow(name);
			return row && { bytes: Buffer.from(row.bytes, "base64"), revision: Number(row.revision) };
		},
		save: (name, bytes, revision) =>
			revision === 0
				? revisionOf(
						"INSERT INTO skein_states (name, bytes) VALUES ($1, $2) ON CONFLICT DO NOTHING RETURNING revision::text",
						[name, bytes],
					)
				: revisionOf(
						"UPDATE skein_states SET bytes = $2, revision = nextval('skein_revisions') WHERE name = $1 AND revision = $3 RETURNING revision::text",
						[name, bytes, revision],
					),
		async saveMany(writes) {
			const rows = await writeAll(pool, writes);
			const revisions = new Map(rows.map(({ name, revision }) => [name, Number(revision)]));
			return writes.map(({ name }) => revisions.get(name));
		},
		async delete(name, revision) {
			if (revision === 0)
				return (await revisionOf("SELECT revision::text FROM skein_states WHERE name = $1", [name])) === undefined;
			const text = "DELETE FROM skein_states WHERE name = $1 AND revision = $2 RETURNING revision::text";
			return (await revisionOf(text, [name, revision])) !== undefined;
		},
		async *names() {
			const text = "SELECT name FROM skein_states WHERE name > $1 ORDER BY name LIMIT 1000";
			for (let last: string | undefined = ""; last !== undefined;) {
				const names: string[] = (await pool.query(text, [last])).rows.map(({ name }) => name);
				yield* names;
				last = names.at(-1);
			}
		},
		close: () => pool.end(),
	};
}

/** Returns a function that finds a row. The loads of one turn share queries, and none joins a query that was sent already. */
function batchLoads(pool: Pool): (name: string) => Promise<Row | undefined> {
	let open: { readonly names: string[]; readonly rows: Promise<readonly Row[]> } | undefined;
	const send = async (names: string[]): Promise<readonly Row[]> => {
		await new Promise<void>((resolve) => nextTurn(resolve));
		if (open?.names === names) open = undefined;
		return (await pool.query(LOAD_MANY, [names])).rows;
	};
	return async (name) => {
		if (open === undefined || open.names.length >= MAX_LOADS_PER_QUERY) {
			const names: string[] = [];
			open = { names, rows: send(names) };
		}
		open.names.push(name);
		return (await open.rows).find((row) => row.name === name);
	};
}

/** Resolves with the rows that were written. */
async function writeAll(pool: Pool, writes: readonly StateWrite[]): Promise<readonly Row[]> {
	const inserts = writes.filter(({ revision }) => revision === 0).length;
	const statement = inserts === 0 ? UPDATE_MANY : inserts === writes.length ? INSERT_MANY : INSERT_AND_UPDATE_MANY;
	const sizes = writes.map(({ bytes }) => bytes.length);
	const starts = [1];
	for (const size of sizes.slice(0, -1)) starts.push(starts.at(-1)! + size);
	const [names, revisions] = [writes.map(({ name }) => name), writes.map(({ revision }) => revision)];
	const bytes = Buffer.concat(writes.map((write) => write.bytes));
	return (await pool.query(statement, [names, revisions, starts, sizes, bytes])).rows;
}
