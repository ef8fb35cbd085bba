/** The thread that owns the database file. It is not the main thread, because the disk and other processes can block it. */
import { randomUUID } from "node:crypto";
import { join } from "node:path";
import { parentPort, workerData } from "node:worker_threads";
import { fullDiskHint, guardLog, realClock, realDate, receiveRequests } from "@skein/kernel";
import { CONTROL_WRITES } from "../sql/control-writes.js";
import type { Exchange, Outcome, Reply, Request, StoreTimes } from "../sql/exchange.js";
import type { FlatMessage } from "./flat-message.js";
import { type DatabaseOptions, FILE, flushAhead, openDatabase, openDoorbell } from "./open-directory.js";
import { packOutcome, unpackExchange } from "./pack-exchange.js";
import { packHints } from "./pack-hints.js";
import { SqliteHost, storeError } from "./sqlite-host.js";

export type ThreadData = DatabaseOptions & StoreTimes;

export type ThreadRequest = { readonly number: number } & (
	| { readonly exchange: FlatMessage }
	| { readonly reads: readonly Request[] }
);

/** The reply with the number 0 says whether the file could be opened. Hints are packed, as they are stored. */
export type ThreadMessage = Reply | { readonly hints: readonly string[] } | { readonly uncommitted: Outcome };

/** A ring of the doorbell can be missed. */
const POLL_INTERVAL_MS = 1_000;
/** How many rows the table `news` keeps at least. A process that falls further behind polls all its runs. */
const RETAINED_HINTS = 256;

const ALL = packHints({ hasWork: true, changed: "all" });

interface HintRow {
	readonly number: number;
	readonly origin: string;
	readonly body: string;
}

const port = parentPort!;
const options = workerData as ThreadData;
const post = (message: ThreadMessage): void => port.postMessage(message);

function replyWithError(number: number, error: unknown): void {
	const { code, message } = storeError(error);
	post({ number, error: { code, message: message + fullDiskHint(options.directory) } });
}

const hasHints = ({ hints }: Outcome): boolean => hints.hasWork || hints.changed.length > 0;

function serve(): void {
	const database = openDatabase(options);
	let checkLog = guardLog(join(options.directory, FILE));
	const origin = randomUUID();
	const host = new SqliteHost({ ...options, database, now: realDate, beforeCommit });
	const lastHintNumber = (): number =>
		host.all<HintRow>("SELECT coalesce(max(number), 0) AS number FROM news")[0]!.number;
	let lastRead = lastHintNumber();
	let stored = 0;

	function beforeCommit(outcome: Outcome, { requests }: Exchange): void {
		// These writes must not be repeated, so their outcome must outlive this thread. Other exchanges save the message.
		if (requests.some(({ operation }) => operation in CONTROL_WRITES)) post({ uncommitted: outcome });
		if (!hasHints(outcome)) return;
		host.all("INSERT INTO news (origin, body) VALUES (?, ?)", origin, packHints(outcome.hints));
		if (stored++ % 64 === 0) host.all("DELETE FROM news WHERE number < ?", lastHintNumber() - RETAINED_HINTS);
	}

	function readHints(): void {
		let rows: HintRow[];
		try {
			rows = host.all<HintRow>(
				"SELECT number, iif(origin = ?, '', body) AS body FROM news WHERE number > ? ORDER BY number",
				origin,
				lastRead,
			);
		} catch {
			// The next poll reads them, and a request that fails for the same reason reports it.
			return;
		}
		if (rows.length === 0) return;
		const hasGap = rows[0]!.number > lastRead + 1;
		lastRead = rows.at(-1)!.number;
		const hints = hasGap ? [ALL] : rows.flatMap(({ body }) => (body === "" ? [] : [body]));
		if (hints.length > 0) post({ hints });
	}

	const doorbell = openDoorbell(options.directory, readHints);
	const countWrites = flushAhead(options.directory);
	const pollAgain = (): void => {
		checkLog();
		readHints();
		realClock.schedule(POLL_INTERVAL_MS, pollAgain);
	};

	async function respond(request: ThreadRequest): Promise<void> {
		const { number } = request;
		checkLog();
		if ("reads" in request) return post({ number, value: await host.read(request.reads) });
		const outcome = await host.exchange(unpackExchange(request.exchange));
		if (outcome.hasWritten) checkLog();
		if (hasHints(outcome)) doorbell.ring();
		post({ number, value: packOutcome(outcome) });
		countWrites(outcome.replies.length);
	}

	receiveRequests((request: ThreadRequest | "close") => {
		if (request !== "close")
			return void respond(request).catch((error: unknown) => replyWithError(request.number, error));
		// The last process that closes the file deletes its log, and requests may still follow.
		checkLog = () => undefined;
		doorbell.close();
		database.close();
		port.close();
	});
	post({ number: 0 });
	pollAgain();
}

try {
	serve();
} catch (error) {
	replyWithError(0, error);
	port.close();
}
