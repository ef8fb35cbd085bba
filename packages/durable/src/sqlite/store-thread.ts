/** The thread that has the file with the runs, because the disk and other processes can make it wait. */
import { randomUUID } from "node:crypto";
import { join } from "node:path";
import { parentPort, workerData } from "node:worker_threads";
import { guardLog, realClock, realDate, receiveRequests } from "@skein/kernel";
import type { Answer, Exchange, News, Outcome, Request, StoreTimes } from "../sql/exchange.js";
import { type DatabaseOptions, FILE, flushAhead, openBell, openDatabase } from "./open-folder.js";
import { SqliteHost, storeError } from "./sqlite-host.js";

export type ThreadData = DatabaseOptions & StoreTimes;

export type Asked = { readonly number: number } & (
	| { readonly exchange: Exchange }
	| { readonly reads: readonly Request[] }
);

/** The answer with the number 0 says whether the file could be opened. News are in JSON, as they are stored. */
export type Told = Answer | { readonly news: readonly string[] };

/** In milliseconds. The bell may not be heard. */
const LOOK = 1_000;
/** How many rows the table `news` keeps at least. A process that falls further behind looks at all its runs. */
const KEPT_NEWS = 256;

const ALL = JSON.stringify({ hasWork: true, changed: "all" } satisfies News);

interface NewsRow {
	readonly number: number;
	readonly origin: string;
	readonly body: string;
}

const port = parentPort!;
const options = workerData as ThreadData;
const tell = (told: Told): void => port.postMessage(told);

function tellError(number: number, error: unknown): void {
	const { code, message } = storeError(error);
	tell({ number, error: { code, message } });
}

const hasNews = ({ news }: Outcome): boolean => news.hasWork || news.changed.length > 0;

function serve(): void {
	const database = openDatabase(options);
	let checkLog = guardLog(join(options.folder, FILE));
	const origin = randomUUID();
	const host = new SqliteHost({ ...options, database, now: realDate, beforeCommit: storeNews });
	const lastNews = (): number => host.all<NewsRow>("SELECT coalesce(max(number), 0) AS number FROM news")[0]!.number;
	let heard = lastNews();
	let stored = 0;

	function storeNews(outcome: Outcome): void {
		if (!hasNews(outcome)) return;
		host.all("INSERT INTO news (origin, body) VALUES (?, ?)", origin, JSON.stringify(outcome.news));
		if (stored++ % 64 === 0) host.all("DELETE FROM news WHERE number < ?", lastNews() - KEPT_NEWS);
	}

	function readNews(): void {
		let rows: NewsRow[];
		try {
			rows = host.all<NewsRow>(
				"SELECT number, iif(origin = ?, '', body) AS body FROM news WHERE number > ? ORDER BY number",
				origin,
				heard,
			);
		} catch {
			// The next look reads them, and a request that fails for the same reason reports it.
			return;
		}
		if (rows.length === 0) return;
		const hasGap = rows[0]!.number > heard + 1;
		heard = rows.at(-1)!.number;
		const news = hasGap ? [ALL] : rows.flatMap(({ body }) => (body === "" ? [] : [body]));
		if (news.length > 0) tell({ news });
	}

	const bell = openBell(options.folder, readNews);
	const countWrites = flushAhead(options.folder);
	const lookAgain = (): void => {
		checkLog();
		readNews();
		realClock.schedule(LOOK, lookAgain);
	};

	async function answer(asked: Asked): Promise<void> {
		const { number } = asked;
		checkLog();
		if ("reads" in asked) return tell({ number, value: await host.read(asked.reads) });
		const outcome = await host.exchange(asked.exchange);
		if (outcome.hasWritten) checkLog();
		if (hasNews(outcome)) bell.ring();
		tell({ number, value: outcome });
		countWrites(outcome.answers.length);
	}

	receiveRequests((asked: Asked | "close") => {
		if (asked !== "close") return void answer(asked).catch((error: unknown) => tellError(asked.number, error));
		// The last process that closes the file deletes its log, and requests may still follow.
		checkLog = () => undefined;
		bell.close();
		database.close();
		port.close();
	});
	tell({ number: 0 });
	lookAgain();
}

try {
	serve();
} catch (error) {
	tellError(0, error);
	port.close();
}
