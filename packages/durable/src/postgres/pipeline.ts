/** Sends several statements to PostgreSQL in one round trip. */
import type { Socket } from "node:net";
import type { PostgresClient } from "@skein/kernel/postgres-pool";
import { type PreparedStatements, UNNAMED } from "./prepared-statements.js";
import type { TransferWatch, Upload } from "./transfer-watch.js";
import { type Parameter, parserOf, type Scalar } from "./wire-values.js";

export interface Statement {
	readonly text: string;
	readonly parameters?: readonly Parameter[];
}

export type Row = Record<string, Scalar>;

/**
 * The server's idle timeout runs only until the first message of a round trip has arrived whole. A node that froze later in a long
 * write would hold its locks. So a round trip either fits in the socket's buffer, or has its large message first.
 */
const MAX_ROUND_TRIP_BYTES = 128 * 1024;

export interface SendOptions {
	readonly transfers?: TransferWatch | undefined;
	/** Without it, the statements are unnamed and leave nothing behind in the connection. */
	readonly prepared?: PreparedStatements | undefined;
}

/** Returns the rows of each statement. After an error, the later ones do not run. Several statements need a `BEGIN`. */
export async function sendAll(
	client: PostgresClient,
	statements: readonly Statement[],
	{ transfers, prepared }: SendOptions = {},
): Promise<Row[][]> {
	const results: Row[][] = [];
	let steps: Step[] = [];
	let bytes = 0;
	const flush = async (): Promise<void> => {
		try {
			if (steps.length > 0) results.push(...(await roundTrip(client, steps, transfers)));
		} catch (error) {
			prepared?.forget(steps.flatMap(({ name, parse }) => (parse ? [name] : [])));
			throw error;
		}
		steps = [];
		bytes = 0;
	};
	for (const statement of statements) {
		const size = (statement.parameters ?? []).reduce((sum, { value }) => sum + (value?.length ?? 0), 0);
		if (size > MAX_ROUND_TRIP_BYTES) {
			steps.push({ name: "", parse: statement });
			await flush();
			steps.push({ name: "", run: statement, isLarge: true });
			continue;
		}
		const sent = size + statement.text.length;
		if (bytes + sent > MAX_ROUND_TRIP_BYTES) await flush();
		const { name, isParsed } = prepared?.nameOf(statement.text, statement.parameters) ?? UNNAMED;
		steps.push(isParsed ? { name, run: statement } : { name, parse: statement, run: statement });
		bytes += sent;
	}
	await flush();
	return results;
}

interface Step {
	readonly name: string;
	readonly parse?: Statement;
	readonly run?: Statement;
	readonly isLarge?: true;
}

/** What `pg` passes to a custom query, as it does for `pg-cursor`. */
interface Connection {
	readonly stream: Pick<Socket, "cork" | "uncork" | "on" | "off">;
	parse(message: { name: string; text: string; types: readonly number[] }): void;
	bind(message: { statement: string; values: readonly Parameter["value"][] }): void;
	describe(message: { type: "P" }): void;
	execute(message: object): void;
	flush(): void;
	sync(): void;
	once(event: "bindComplete", listener: () => void): void;
}

function roundTrip(
	client: PostgresClient,
	steps: readonly Step[],
	transfers: TransferWatch | undefined,
): Promise<Row[][]> {
	return new Promise((resolve, reject) => {
		const results: Row[][] = [];
		let rows: Row[] = [];
		let columns: (readonly [name: string, parse: (text: string) => Scalar])[] = [];
		let upload: Upload | undefined;
		let heartbeats: Heartbeats | undefined;
		const query = {
			// `pg` wraps this function to end its timer, if the address sets `query_timeout`.
			callback(error?: Error): void {
				upload?.end(error);
				heartbeats?.stop();
				// The next query would take the response to a heartbeat for its own.
				if (error && heartbeats?.pending) client.connection.stream.destroy();
				if (error) reject(error);
				else resolve(results);
			},
			submit(connection: Connection): void {
				// It is submitted again only to receive the response to a heartbeat.
				if (heartbeats !== undefined) return;
				if (transfers !== undefined) heartbeats = sendHeartbeats(connection, transfers.beginDownload());
				connection.stream.cork();
				for (const { name, parse, run, isLarge } of steps) {
					if (parse)
						connection.parse({ name, text: parse.text, types: (parse.parameters ?? []).map(({ type }) => type) });
					if (run === undefined) continue;
					connection.bind({ statement: name, values: (run.parameters ?? []).map(({ value }) => value) });
					// The server confirms the arrival of a large value before it runs the statement.
					if (isLarge && transfers !== undefined) {
						upload = transfers.beginUpload();
						connection.once("bindComplete", upload.arrived);
						connection.flush();
					}
					connection.describe({ type: "P" });
					connection.execute({});
				}
				connection.sync();
				connection.stream.uncork();
			},
			handleRowDescription({ fields }: { fields: readonly { name: string; dataTypeID: number }[] }): void {
				columns = fields.map(({ name, dataTypeID }) => [name, parserOf(dataTypeID)]);
			},
			handleDataRow({ fields }: { fields: readonly (string | null)[] }): void {
				const row: Row = {};
				for (const [index, [name, parse]] of columns.entries()) {
					const text = fields[index] ?? null;
					row[name] = text === null ? null : parse(text);
				}
				rows.push(row);
			},
			handleCommandComplete(): void {
				results.push(rows);
				rows = [];
			},
			handleError: (error: Error): void => query.callback(error),
			handleReadyForQuery(): void {
				if (heartbeats?.pending) {
					heartbeats.stop();
					heartbeats.pending -= 1;
					client.query(query);
				} else query.callback();
			},
		};
		client.query(query);
	});
}

interface Heartbeats {
	/** How many responses to them have not arrived. */
	pending: number;
	stop(): void;
}

/**
 * The server's idle timeout starts when it has written a response, of which megabytes may still be in buffers. Each `Sync` restarts it,
 * so it ends a transaction only if the node receives nothing, or is frozen.
 */
function sendHeartbeats(connection: Connection, isDue: () => boolean): Heartbeats {
	let isStopped = false;
	const onData = (): void => {
		// The listener of `pg` comes first, and these bytes may have ended the round trip.
		if (isStopped || !isDue()) return;
		heartbeats.pending += 1;
		connection.sync();
	};
	const heartbeats: Heartbeats = {
		pending: 0,
		stop() {
			isStopped = true;
			connection.stream.off("data", onData);
		},
	};
	connection.stream.on("data", onData);
	return heartbeats;
}
