/** Keeps threads from repeating what the program's arguments ask for: actions at the top level, and the handlers of commands. */
import type MagicString from "magic-string";
import { MAY_READ_ARGUMENTS } from "../slice-query.js";
import type { SyntaxNode } from "../source/syntax-node.js";
import { findArgumentActions } from "./argument-actions.js";
import { findHandlers } from "./command-line.js";
import type { SliceUnit } from "./slice-unit.js";

/** This is set only in threads that run functions. */
export const IN_THREAD = 'globalThis[Symbol.for("skein.thread")]';

export interface GuardedUnits {
	readonly units: readonly SliceUnit[];
	/** Those that threads run. */
	readonly run: readonly SliceUnit[];
	readonly isRoot: (unit: SliceUnit) => boolean;
}

/**
 * Returns what threads leave out.
 * @param text undefined to change nothing
 */
export function guardArguments(code: string, { units, run, isRoot }: GuardedUnits, text?: MagicString): SyntaxNode[] {
	if (!MAY_READ_ARGUMENTS.test(code)) return [];
	const actions = findArgumentActions({ units, run, code });
	const { handlers, modules } = findHandlers(units, run, isRoot);
	const wrap = (nodes: readonly SyntaxNode[], before: string, after: string): void => {
		for (const { start, end } of nodes) text?.appendRight(start, before).appendLeft(end, after);
	};
	const statements = actions.skipped.filter(({ type }) => type.endsWith("Statement"));
	const expressions = actions.skipped.filter((node) => !statements.includes(node));
	// The braces keep an `else` with its own `if`.
	wrap(statements, `{ if (!${IN_THREAD}) `, " }");
	wrap(expressions, `(${IN_THREAD} || (`, "))");
	wrap(handlers, `${IN_THREAD} ? () => {} : (`, ")");
	const withoutHandlers = "[given].flat().map((one) => ({ ...one, handler() {} }))";
	wrap(modules, `((given) => ${IN_THREAD} && typeof given === "object" ? ${withoutHandlers} : given)(`, ")");
	return [...actions.skipped, ...handlers];
}
