/** A mistake that the compiler has found in a program, with its exact position. */
import type { ErrorCode } from "@skein/kernel";
import { codeFrame, positionAt, type Span } from "../source/position.js";

export interface Diagnostic {
	/** The code under which docs/DIAGNOSTICS.md explains it. */
	readonly code: ErrorCode;
	/** `error`: it cannot work. `warning`: it may not do what it seems to do. */
	readonly severity: "error" | "warning";
	readonly file: string;
	readonly span: Span;
	/** What is wrong, and after a semicolon what to do about it. */
	readonly message: string;
}

/** Returns `file:line:column: error SKEIN_…: message`, followed by the lines at that position. */
export function formatDiagnostic({ code, severity, file, span, message }: Diagnostic, text: string): string {
	const { line, column } = positionAt(text, span.start);
	return `${file}:${line}:${column}: ${severity} ${code}: ${message}\n\n${codeFrame(text, { line, column })}`;
}
