/** Fills a store with copies of the finished and the sleeping run that `skein.ts` has stored. No process may have it open. */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { postgresProgram } from "./servers.js";

/** Adds `count` copies of each of the two runs. */
export function fillStore(address: string, count: number): void {
	const total = address.startsWith("file:") ? fillDirectory(address.slice(5), count) : fillPostgres(address, count);
	if (total !== 2 * count + 2) throw new Error(`${address} has ${total} runs, and should have ${2 * count + 2}`);
}

function fillDirectory(directory: string, count: number): number {
	const database = new DatabaseSync(join(directory, "runs.sqlite"));
	const columns = database.prepare("SELECT name FROM pragma_table_info('runs')").all();
	const names = columns.map(({ name }) => String(name));
	database.exec("PRAGMA cache_size = -1000000");
	database.exec(copyRuns("runs", names, "lower(hex(randomblob(32)))", count));
	database.exec("PRAGMA wal_checkpoint(TRUNCATE)");
	const [row] = database.prepare("SELECT count(*) AS total FROM runs").all();
	database.close();
	return Number(row!.total);
}

function fillPostgres(address: string, count: number): number {
	const ask = (sql: string): string =>
		execFileSync(postgresProgram("psql"), [address, "-XAtqc", sql], { encoding: "utf8" }).trim();
	const names = ask(
		"SELECT column_name FROM information_schema.columns WHERE table_schema = 'skein' AND table_name = 'runs'",
	).split("\n");
	ask(copyRuns("skein.runs", names, "encode(sha256((id || n)::bytea), 'hex')", count));
	// A store that has grown over days has had both, and they must not start during a round.
	ask("VACUUM ANALYZE skein.runs");
	ask("CHECKPOINT");
	return Number(ask("SELECT count(*) FROM skein.runs"));
}

/** Each copy has a random id, as a run with a key has, and is due a millisecond after the one before. */
function copyRuns(table: string, columns: readonly string[], id: string, count: number): string {
	const same = columns.filter((name) => !["seq", "id", "due"].includes(name)).join(", ");
	return `WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < ${count})
		INSERT INTO ${table} (id, due, ${same}) SELECT ${id}, due + n, ${same} FROM numbers CROSS JOIN ${table}`;
}
