/**
 * How a kept result of an idempotent function was computed, so that it can be computed again when its node is lost.
 *
 * L1  it keeps no value in the memory of any node. Of an argument that is a kept result, it has the lineage. If that
 *     argument was freed, it is computed again too, once for all that need it, and is freed when they are done.
 * L2  a loop in which each result is computed from the one before does not fill the caller's memory: a chain of lineages
 *     ends when it has MAX_BYTES.
 */
import { isSkeinError, SkeinError } from "@skein/kernel";
import type { RegisteredFunction } from "@skein/registry";
import type { SentArguments, SentValues } from "./call-arguments.js";
import { type KeptValue, type Making, type Recipe, SharedValue } from "./shared-value.js";

const MAX_BYTES = 64 * 1024 * 1024;
/** About what a lineage takes besides the arguments, in bytes. */
const OWN_BYTES = 2048;
/** How often the call is made if it is lost each time, whatever its `retries` are. */
const MAX_ATTEMPTS = 3;
const NO_RESOURCES: ReadonlySet<string> = new Set();

export interface LineageOptions {
	readonly entry: RegisteredFunction;
	readonly args: SentArguments;
	/** The names of the resources that the call needs. */
	readonly resources: readonly string[];
	/** Reruns the call, with its options, and keeps the result. It must not refer to the first result. */
	spawn(args: readonly unknown[]): SharedValue;
}

/** A shared value among the arguments. */
interface Input {
	readonly id: string;
	readonly value: WeakRef<SharedValue>;
	readonly lineage: Lineage | undefined;
}

interface Borrowed {
	readonly value: SharedValue;
	/** How many calls need it. Undefined if it belongs to the program. */
	users?: number;
}

/** One request for the value. */
interface Work {
	isStopped: boolean;
	/** The result of the current attempt. */
	result?: SharedValue;
}

const ignore = (): void => undefined;

export class Lineage implements Recipe {
	readonly resources: ReadonlySet<string>;
	readonly #options: LineageOptions;
	readonly #inputs: readonly Input[];
	/** The bytes of the longest chain that ends here. */
	readonly #bytes: number;
	/** Stands for the value after that was freed (L1). */
	#spare: Borrowed | undefined;

	constructor(options: LineageOptions, values: SentValues = new Map()) {
		this.#options = options;
		let before = 0;
		this.#inputs = Array.from(values, ([id, value]) => {
			const { recipe } = value;
			const lineage = recipe instanceof Lineage && recipe.#bytes < MAX_BYTES ? recipe : undefined;
			if (lineage !== undefined) before = Math.max(before, lineage.#bytes);
			return { id, value: new WeakRef(value), lineage };
		});
		const earlier = this.#inputs.flatMap(({ lineage }) => [...(lineage?.resources ?? [])]);
		const needed = [...options.resources, ...earlier];
		this.resources = needed.length === 0 ? NO_RESOURCES : new Set(needed);
		this.#bytes = before + options.args.byteLength + OWN_BYTES;
	}

	make(): Making {
		const work: Work = { isStopped: false };
		// In a later microtask, because a long chain would be too deep for the stack.
		const value = Promise.resolve().then(() => this.#compute(work));
		const stop = async (): Promise<void> => {
			work.isStopped = true;
			await work.result?.free();
		};
		return { name: this.#options.entry.id, value, wanted: ignore, stop };
	}

	async #compute(work: Work): Promise<KeptValue> {
		const { entry, args, spawn } = this.#options;
		const borrowed = new Map<string, Borrowed>();
		try {
			for (let losses = 0; ;) {
				for (const input of this.#inputs)
					if (borrowed.get(input.id)?.value.isFreed !== false) borrowed.set(input.id, this.#borrow(input));
				const values = new Map(Array.from(borrowed, ([id, { value }]) => [id, value]));
				const decoded = await args.decode(entry, values);
				if (work.isStopped) throw gone("it was freed");
				work.result = spawn(decoded);
				try {
					const kept = await work.result.ready();
					return kept.object === undefined ? kept : { object: kept.object, recipe: this };
				} catch (error) {
					// The program does not know of this call, so it may have freed an argument meanwhile.
					if ([...values.values()].some(({ isFreed }) => isFreed)) continue;
					losses += 1;
					if (!isSkeinError(error, "SKEIN_TASK_LOST") || losses === MAX_ATTEMPTS) throw error;
				}
			}
		} finally {
			for (const one of borrowed.values()) giveBack(one);
		}
	}

	/** @throws SKEIN_OBJECT_GONE */
	#borrow({ value: weak, lineage }: Input): Borrowed {
		const value = weak.deref();
		if (value?.isFreed === false) return { value };
		if (lineage === undefined) throw gone(`an argument of ${this.#options.entry.id} was freed, and cannot be computed`);
		if (lineage.#spare === undefined || lineage.#spare.value.isFreed) {
			const making = lineage.make();
			lineage.#spare = { value: new SharedValue(making.value, making), users: 0 };
		}
		lineage.#spare.users! += 1;
		return lineage.#spare;
	}
}

function giveBack(one: Borrowed): void {
	if (one.users === undefined) return;
	one.users -= 1;
	if (one.users === 0) one.value.free().catch(ignore);
}

const gone = (message: string): SkeinError => new SkeinError("SKEIN_OBJECT_GONE", message);
