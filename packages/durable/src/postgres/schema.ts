/** The tables of the store in PostgreSQL: their SQL, and how the first node creates them. */
import { SkeinError, withoutStack } from "@skein/kernel";
import { storeAt } from "@skein/kernel/database-client";
import { type ColumnType, INDEXES, TABLES, type Table } from "../sql/tables.js";
import type { Session } from "./session.js";

export const DEFAULT_SCHEMA = "skein";

/** A database and its schema, as a connection has found them. */
export interface StoreIdentity {
	/** Random, and stored in `settings`. */
	readonly id: string;
	readonly database: string;
}

/**
 * Returns the SQL that creates the tables of the workflow store, for teams that run their migrations by hand. Run it in one transaction.
 * @throws SKEIN_CONFIG_INVALID for a wrong name
 */
export const schemaSql = (schema: string = DEFAULT_SCHEMA): string =>
	[createSchema(checkSchema(schema)), ...migrations(schema).flat(), ...settingsOf(schema)]
		.map((statement) => `${statement};\n`)
		.join("");

/** @throws SKEIN_CONFIG_INVALID */
export function schemaOf(address: string): string {
	const query = address.includes("?") ? address.slice(address.lastIndexOf("?")) : "";
	return checkSchema(new URLSearchParams(query).get("schema") ?? DEFAULT_SCHEMA);
}

/** Replaces the prefix `skein.` of the tables in a statement. */
export const inSchema = (sql: string, schema: string): string => sql.replace(/\bskein\./g, `"${schema}".`);

/**
 * Creates or migrates the tables if that is needed. Otherwise it needs no right to create anything.
 * @throws SKEIN_DURABLE_FORMAT, SKEIN_CONFIG_INVALID
 */
export async function prepareSchema(session: Session, address: string): Promise<StoreIdentity> {
	const schema = schemaOf(address);
	const store = storeAt(address, "durable.store");
	let found = await inspect(session, schema);
	if (!["UTF8", "SQL_ASCII"].includes(found.encoding))
		throw invalid(`${store} has the encoding ${found.encoding}, which cannot hold every key: use a database with UTF8`);
	if (found.format < FORMAT_VERSION || found.id === undefined) {
		session.defer({ text: `SELECT pg_advisory_xact_lock(${MIGRATION_LOCK})` });
		found = await inspect(session, schema);
	}
	if (!(found.format <= FORMAT_VERSION)) {
		const message = `${store} has format ${found.format}, and this release reads format ${FORMAT_VERSION}: upgrade Skein`;
		throw withoutStack(new SkeinError("SKEIN_DURABLE_FORMAT", message));
	}
	if (found.format < FORMAT_VERSION || found.id === undefined) {
		if (found.format === 0 && found.hasOtherTables)
			throw invalid(
				`${store} has other tables in its schema ${schema}: add \`?schema=\` and a new name to its address`,
			);
		const missing = [
			...(found.hasSchema ? [] : [createSchema(schema)]),
			...migrations(schema).slice(found.format).flat(),
		];
		session.defer(...[...missing, ...settingsOf(schema)].map((text) => ({ text })));
		found = await inspect(session, schema);
	}
	await session.commit();
	return { id: found.id!, database: found.database };
}

const FORMAT_VERSION = 1;
/** The number has no meaning. */
const MIGRATION_LOCK = 5392018;

const TYPES: Readonly<Record<ColumnType, string>> = {
	serial: "bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY",
	integer: "bigint NOT NULL",
	text: 'text COLLATE "C" NOT NULL',
	bytes: "bytea",
};

/** Transactions of applications only insert here, so they hold no lock that a node needs. */
const INBOX: Table = { columns: { seq: "serial", since: "integer", run: "text", args: "bytes" }, unique: [] };

/** Dead rows gather at the head of a queue however large its table is. Truncating would lock the table. */
const VACUUM = [
	"autovacuum_vacuum_scale_factor = 0",
	"autovacuum_vacuum_threshold = 5000",
	"autovacuum_vacuum_cost_delay = 1",
	"vacuum_index_cleanup = on",
	"vacuum_truncate = false",
];

/** For each format, the statements that lead to it from the one before. */
function migrations(schema: string): readonly (readonly string[])[] {
	const tables = Object.entries<Table>({ ...TABLES, inbox: INBOX }).map(([name, { columns, unique }]) => {
		const lines = Object.entries(columns).map(([column, type]) => `${column} ${TYPES[type]}`);
		// A table without a primary key cannot be updated in a database that publishes its changes.
		const constraint = Object.values(columns).includes("serial") ? "UNIQUE" : "PRIMARY KEY";
		if (unique.length > 0) lines.push(`${constraint} (${unique.join(", ")})`);
		return `CREATE TABLE skein.${name} (\n  ${lines.join(",\n  ")}\n) WITH (${VACUUM.join(", ")})`;
	});
	return [[...tables, ...INDEXES, "CREATE SEQUENCE skein.tokens"].map((sql) => inSchema(sql, schema))];
}

const createSchema = (schema: string): string => `CREATE SCHEMA IF NOT EXISTS "${schema}"`;

const settingsOf = (schema: string): readonly string[] =>
	[
		`INSERT INTO skein.settings (name, value) VALUES ('format', '${FORMAT_VERSION}') ON CONFLICT (name) DO UPDATE SET value = excluded.value`,
		"INSERT INTO skein.settings (name, value) VALUES ('id', md5(random()::text || clock_timestamp()::text)) ON CONFLICT DO NOTHING",
	].map((sql) => inSchema(sql, schema));

interface Found {
	readonly database: string;
	readonly encoding: string;
	readonly hasSchema: boolean;
	readonly hasOtherTables: boolean;
	/** 0 without tables. */
	readonly format: number;
	readonly id: string | undefined;
}

/** Reads the catalog's tables, because `to_regclass` may read from a cache that is older than the lock. */
async function inspect(session: Session, schema: string): Promise<Found> {
	const names = [...Object.keys(TABLES), "inbox"];
	const tables = `SELECT c.oid FROM pg_class AS c JOIN pg_namespace AS n ON n.oid = c.relnamespace WHERE n.nspname = '${schema}'`;
	const [row] = await session.send<
		Record<"database" | "encoding", string> & Record<"schemas" | "tables" | "columns", number>
	>({
		text: `SELECT current_database() AS database, current_setting('server_encoding') AS encoding,
			(SELECT count(*) FROM pg_namespace WHERE nspname = '${schema}') AS schemas,
			(SELECT count(*) FROM (${tables} AND c.relname IN ('${names.join("', '")}')) AS t) AS tables,
			(SELECT count(*) FROM pg_attribute
				WHERE attrelid = (${tables} AND c.relname = 'settings') AND attname IN ('name', 'value')) AS columns`,
	});
	const { database, encoding, ...count } = row!;
	const text = inSchema("SELECT name, value FROM skein.settings WHERE name IN ('format', 'id')", schema);
	const rows = count.columns === 2 ? await session.send({ text }) : [];
	const settings = new Map(rows.map(({ name, value }) => [name, String(value)]));
	// Tables that were restored from a dump of the schema alone have no rows.
	const format = Number(settings.get("format") ?? (count.tables === names.length ? FORMAT_VERSION : 0));
	return {
		database,
		encoding,
		hasSchema: count.schemas > 0,
		hasOtherTables: count.tables > 0,
		format,
		id: settings.get("id"),
	};
}

function checkSchema(schema: string): string {
	if (/^[a-z_][a-z0-9_]{0,49}$/.test(schema)) return schema;
	throw invalid(
		"the schema of the workflow store must be a name of up to 50 lower-case letters, digits and underscores",
	);
}

const invalid = (message: string): SkeinError =>
	withoutStack(new SkeinError("SKEIN_CONFIG_INVALID", message, { details: { key: "durable.store" } }));
