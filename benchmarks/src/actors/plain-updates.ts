/** Measures what the saves of actors replace: one UPDATE for each, with a pool of `pg`. */
import { startPostgres } from "@skein/testkit";
import type { Caller } from "../harness/contestant.js";

const ROWS = 200;
const UPDATE = "UPDATE counters SET count = count + 1 WHERE key = $1";

export async function open(): Promise<Caller> {
	const server = await startPostgres();
	if (server.missing !== undefined) throw new Error(server.missing);
	// The package has no types.
	const { default: pg } = await import("pg" as string);
	const pool = new pg.Pool({ connectionString: server.uri });
	await pool.query("CREATE TABLE counters (key int PRIMARY KEY, count bigint NOT NULL DEFAULT 0)");
	await pool.query(`INSERT INTO counters (key) SELECT generate_series(0, ${ROWS - 1})`);
	let next = 0;
	return {
		kind: "calls",
		call: () => pool.query(UPDATE, [next++ % ROWS]),
		accepts: (answer) => (answer as { rowCount: number }).rowCount === 1,
		async close() {
			await pool.end();
			await server.stop();
		},
	};
}
