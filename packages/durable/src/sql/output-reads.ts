/** Reads the stream and the state of a run. */
import { isReplaced } from "../run-records.js";
import type { Channel, OutputHead, OutputItem, OutputPage } from "../run-store.js";
import type { Queries } from "./database.js";
import { headOf, isOpen, type RunRow } from "./run-rows.js";
import { ITEM, STATE } from "./tables.js";

const PAGE_ITEMS = 500;
/** A page ends with the item that reaches this size. */
const PAGE_BYTES = 4 * 1024 * 1024;

type Stored = { readonly head: string; readonly bytes: Uint8Array };

const OF_RUN = "FROM skein.items WHERE run = ? AND kind = ?";
const itemOf = ({ head, bytes }: Stored): OutputItem => ({ ...(JSON.parse(head) as OutputHead), bytes });

async function rowOf(db: Queries, id: string): Promise<Pick<RunRow, "seq" | "state" | "head"> | undefined> {
	return (
		await db.all<RunRow>(`SELECT seq, state, head FROM skein.runs WHERE id = ? AND state <> ${STATE.pointer}`, id)
	)[0];
}

/** Each returns undefined for an unknown run. */
export const OUTPUT_READS = {
	/** One item, or none. */
	async lastOutput(db: Queries, id: string, channel: Channel): Promise<readonly OutputItem[] | undefined> {
		const row = await rowOf(db, id);
		const sql = `SELECT head, bytes ${OF_RUN} ORDER BY number DESC LIMIT 1`;
		return row && (await db.all<Stored>(sql, row.seq, ITEM[channel])).map(itemOf);
	},

	/** The run is read first, because its last item is stored before its end. */
	async output(
		db: Queries,
		id: string,
		from: number,
		generation: number | undefined,
	): Promise<Omit<OutputPage, "cursor"> | "open" | "ended" | undefined> {
		const row = await rowOf(db, id);
		if (row === undefined) return undefined;
		const head = headOf(row);
		if (isReplaced(head, generation)) return undefined;
		const page = <T>(columns: string, count: number): Promise<T[]> =>
			db.all<T>(
				`SELECT ${columns} ${OF_RUN} AND number >= ? ORDER BY number LIMIT ?`,
				row.seq,
				ITEM.stream,
				from,
				count,
			);
		const sizes = await page<{ size: number }>("length(bytes) AS size", PAGE_ITEMS);
		if (sizes.length === 0) return isOpen(row) ? "open" : "ended";
		let count = 0;
		for (let bytes = 0; count < sizes.length && bytes < PAGE_BYTES; count += 1) bytes += sizes[count]!.size;
		return { items: (await page<Stored>("head, bytes", count)).map(itemOf), generation: head.generation ?? 0 };
	},
};
