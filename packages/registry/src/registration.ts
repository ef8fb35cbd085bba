/** The registration of one function. */
import { type CodecFactory, createFunctionCodec, type FunctionCodec, genericCodec } from "@skein/codec/typed";
import type { DistributedOptions, OfferedFunction } from "@skein/kernel";

// biome-ignore lint/suspicious/noExplicitAny: any function may be registered; types are checked where it is spawned
export type AnyFunction = (...args: any[]) => any;

export interface RegisteredFunction {
	readonly id: string;
	/** For a default export: the id that no other file's has. Others may call it by either. */
	readonly fullId?: string | undefined;
	readonly index: number;
	readonly fn: AnyFunction;
	/** The value of `this` in the call: the class of a static method. */
	readonly owner: object | undefined;
	/** The module that a thread imports to register the function. Undefined if nobody gave it. */
	readonly module: string | undefined;
	/** The line of the function's declaration in that module. */
	readonly line?: number | undefined;
	readonly options: DistributedOptions;
	/** The name of the nodes' service that handles the calls. Undefined if worker threads do. */
	readonly service: string | undefined;
	/** True if it is a stub for a function whose module is not imported here. */
	readonly isElsewhere: boolean;
	/** True if another process named the module, which may be in another copy of the program. */
	readonly isForeign: boolean;
	/** The hash of the parameter and result types as 16 hex digits. Empty if the compiler has not read the types. */
	readonly contract: string;
	/** Earlier contracts whose callers the function still serves. */
	readonly serves: readonly string[];
	/** Earlier contracts that nodes with an older version may still offer, and that callers with this version can call. */
	readonly calls: readonly string[];
	/** The codec that was generated from the function's types, or the generic one. It is created at its first use. */
	readonly codec: FunctionCodec;
}

/** Whether only its id is known here, from another process. Calls can go to other nodes, but no thread here can load it. */
export const isOnlyNamed = ({ isForeign, module }: RegisteredFunction): boolean => isForeign && module === undefined;

/**
 * This is a class because every call reads its fields. Among object literals that have a getter each, V8 reads all but
 * the first as slowly as dictionaries.
 */
export class Registration implements RegisteredFunction {
	id: string;
	readonly fullId: string | undefined;
	readonly index: number;
	readonly fn: AnyFunction;
	readonly owner: object | undefined;
	readonly module: string | undefined;
	readonly line: number | undefined;
	readonly options: DistributedOptions;
	service: string | undefined;
	readonly isElsewhere: boolean;
	readonly isForeign: boolean;
	readonly contract: string;
	readonly serves: readonly string[];
	readonly calls: readonly string[];
	#codec: FunctionCodec | undefined;
	readonly #factory: CodecFactory | undefined;

	constructor(known: Omit<RegisteredFunction, "codec">, factory: CodecFactory | undefined) {
		this.id = known.id;
		this.fullId = known.fullId;
		this.index = known.index;
		this.fn = known.fn;
		this.owner = known.owner;
		this.module = known.module;
		this.line = known.line;
		this.options = known.options;
		this.service = known.service;
		this.isElsewhere = known.isElsewhere;
		this.isForeign = known.isForeign;
		this.contract = known.contract;
		this.serves = known.serves;
		this.calls = known.calls;
		this.#factory = factory;
	}

	/** Created at the first use, because a thread never calls most functions of its program. */
	get codec(): FunctionCodec {
		this.#codec ??= this.#factory === undefined ? genericCodec : createFunctionCodec(this.id, this.#factory);
		return this.#codec;
	}
}

export type ContractMatch = "same" | "compatible" | "unknown" | "incompatible";

/**
 * Compares the contract of a caller's function with that of the function which a node offers under the same id.
 *
 * `same`: both ends may use the generated codec of the contract. `compatible`: the values fit, in the generic encoding.
 * `unknown`: one side has no contract, so only the receiver can check the values. `incompatible`: the call must not be
 * sent.
 */
export function matchContract(
	caller: Pick<RegisteredFunction, "contract" | "calls">,
	offered: Pick<OfferedFunction, "contract" | "serves">,
): ContractMatch {
	const { contract, calls } = caller;
	if (contract === "" || offered.contract === "") return "unknown";
	if (contract === offered.contract) return "same";
	const fits = offered.serves.includes(contract) || calls.includes(offered.contract);
	return fits ? "compatible" : "incompatible";
}

/**
 * Makes the options of a decorated method readable through reflect-metadata, if the program has loaded it.
 * `Reflect.getMetadata(DISTRIBUTED_METADATA, Images, "thumbnail")` gives the options of the decorator.
 */
export const DISTRIBUTED_METADATA = "skein:distributed";

type Define = (key: string, value: unknown, target: object, property: string | symbol) => void;

export function describeMember(owner: object, name: string | symbol, options: DistributedOptions): void {
	const define = (Reflect as { defineMetadata?: Define }).defineMetadata;
	define?.(DISTRIBUTED_METADATA, options, owner, name);
}
