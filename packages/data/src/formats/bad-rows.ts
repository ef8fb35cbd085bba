/** Reports malformed rows with their file, line and text. The lines before a range are counted only for a report. */
import { openListedFile, readLineBatches } from "@skein/files";
import { SkeinError } from "@skein/kernel";
import type { BadRow, Reading } from "./format.js";
import type { ReadLinesOptions } from "./options.js";

export interface RowProblem {
	/** Counted from 1, at the start of the range. */
	readonly line: number;
	readonly text: string;
	readonly reason: string;
	/** Set if skipping the row would lose good data. */
	readonly isFatal?: boolean;
}

const MAX_SHOWN_LENGTH = 200;
/** Counting the lines of more bytes would delay an error for too long. */
const MAX_COUNTED_BYTES = 1024 ** 3;

/** @throws SKEIN_DATA_ROW unless the rows can be skipped */
export async function reportBadRows(
	reading: Reading<ReadLinesOptions>,
	problems: readonly RowProblem[],
): Promise<void> {
	const { file, range, options, signal } = reading;
	const { address, start } = range;
	for (const { line, text, reason, isFatal = false } of problems) {
		const problem = `${reason}. The row is: ${excerpt(text)}`;
		const place = { address, encoding: options.encoding, start, line, problem };
		const row: BadRow =
			start === 0
				? { message: `${file.name}, line ${line}: ${problem}` }
				: { message: `${file.name}, line ${line} after byte ${start}: ${problem}`, place };
		if (isFatal || options.onBadRow !== "skip") throw new SkeinError("SKEIN_DATA_ROW", await locateBadRow(row, signal));
		reading.onBadRow(row);
	}
}

/** Returns the row's message with its line number in the file. This reads the file up to the row's range. */
export async function locateBadRow({ message, place }: BadRow, signal?: AbortSignal): Promise<string> {
	if (place === undefined || place.start > MAX_COUNTED_BYTES) return message;
	await using file = await openListedFile(place.address, signal);
	let { line } = place;
	for await (const lines of readLineBatches(file, { encoding: place.encoding, end: place.start, once: true })) {
		signal?.throwIfAborted();
		line += lines.length;
	}
	return `${file.name}, line ${line}: ${place.problem}`;
}

/** Shortens a file's text for a message, and escapes control characters. */
export const excerpt = (text: string): string =>
	text.slice(0, MAX_SHOWN_LENGTH).replace(/\p{Cc}/gu, (control) => JSON.stringify(control).slice(1, -1)) +
	(text.length > MAX_SHOWN_LENGTH ? "…" : "");
