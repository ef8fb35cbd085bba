/**
 * The grammar of CSV. A quote opens a field only at its start, after optional spaces; elsewhere it is an ordinary
 * character. So each line begins in one of two states: at the start of a row, or inside a quoted field.
 *
 * Splitting and reading must agree on malformed text too, so both use this scanner instead of a library's parser.
 */

export interface Dialect {
	readonly separator: string;
	readonly quotes: boolean;
	readonly trim: boolean;
}

const QUOTE = 0x22;
const SPACE = 0x20;

/** Iterates over the rows of whole lines of text. Its properties describe the current row. */
export class RowScanner {
	/** Reused for each row. Only the first `count` are valid. */
	readonly fields: string[] = [];
	count = 0;
	/** The number of lines that the row spans. */
	lines = 0;
	start = 0;
	/** Where the next row starts. */
	position = 0;
	/** Whether the text ended inside a quoted field. */
	isOpen = false;
	/** Whether text follows a closing quote. */
	isMalformed = false;
	#hasQuotes = false;
	readonly #text: string;
	readonly #dialect: Dialect;
	// The next occurrences are cached, so that no part of the text is searched twice.
	#lf = -1;
	#cr = -1;
	#separator = -1;
	#quote: number;

	constructor(text: string, dialect: Dialect) {
		this.#text = text;
		this.#dialect = dialect;
		this.#quote = dialect.quotes ? -1 : text.length;
	}

	/** Returns false if there is no further complete row. */
	next(): boolean {
		const start = this.position;
		if (start >= this.#text.length) return false;
		this.start = start;
		this.isMalformed = this.#hasQuotes = false;
		this.lines = 1;
		const end = this.#readFields(this.#lineEnd(start));
		this.isOpen = end < 0;
		if (this.isOpen) return false;
		this.position = Math.min(this.#text.length, end === this.#cr && end + 1 === this.#lf ? end + 2 : end + 1);
		return true;
	}

	/** Moves past whole lines before the next quote, each of which is one row. */
	skipUnquotedLines(): void {
		const lines = this.#text.slice(this.position, this.#find('"', this.position));
		this.position += lines.lastIndexOf("\n") + 1 || lines.lastIndexOf("\r") + 1;
	}

	/** Whether the row has only separators and white space. */
	get isBlank(): boolean {
		const first = this.#text.charCodeAt(this.start);
		// Most rows begin with a visible ASCII character.
		if (first > SPACE && first < 0x80 && this.fields[0]!.length > 0) return false;
		return !this.#hasQuotes && this.isEmptyFrom(0);
	}

	isEmptyFrom(first: number): boolean {
		for (let index = first; index < this.count; index++) if (this.fields[index]!.trim() !== "") return false;
		return true;
	}

	/** Returns the end of the row's last line, or -1 if a quote is not closed. */
	#readFields(firstLineEnd: number): number {
		const text = this.#text;
		const { separator, trim } = this.#dialect;
		let lineEnd = firstLineEnd;
		this.count = 0;
		for (let at = this.start; at <= lineEnd;) {
			let quoted: string | undefined;
			if (this.#quote < at) this.#quote = this.#find('"', at);
			if (this.#quote < lineEnd && afterSpaces(text, at) === this.#quote) {
				const close = closingQuote(text, this.#quote + 1);
				if (close < 0) return -1;
				quoted = text.slice(this.#quote + 1, close);
				if (close > lineEnd) this.lines += countLineEndings(quoted);
				if (quoted.includes('"')) quoted = quoted.replaceAll('""', '"');
				at = afterSpaces(text, close + 1);
				lineEnd = this.#lineEnd(at);
				this.#hasQuotes = true;
			}
			if (this.#separator < at) this.#separator = this.#find(separator, at);
			const end = Math.min(this.#separator, lineEnd);
			if (quoted !== undefined && end > at) this.isMalformed = true;
			this.fields[this.count++] = quoted ?? (trim ? text.slice(at, end).trim() : text.slice(at, end));
			at = end + 1;
		}
		return lineEnd;
	}

	#lineEnd(from: number): number {
		if (this.#lf < from) this.#lf = this.#find("\n", from);
		if (this.#cr < from) this.#cr = this.#find("\r", from);
		return Math.min(this.#lf, this.#cr);
	}

	#find(character: string, from: number): number {
		const index = this.#text.indexOf(character, from);
		return index < 0 ? this.#text.length : index;
	}
}

/** For text that begins inside a quoted field, returns where the next row starts, if it does. */
export function endOfOpenRow(text: string, dialect: Dialect): number | undefined {
	const scanner = new RowScanner(`"${text}`, dialect);
	return scanner.next() ? scanner.position - 1 : undefined;
}

/** Whether the text ends inside a quoted field, given whether it begins inside one. */
export function endsInQuotes(text: string, dialect: Dialect, beginsInQuotes: boolean): boolean {
	if (!text.includes('"')) return beginsInQuotes;
	const scanner = new RowScanner(beginsInQuotes ? `"${text}` : text, dialect);
	do scanner.skipUnquotedLines();
	while (scanner.next());
	return scanner.isOpen;
}

export function countLineEndings(text: string): number {
	let count = 0;
	for (let at = text.indexOf("\n"); at >= 0; at = text.indexOf("\n", at + 1)) count++;
	for (let at = text.indexOf("\r"); at >= 0; at = text.indexOf("\r", at + 1)) if (text[at + 1] !== "\n") count++;
	return count;
}

function afterSpaces(text: string, from: number): number {
	let at = from;
	while (text.charCodeAt(at) === SPACE) at++;
	return at;
}

function closingQuote(text: string, from: number): number {
	let at = text.indexOf('"', from);
	while (at >= 0 && text.charCodeAt(at + 1) === QUOTE) at = text.indexOf('"', at + 2);
	return at;
}
