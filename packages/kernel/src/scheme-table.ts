/**
 * Parts that others add to Skein, by the scheme of the addresses that name them: `redis` for `redis://host`.
 *
 * The process has one table of each kind, because programs do not create the nodes that `skein node` and the default
 * runtime start.
 */

import { globalSlot } from "./global-slots.js";
import { SkeinError } from "./skein-error.js";

export interface SchemeTableOptions {
	/** The function that adds to the table, for errors. */
	readonly definedBy: `define${string}`;
	/** The schemes of the parts that Skein has itself. Nobody can replace these. */
	readonly own: readonly string[];
	/** The functions that each part must have. */
	readonly methods: readonly string[];
}

export class SchemeTable<T extends { readonly scheme: string }> {
	readonly #options: SchemeTableOptions;
	readonly #parts: Map<string, T>;

	constructor(options: SchemeTableOptions) {
		this.#options = options;
		this.#parts = globalSlot(`skein.${options.definedBy}`, () => new Map());
	}

	/** A part with the same scheme is replaced. @throws SKEIN_CONFIG_INVALID */
	define(part: T): void {
		const { definedBy, own, methods } = this.#options;
		const refuse = (why: string) => new SkeinError("SKEIN_CONFIG_INVALID", `${definedBy}: ${why}`);
		const { scheme } = part;
		if (!/^[a-z][a-z0-9+.-]*$/.test(scheme)) {
			const shown = JSON.stringify(scheme) ?? String(scheme);
			throw refuse(`scheme must be lower-case letters and digits without a colon, such as "redis", got ${shown}`);
		}
		if (own.includes(scheme)) throw refuse(`"${scheme}" is a built-in scheme; choose another one`);
		const missing = methods.find((name) => typeof (part as Record<string, unknown>)[name] !== "function");
		if (missing !== undefined) throw refuse(`"${scheme}" has no function ${missing}`);
		this.#parts.set(scheme, part);
	}

	/** Finds the part for an address. */
	find(address: string): T | undefined {
		return this.#parts.get(schemeOf(address));
	}

	/** Whether Skein itself or an added part has the scheme of an address. */
	knows(address: string): boolean {
		return this.#options.own.includes(schemeOf(address)) || this.find(address) !== undefined;
	}

	get all(): readonly T[] {
		return [...this.#parts.values()];
	}
}

const schemeOf = (address: string): string => address.slice(0, Math.max(0, address.indexOf(":"))).toLowerCase();
