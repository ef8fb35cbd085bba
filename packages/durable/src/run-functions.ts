/** The functions that this node and the connected ones have, as runs name them. */
import { type DistributedOptions, warnOnce } from "@skein/kernel";
import {
	findFunctionById,
	learnFunction,
	matchContract,
	nameFunctions,
	type RegisteredFunction,
} from "@skein/registry";
import type { Runtime } from "@skein/runtime";
import { DeclaredOptions } from "./declared-options.js";
import type { RunHead } from "./run-records.js";

export type ConfiguredFunctions = Readonly<Record<string, DistributedOptions>>;

export class RunFunctions {
	/** Those of which a run has used its journal on this node. */
	readonly withJournal = new Set<string>();
	/** The setting `functions`. */
	readonly configured: ConfiguredFunctions;
	readonly declared: DeclaredOptions;
	readonly #runtime: Runtime;

	constructor(runtime: Runtime, configured: ConfiguredFunctions = {}) {
		this.configured = configured;
		this.declared = new DeclaredOptions(runtime);
		this.#runtime = runtime;
	}

	/** Whether a connected node has the function. */
	has(id: string): boolean {
		if (findFunctionById(id) === undefined) nameFunctions();
		if (findFunctionById(id) !== undefined) return true;
		return this.#runtime.nodes().some(({ functions }) => functions?.has(id) === true);
	}

	/** Returns the reason if no connected node has the function, or if it no longer fits the stored arguments. */
	find({ function: id, contract = "", calls = [] }: RunHead): RegisteredFunction | string {
		if (!this.has(id))
			return `no node has the function ${id}; import its module when the program starts, or if it was renamed, add the old id to its aliases`;
		const entry = findFunctionById(id) ?? learnFunction({ id, contract, calls, isForeign: true });
		if (matchContract({ contract, calls }, entry) !== "incompatible") return entry;
		const problem = `the types of ${id} have changed since some of its runs were stored; those runs wait for a node with the earlier types`;
		warnOnce(`workflows: ${problem}`, "SKEIN_DURABLE_CHANGED");
		return problem;
	}
}
