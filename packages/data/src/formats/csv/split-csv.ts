/**
 * Splits a CSV file, and determines for each range whether its first line is inside a quoted field.
 *
 * The lines just before a boundary are scanned from both possible states. If both scans end in the same state, that is
 * the state at the boundary; one ordinary quoted field is enough for this. Otherwise the scan starts at the previous
 * boundary, whose state is known.
 */
import { freeChunk, readText } from "@skein/files";
import type { Split, Splitting } from "../format.js";
import type { ReadCsvOptions } from "../options.js";
import { splitText } from "../read-lines.js";
import { type Layout, readLayout } from "./layout.js";
import { endsInQuotes } from "./row-scanner.js";

export interface CsvSplit {
	readonly layout: Layout;
	readonly beginsInQuotes: boolean;
}

interface CsvRange extends Split {
	readonly split: CsvSplit;
}

const WINDOW_BYTES = 16 * 1024;
const MAX_CHARACTER_BYTES = 4;

export async function* splitCsv(splitting: Splitting<ReadCsvOptions>): AsyncGenerator<Split> {
	const { file, options } = splitting;
	const layout = await readLayout(file, options);
	if (layout === undefined) return yield { start: 0, end: file.size };
	let previous: CsvRange | undefined;
	for await (const { end } of splitText(splitting)) {
		if (end < Math.min(file.size, afterHeader(layout))) continue;
		const beginsInQuotes = previous !== undefined && layout.quotes && (await rangeEndsInQuotes(splitting, previous));
		previous = { start: previous?.end ?? 0, end, split: { layout, beginsInQuotes } };
		yield previous;
	}
}

/** A byte offset that is past the byte-order mark and the header. The first range reaches at least this far. */
const afterHeader = ({ offset }: Layout): number => (offset + 1) * MAX_CHARACTER_BYTES;

async function rangeEndsInQuotes(splitting: Splitting<ReadCsvOptions>, range: CsvRange): Promise<boolean> {
	const { file, options, signal } = splitting;
	const { start, end, split } = range;
	const { layout } = split;
	const read = (start: number, end: number) => readText(file, { encoding: options.encoding, start, end, once: true });
	const near = Math.max(afterHeader(layout), end - WINDOW_BYTES, Math.floor((start + end) / 2));
	let window = "";
	for await (const text of read(near, end)) window += text;
	const [ifInside, ifOutside] = [endsInQuotes(window, layout, true), endsInQuotes(window, layout, false)];
	if (ifInside === ifOutside) return ifInside;
	let isInside = split.beginsInQuotes;
	// If no line begins in the window, an earlier one extends past the bytes that are searched.
	if (window === "" || (await hasQuoteByte(splitting, range))) {
		let header = start === 0 ? layout.offset : 0;
		for await (const text of read(start, near)) {
			signal.throwIfAborted();
			isInside = endsInQuotes(text.slice(header), layout, isInside);
			header = Math.max(0, header - text.length);
		}
	}
	return isInside ? ifInside : ifOutside;
}

/** Many times faster than decoding. A quote contains this byte in every supported encoding. */
async function hasQuoteByte({ file, signal }: Splitting<object>, { start, end }: Split): Promise<boolean> {
	for await (const chunk of file.chunks(start, end, true)) {
		signal.throwIfAborted();
		if (Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length).includes(0x22)) return true;
		freeChunk(chunk);
	}
	return false;
}
