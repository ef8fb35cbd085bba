/** The thread that has the file with the runs. */
import { parentPort, workerData } from "node:worker_threads";
import { realClock, realDate, receiveRequests } from "@skein/kernel";
import { type DatabaseOptions, openBell, openDatabase } from "./open-folder.js";
import { RunTable } from "./run-table.js";
import { type Asked, TableHost, type Told, told } from "./table-host.js";

export interface ThreadData extends DatabaseOptions {
	/** Milliseconds. */
	readonly lease: number;
	/** Milliseconds. */
	readonly keep: number;
}

/** In milliseconds. Other processes can be overheard, and leases end without anybody saying so. */
const LOOK = 1_000;
const PRUNE = 60_000;

const port = parentPort!;
const options = workerData as ThreadData;

function serve(): void {
	const database = openDatabase(options);
	const table = new RunTable(database, realDate);
	const bell = openBell(options.folder, () => host.look());
	const tell = (message: Told): void => port.postMessage(message);
	const host = new TableHost({ database, table, lease: options.lease, tell, wakeOthers: bell.ring });
	let pruned = Number.NEGATIVE_INFINITY;
	const lookAgain = (): void => {
		try {
			host.look();
			if (realClock.now() - pruned < PRUNE) return;
			pruned = realClock.now();
			host.prune(options.keep);
		} catch {
			// Another process has the file for long. The next look comes soon.
		} finally {
			realClock.schedule(LOOK, lookAgain);
		}
	};
	receiveRequests((asked: Asked | "close") => {
		if (asked !== "close") return host.accept(asked);
		bell.close();
		database.close();
		port.close();
	});
	port.postMessage("open");
	lookAgain();
}

try {
	serve();
} catch (error) {
	port.postMessage(told(error));
	port.close();
}
