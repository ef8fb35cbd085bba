/** The store `memory:`, which the simulator uses too. It is an SQLite database in this thread, which the nodes of the process share. */
import { type Clock, type Database, openSqliteInMemory, SkeinError } from "@skein/kernel";
import type { RunStore } from "../run-store.js";
import type { ChangeHints, SqlLink, StoreTimes } from "../sql/exchange.js";
import { SqlStore } from "../sql/sql-store.js";
import { CREATE_TABLES, SqliteHost } from "./sqlite-host.js";

/** How messages get from a node to the store and back. A simulated node has a way that takes time, and that ends with it. */
export interface StoreRoad {
	readonly isOpen: boolean;
	toStore(deliver: () => void): void;
	toNode(deliver: () => void): void;
}

const DIRECT: StoreRoad = { isOpen: true, toStore: (deliver) => deliver(), toNode: (deliver) => deliver() };

export interface RunMemoryOptions extends StoreTimes {
	/** The date in milliseconds since 1970, which may differ from that of the nodes. */
	readonly now: () => number;
}

interface Guest {
	readonly road: StoreRoad;
	listener: (hints: ChangeHints) => void;
}

export class RunMemory {
	readonly #options: RunMemoryOptions;
	readonly #database: Database;
	readonly #host: SqliteHost;
	readonly #guests = new Set<Guest>();

	/** @throws SKEIN_DURABLE_UNCONFIGURED */
	constructor(options: RunMemoryOptions) {
		this.#options = options;
		this.#database = openSqliteInMemory(missing);
		this.#database.exec(CREATE_TABLES);
		this.#host = new SqliteHost({ ...options, database: this.#database });
	}

	/** @param clock that of the node */
	async open(clock: Clock, road: StoreRoad = DIRECT): Promise<RunStore> {
		return new SqlStore({ ...this.#options, link: this.#connect(road), clock });
	}

	#connect(road: StoreRoad): SqlLink {
		const guest: Guest = { road, listener: () => undefined };
		this.#guests.add(guest);
		const request = <T>(query: () => Promise<T>): Promise<T> =>
			new Promise((resolve, reject) =>
				road.toStore(() => {
					query().then(
						(reply) => road.toNode(() => resolve(reply)),
						(error: unknown) => road.toNode(() => reject(error)),
					);
				}),
			);
		return {
			exchange: (exchange) =>
				request(async () => {
					const outcome = await this.#host.exchange(exchange);
					this.#notifyOthers(guest, outcome.hints);
					return outcome;
				}),
			read: (requests) => request(() => this.#host.read(requests)),
			onHints(listener) {
				guest.listener = listener;
			},
			close: async () => void this.#guests.delete(guest),
		};
	}

	#notifyOthers(from: Guest, hints: ChangeHints): void {
		if (!hints.hasWork && hints.changed.length === 0) return;
		for (const guest of this.#guests) {
			if (!guest.road.isOpen) this.#guests.delete(guest);
			else if (guest !== from) guest.road.toNode(() => guest.listener(hints));
		}
	}
}

function missing(reason: string): SkeinError {
	return new SkeinError("SKEIN_DURABLE_UNCONFIGURED", `workflows in memory need SQLite, but ${reason}`);
}
