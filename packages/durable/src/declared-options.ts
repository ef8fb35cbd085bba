/**
 * Learns the options of a function that only other nodes have. A node that passes a run on places its call, so it needs the resources,
 * the placement and the time limits that the function declares.
 */
import { isDeepStrictEqual } from "node:util";
import type { DistributedOptions } from "@skein/kernel";
import { findFunctionById, isOnlyNamed, type RegisteredFunction, registerElsewhere } from "@skein/registry";
import type { Runtime } from "@skein/runtime";
import { callAt, currentCaller, distributed } from "@skein/runtime/seam";

const OPTIONS_OF_ID = "skein/durable/options-of";
const QUERY = { timeout: "10s", background: true } as const;

/** Leaves out the options that say what and where the function is. Releases before 0.4.0 do not have this function. */
export const optionsOf = distributed(
	{ id: OPTIONS_OF_ID, module: import.meta.url, service: "durable" },
	(name: string): DistributedOptions => {
		currentCaller().checkCall(name);
		const { id, module, aliases, version, service, checkpoints, ...options } = findFunctionById(name)?.options ?? {};
		return options;
	},
);

export class DeclaredOptions {
	readonly #runtime: Runtime;
	/** By function, the request to the node that was asked last. */
	readonly #asked = new Map<string, { readonly instance: string | undefined; readonly done: Promise<void> }>();

	constructor(runtime: Runtime) {
		this.#runtime = runtime;
	}

	/** Resolves with the registration that has those options. Each new node is asked again, because a deploy may change them. */
	async learn({ id }: RegisteredFunction): Promise<RegisteredFunction> {
		const nodes = this.#runtime.nodes().filter(({ functions }) => functions?.has(id) && functions.has(OPTIONS_OF_ID));
		const node = nodes.find(({ draining, busy }) => !draining && busy !== true) ?? nodes[0];
		if (node !== undefined) {
			const { name, instance } = node;
			if (this.#asked.get(id)?.instance !== instance) this.#asked.set(id, { instance, done: this.#ask(name, id) });
			await this.#asked.get(id)!.done;
		}
		return findFunctionById(id)!;
	}

	async #ask(node: string, id: string): Promise<void> {
		let options: DistributedOptions;
		try {
			options = await callAt({ node }, QUERY, this.#runtime.place()).spawnFn(optionsOf, id);
		} catch (error) {
			this.#asked.delete(id);
			throw error;
		}
		const known = findFunctionById(id)!;
		if (isOnlyNamed(known) && !isDeepStrictEqual(known.options, options))
			registerElsewhere({ id, contract: known.contract, calls: known.calls, options, isForeign: true });
	}
}
