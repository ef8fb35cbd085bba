/** Positions in the user's source, and errors that show them. Lines and columns count from 1, as editors show them. */
import { type ErrorCode, SkeinError, withoutStack } from "@skein/kernel";

export interface Position {
	readonly file: string;
	readonly line: number;
	readonly column: number;
}

export const positionAt = (code: string, offset: number): Omit<Position, "file"> => positionsIn(code)(offset);

/** For many positions of one text. It goes through the text once if they are asked for in their order. */
export function positionsIn(code: string): (offset: number) => Omit<Position, "file"> {
	let line = 1;
	let lineStart = 0;
	return (offset) => {
		if (offset < lineStart) [line, lineStart] = [1, 0];
		for (let next = code.indexOf("\n", lineStart); next !== -1 && next < offset; next = code.indexOf("\n", next + 1)) {
			line++;
			lineStart = next + 1;
		}
		return { line, column: offset - lineStart + 1 };
	};
}

/** `file:line:column`, which terminals and editors turn into a link. */
export const formatPosition = (position: Position): string => `${position.file}:${position.line}:${position.column}`;

/** Offsets in a text, in UTF-16 units. */
export interface Span {
	readonly start: number;
	readonly end: number;
}

/** The first line of a declaration, without characters that only end it. Messages about the whole declaration point there. */
export function headSpan(code: string, start: number): Span {
	const lineEnd = code.indexOf("\n", start);
	const line = code.slice(start, lineEnd === -1 ? code.length : lineEnd);
	return { start, end: start + line.trimEnd().length };
}

const LINES_BEFORE = 2;
const LINES_AFTER = 1;
/** A longer line, such as a minified one, would hide the message. */
const MAX_LINE_LENGTH = 160;

/** Shows the lines around a position, with a caret below it. */
export function codeFrame(code: string, position: Omit<Position, "file">): string {
	const lines = code.split(/\r?\n/);
	const first = Math.max(1, position.line - LINES_BEFORE);
	const last = Math.min(lines.length, position.line + LINES_AFTER);
	const width = String(last).length;
	const out: string[] = [];
	for (let line = first; line <= last; line++) {
		const text = (lines[line - 1] ?? "").slice(0, MAX_LINE_LENGTH);
		out.push(`${line === position.line ? ">" : " "} ${String(line).padStart(width)} | ${text}`.trimEnd());
		if (line !== position.line || position.column > MAX_LINE_LENGTH) continue;
		// Tabs remain tabs, so that the caret is below its character whatever the tab width.
		out.push(`  ${" ".repeat(width)} | ${text.slice(0, position.column - 1).replace(/[^\t]/g, " ")}^`);
	}
	return out.join("\n");
}

export interface SourceText {
	readonly file: string;
	readonly code: string;
}

/**
 * Creates an error about the user's source. It shows the position and the lines there, but never the stack of this
 * tool. Its `details` are `file`, `line`, `column` and `length`, where columns and lengths count UTF-16 units.
 */
export function macroError(
	code: ErrorCode,
	what: string,
	at: SourceText & { readonly offset: number; readonly length: number },
): SkeinError {
	const position = { file: at.file, ...positionAt(at.code, at.offset) };
	const error = new SkeinError(code, `${formatPosition(position)}: ${what}\n\n${codeFrame(at.code, position)}`, {
		details: { ...position, length: at.length },
	});
	return withoutStack(error);
}
