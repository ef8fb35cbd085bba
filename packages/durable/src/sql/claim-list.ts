/** The runs that one exchange claims. Their arguments have a limit, so that the exchange ends in time on a slow link. */
import type { Value } from "./database.js";
import type { Claim } from "./exchange.js";
import { ROW_COLUMNS, type RunRow, type RunRows } from "./run-rows.js";
import { ifSmall, STATE } from "./tables.js";

/** The last run may go beyond it. */
const MAX_BYTES = 4 * 1024 * 1024;

interface Arguments {
	readonly size: number;
	/** Null if they are large, and have not been read. */
	stored: Uint8Array | null;
}

export class ClaimList {
	readonly all: Claim[] = [];
	readonly #rows: RunRows;
	readonly #owner: string;
	/** By the `seq` of the run. */
	readonly #args = new Map<number, Arguments>();
	#bytes = 0;

	constructor(rows: RunRows, owner: string) {
		this.#rows = rows;
		this.#owner = owner;
	}

	get isFull(): boolean {
		return this.#bytes >= MAX_BYTES;
	}

	/** Locks runs that may be started, and returns as many as still fit. */
	async read(condition: string, ...values: readonly Value[]): Promise<RunRow[]> {
		const columns = `${ROW_COLUMNS}, length(args) AS size, ${ifSmall("args")} AS stored`;
		const sql = `SELECT ${columns} FROM skein.runs WHERE ${condition} FOR UPDATE SKIP LOCKED`;
		const fitting: RunRow[] = [];
		let bytes = this.#bytes;
		for (const row of await this.#rows.tx.all<RunRow & Arguments>(sql, ...values)) {
			if (bytes >= MAX_BYTES) break;
			bytes += row.size;
			this.#args.set(row.seq, row);
			fitting.push(this.#rows.adopt(row));
		}
		return fitting;
	}

	/** @param runs from `read` */
	async start(runs: readonly RunRow[]): Promise<void> {
		if (runs.length === 0) return;
		const rows = this.#rows;
		await this.#readLarge(runs.flatMap(({ seq }) => (this.#args.get(seq)!.stored === null ? [seq] : [])));
		const tokens = await rows.tx.nextTokens(runs.length);
		for (const [index, row] of runs.entries()) {
			const [isRanked, isNew] = [row.state === STATE.ranked, row.token === 0];
			const { size, stored } = this.#args.get(row.seq)!;
			this.#bytes += size;
			rows.start(row, this.#owner, tokens[index]!);
			this.all.push({ id: row.id, token: row.token, isRanked, isNew, head: row.head, args: stored! });
		}
		await rows.flush();
	}

	async #readLarge(runs: readonly number[]): Promise<void> {
		if (runs.length === 0) return;
		const sql = "SELECT seq, args FROM skein.runs WHERE seq IN (?)";
		for (const { seq, args } of await this.#rows.tx.all<{ seq: number; args: Uint8Array }>(sql, runs))
			this.#args.get(seq)!.stored = args;
	}
}
