/** Turns the text of CSV rows into objects, and collects the problems of malformed rows. */

import type { RowProblem } from "../bad-rows.js";
import { compileBuilder, type RowBuilder } from "../columns.js";
import type { ReadCsvOptions } from "../options.js";
import type { Layout } from "./layout.js";
import { BadValue, type Converter, createConverter } from "./parse-values.js";
import { compilePlainRowReader, loadText, type PlainRowReader } from "./plain-rows.js";
import { endOfOpenRow, RowScanner } from "./row-scanner.js";

/** In characters. A quote that is never closed must not fill the memory. */
const MAX_ROW_LENGTH = 64 * 1024 * 1024;
const QUOTE_HINT = "if quotes are ordinary characters in this file, set `quotes: false`";

export class RowParser {
	readonly problems: RowProblem[] = [];
	readonly #layout: Layout;
	readonly #converters: readonly (Converter | undefined)[];
	readonly #build: RowBuilder;
	readonly #readPlainRows: PlainRowReader;
	readonly #skipsEmptyRows: boolean;
	/** The beginning of a row whose quoted field continues in the next text. */
	#open = "";
	/** The number of the first line that is not parsed yet. */
	#line: number;

	constructor(layout: Layout, options: ReadCsvOptions, line: number) {
		const columns = new Map(Object.entries(options.columns ?? {}));
		const types = layout.names.map((name) => columns.get(name) ?? "string");
		const notation = { ...options, ...layout };
		this.#layout = layout;
		this.#line = line;
		this.#skipsEmptyRows = options.skipEmptyRows ?? true;
		this.#converters = types.map((type, index) =>
			type === "string" ? undefined : createConverter(layout.names[index]!, type, notation),
		);
		this.#build = compileBuilder(layout.names, this.#converters);
		this.#readPlainRows = compilePlainRowReader(layout, types);
	}

	get isOpen(): boolean {
		return this.#open !== "";
	}

	/** Returns the rows that end in these whole lines. */
	push(text: string): object[] {
		if (!this.isOpen) return this.#parse(text);
		const end = endOfOpenRow(text, this.#layout);
		const length = this.#open.length + (end ?? text.length);
		this.#open += text;
		if (length > MAX_ROW_LENGTH) this.#refuseOpenRow("the row is longer than 64 MiB, so a quote may not be closed");
		else if (end !== undefined) return this.#parse(this.#open);
		return [];
	}

	end(): void {
		if (this.isOpen) this.#refuseOpenRow("a quote is never closed, so the file may be truncated");
	}

	#refuseOpenRow(reason: string): void {
		this.problems.push({ line: this.#line, text: this.#open, reason: `${reason}; ${QUOTE_HINT}`, isFatal: true });
	}

	#parse(text: string): object[] {
		const scanner = new RowScanner(text, this.#layout);
		const rows = this.#rowsOf(scanner, text);
		this.#open = text.slice(scanner.position);
		return rows;
	}

	/** Nothing follows the loop, because V8 optimises it during the first call, and would deoptimise at its end. */
	#rowsOf(scanner: RowScanner, text: string): object[] {
		const rows: object[] = [];
		const mayBePlain = !this.#layout.trim && loadText(text);
		for (; ; this.#line += scanner.lines) {
			if (mayBePlain) {
				const before = rows.length;
				scanner.position = this.#readPlainRows(text, scanner.position, rows, this.#converters);
				this.#line += rows.length - before;
			}
			if (!scanner.next()) break;
			if (scanner.isBlank && (this.#skipsEmptyRows || !this.#hasWidth(scanner))) continue;
			try {
				rows.push(this.#rowOf(scanner));
			} catch (error) {
				if (!(error instanceof BadValue)) throw error;
				const row = text.slice(scanner.start, scanner.position).replace(/\r?\n?$/, "");
				// A stray quote has joined these lines, and skipping them would drop good rows uncounted.
				const isFatal = error.isFatal || (scanner.lines > 1 && (scanner.isMalformed || !this.#hasWidth(scanner)));
				this.problems.push({ line: this.#line, text: row, reason: error.reason, isFatal });
			}
		}
		return rows;
	}

	#hasWidth(scanner: RowScanner): boolean {
		return scanner.count >= this.#converters.length && scanner.isEmptyFrom(this.#converters.length);
	}

	#rowOf(scanner: RowScanner): object {
		const width = this.#converters.length;
		if (scanner.isMalformed) throw new BadValue(`text follows a closing quote; ${QUOTE_HINT}`);
		if (!this.#hasWidth(scanner)) {
			const hint = scanner.lines > 1 ? QUOTE_HINT : "if the header was misread, set `separator` or `skipRows`";
			throw new BadValue(`expected ${width} field${width === 1 ? "" : "s"} but found ${scanner.count}; ${hint}`);
		}
		return this.#build(scanner.fields, this.#converters);
	}
}
