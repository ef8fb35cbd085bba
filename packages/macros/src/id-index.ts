/**
 * Remembers which file declares which id, so that two functions with the same id are reported before either is called.
 *
 * X1  if a file is recorded again, its old entries are replaced (watch mode).
 * X2  default exports of different files may have the same id, because they have full ids, too.
 * X3  a deleted file has no ids, so a function that was moved does not conflict with its old position.
 */
import { existsSync } from "node:fs";
import { SkeinError, withoutStack } from "@skein/kernel";
import { formatPosition, type Position } from "./source/position.js";

export interface IdIndex {
	/**
	 * Remembers the ids of a file and forgets those that it had before.
	 * @throws SKEIN_MACRO_CLASH
	 */
	record(file: string, functions: readonly IdEntry[]): void;
}

export interface IdEntry {
	readonly id: string;
	readonly fullId?: string | undefined;
	readonly line: number;
	readonly column: number;
	/** The length of the first line of the declaration, from that column on. */
	readonly length: number;
}

export interface IdIndexOptions {
	/** Whether a file still exists. By default the disk is checked. */
	readonly exists?: (file: string) => boolean;
}

export function createIdIndex({ exists = existsSync }: IdIndexOptions = {}): IdIndex {
	const positions = new Map<string, Position>();
	const idsOf = new Map<string, readonly string[]>();
	const forget = (file: string): void => {
		for (const id of idsOf.get(file) ?? []) positions.delete(id);
		idsOf.delete(file);
	};
	return {
		record(file, functions) {
			forget(file);
			const ids: string[] = [];
			idsOf.set(file, ids);
			for (const { id: shortId, fullId: id = shortId, line, column, length } of functions) {
				const other = positions.get(id);
				if (other !== undefined && other.file !== file && !exists(other.file)) forget(other.file);
				const clashing = positions.get(id);
				const position = { file, line, column };
				if (clashing !== undefined) throw clash(id, clashing, { ...position, length });
				positions.set(id, position);
				ids.push(id);
			}
		},
	};
}

function clash(id: string, first: Position, { length, ...second }: Position & { readonly length: number }): SkeinError {
	const message = [
		`two distributed functions have the id "${id}":`,
		`  ${formatPosition(first)}`,
		`  ${formatPosition(second)}`,
		id.includes("~")
			? "They are the same closure in declarations with the same name: rename one of them, or declare the function with distributed(…)"
			: 'Rename one, or give it an id of its own: distributed({ id: "…" }, fn)',
	].join("\n");
	const details = { id, places: [first, second], ...second, length };
	return withoutStack(new SkeinError("SKEIN_MACRO_CLASH", message, { details }));
}
