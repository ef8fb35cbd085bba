/**
 * The named statements of one connection that leads straight to the server. Parsing and planning cost more than most statements of
 * the store. Behind a pooler the next transaction may get another connection, so statements stay unnamed there.
 */
import type { Parameter } from "./wire-values.js";

/** Some texts contain values. Those beyond this count stay unnamed. */
const MAX_NAMES = 256;
/** A plan that suits an empty table may scan it, and a table can grow long before the server analyses it again. */
const MAX_PLAN_AGE_MS = 1_000;
const IS_PLANNED = /^(?:SELECT|INSERT|UPDATE|DELETE|WITH)\b/;

export interface StatementName {
	/** Empty for the unnamed statement. */
	readonly name: string;
	/** Whether the server already has it. */
	readonly isParsed: boolean;
}

export const UNNAMED: StatementName = { name: "", isParsed: false };

export class PreparedStatements {
	readonly #names = new Map<string, StatementName>();
	#count = 0;
	#plannedAt: number;

	constructor(now: number) {
		this.#plannedAt = now;
	}

	/** The caller must parse a statement that is new. */
	nameOf(text: string, parameters: readonly Parameter[] = []): StatementName {
		if (!IS_PLANNED.test(text)) return UNNAMED;
		const key = `${parameters.map(({ type }) => type)} ${text}`;
		const known = this.#names.get(key);
		if (known !== undefined || this.#count >= MAX_NAMES) return known ?? UNNAMED;
		const name = `skein_${this.#count++}`;
		this.#names.set(key, { name, isParsed: true });
		return { name, isParsed: false };
	}

	/** Called after an error, because the server has skipped the rest of that round trip. The names are not used again. */
	forget(names: readonly string[]): void {
		for (const [key, { name }] of this.#names) if (names.includes(name)) this.#names.delete(key);
	}

	/** If this returns true, the plans are too old, and the caller must drop them. */
	expirePlans(now: number): boolean {
		if (now - this.#plannedAt < MAX_PLAN_AGE_MS) return false;
		this.#plannedAt = now;
		return true;
	}
}
