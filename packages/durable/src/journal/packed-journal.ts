/**
 * A journal on its way from the store to the thread that replays it, which can be two threads away. Copying one string takes a
 * fraction of the time that an object and an array for each entry take.
 */
import type { JournalEntry } from "./stored-journal.js";

export interface PackedJournal {
	/** The entries. Their `bytes` are in base64, or an index into `large`. */
	readonly json: string;
	readonly large: readonly Uint8Array[];
}

const MAX_INLINE_BYTES = 256;

export function packJournal(entries: readonly JournalEntry[]): PackedJournal {
	const large: Uint8Array[] = [];
	const pack = (bytes: Uint8Array): string | number =>
		bytes.length > MAX_INLINE_BYTES ? large.push(bytes) - 1 : Buffer.from(bytes).toString("base64");
	return { json: JSON.stringify(entries.map((entry) => ({ ...entry, bytes: pack(entry.bytes) }))), large };
}

export function unpackJournal({ json, large }: PackedJournal): readonly JournalEntry[] {
	const entries = JSON.parse(json) as { bytes: string | number | Uint8Array }[];
	for (const entry of entries) {
		const { bytes } = entry;
		entry.bytes = typeof bytes === "number" ? large[bytes]! : Buffer.from(bytes as string, "base64");
	}
	return entries as JournalEntry[];
}
