/**
 * The thread that owns the SQLite file with the states of actors, because the disk and other processes can block it. Concurrent requests
 * share one commit.
 */
import { mkdirSync } from "node:fs";
import { dirname } from "node:path";
import { parentPort, workerData } from "node:worker_threads";
import {
	type Database,
	errorMessage,
	fullDiskHint,
	guardLog,
	inOneCommit,
	networkOf,
	openSqlite,
	receiveRequests,
} from "@skein/kernel";

export interface StoreRequest {
	readonly number: number;
	readonly name: string;
	/** True to ask for the next names after `name`. */
	readonly listsLater?: boolean;
	readonly revision?: number;
	/** With a revision and without bytes, the state is deleted. */
	readonly bytes?: Uint8Array;
}

/** `reply` is the state, or the new revision. */
export interface Reply {
	readonly number: number;
	readonly reply?: unknown;
	readonly failed?: string;
}

/** The first message of the thread. */
export type Opened = "open" | { readonly missing: boolean; readonly why: string };

/** A revision is never reused, not even for a state that was deleted. */
const TABLE = `
CREATE TABLE IF NOT EXISTS skein_states (
	revision INTEGER PRIMARY KEY AUTOINCREMENT,
	name TEXT NOT NULL UNIQUE,
	bytes BLOB NOT NULL
)`;

const port = parentPort!;

const explain = (error: unknown): string => errorMessage(error) + fullDiskHint(dirname(workerData as string));

class MissingSqliteError extends Error {}

function open(file: string): Database {
	const directory = dirname(file);
	mkdirSync(directory, { recursive: true });
	const network = networkOf(directory);
	if (network !== undefined) throw new Error(`it is on a network file system (${network}), which would corrupt it`);
	const database = openSqlite(file, { sync: "full", missing: (reason) => new MissingSqliteError(reason) });
	database.exec(TABLE);
	return database;
}

function serve(file: string): void {
	const database = open(file);
	const checkLog = guardLog(file);
	const find = database.prepare("SELECT revision, bytes FROM skein_states WHERE name = ?");
	const remove = database.prepare("DELETE FROM skein_states WHERE name = ? AND revision = ? RETURNING revision");
	const add = database.prepare("INSERT INTO skein_states (name, bytes) VALUES (?, ?) RETURNING revision");
	const list = database.prepare("SELECT name FROM skein_states WHERE name > ? ORDER BY name LIMIT 1000");
	const handle = ({ name, listsLater, revision, bytes }: StoreRequest): unknown => {
		if (listsLater === true) return (list.all(name) as { readonly name: string }[]).map((row) => row.name);
		const [found] = find.all(name) as { readonly revision: number; readonly bytes: Uint8Array }[];
		if (revision === undefined) return found;
		if ((found?.revision ?? 0) !== revision) return undefined;
		remove.all(name, revision);
		return bytes === undefined ? 0 : (add.all(name, bytes) as { readonly revision: number }[])[0]!.revision;
	};
	const handleAll = (requests: readonly StoreRequest[]): readonly Reply[] => {
		try {
			return inOneCommit(database, () =>
				requests.map((request) => ({ number: request.number, reply: handle(request) })),
			);
		} catch (error) {
			const failed = explain(error);
			return requests.map(({ number }) => ({ number, failed }));
		}
	};
	let waiting: StoreRequest[] = [];
	receiveRequests((message: StoreRequest | "close") => {
		if (message === "close") {
			database.close();
			port.close();
		} else if (waiting.push(message) === 1) {
			setImmediate(() => {
				const requests = waiting;
				waiting = [];
				checkLog();
				const replies = handleAll(requests);
				checkLog();
				for (const reply of replies) port.postMessage(reply);
			});
		}
	});
}

try {
	serve(workerData as string);
	port.postMessage("open");
} catch (error) {
	port.postMessage({ missing: error instanceof MissingSqliteError, why: explain(error) });
	port.close();
}
