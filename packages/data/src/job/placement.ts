/**
 * Keeps the tasks of a job on nodes that have its code. The scheduler does not know which functions a task uses, so
 * a task that cannot start says why, and is sent again. Code is hashed only when a task first reaches another process.
 */
import { isDeepStrictEqual } from "node:util";
import { isSkeinError, SkeinError } from "@skein/kernel";
import { optionsOfPlacer, type Placer, withOptions } from "@skein/runtime/seam";
import type { Stage } from "../plan.js";
import { hashUsedCode } from "../task/code-hashes.js";
import type { CodeHash, Refusal } from "../task/task.js";

/** A new thread loads the functions before its first task, so one more attempt is usually enough. */
const MAX_REFUSALS_OF_NODE = 4;
const ADVICE = "start it with the program's current code";
const OPT_OUT = "set `checkCode: false` if it is another build of the same source";

export class Placement {
	/** The versions that nodes may run, by the id of the function. */
	readonly code: Record<string, CodeHash> = {};
	readonly #placer: Placer;
	readonly #signal: AbortSignal;
	readonly #stages = new Map<Stage | undefined, { placer: Placer; excluded?: SkeinError }>();
	readonly #warned = new Set<string>();

	constructor(placer: Placer, signal: AbortSignal) {
		this.#placer = placer;
		this.#signal = signal;
	}

	async run<T extends { readonly refusal?: Refusal }>(
		stage: Stage | undefined,
		spawn: (placer: Placer) => Promise<T>,
	): Promise<T> {
		const state = this.#stages.get(stage) ?? { placer: this.#placerOf(stage) };
		this.#stages.set(stage, state);
		const refusals = new Map<string, number>();
		for (;;) {
			this.#signal.throwIfAborted();
			const result = await spawn(state.placer).catch((error: unknown) => {
				throw (isSkeinError(error, "SKEIN_UNSCHEDULABLE") && state.excluded) || error;
			});
			if (result.refusal === undefined) return result;
			const { node } = result.refusal;
			const error = await this.#judge(result.refusal);
			refusals.set(node, (refusals.get(node) ?? 0) + 1);
			if (refusals.get(node) === MAX_REFUSALS_OF_NODE)
				throw error ?? new SkeinError("SKEIN_FUNCTION_LOAD", `no thread of node ${node} loads the dataset's functions`);
			if (error === undefined) continue;
			state.excluded ??= error;
			state.placer = withOptions(state.placer, { exclude: [...(optionsOfPlacer(state.placer).exclude ?? []), node] });
		}
	}

	/** Returns why the node is left out, if it is. */
	async #judge({ node, missing, edited, code = {} }: Refusal): Promise<SkeinError | undefined> {
		const unknown = (id: string, problem: string): SkeinError =>
			new SkeinError("SKEIN_FUNCTION_UNKNOWN", `node ${node} ${problem}`, { details: { id } });
		if (missing !== undefined)
			return unknown(missing, `does not have this version of ${missing}, a function of the dataset; ${ADVICE}`);
		if (edited !== undefined)
			return unknown(
				edited,
				`has replaced a thread after the code of ${edited} was edited, so it could mix the results of two versions; restart it`,
			);
		for (const [id, hash] of Object.entries(code)) {
			const own = await hashUsedCode(id);
			// If the program's code cannot be compared, the nodes must at least agree with the first of them.
			const allowed = { ...hash, ...this.code[id], ...own };
			if (!isDeepStrictEqual(allowed, { ...allowed, ...hash })) {
				const problem = `has different code for ${id}, or a file of that code was edited after the node or the program started; ${ADVICE}, or ${OPT_OUT}`;
				this.#warn(node, `the dataset leaves out node ${node}, which ${problem}`);
				return unknown(id, problem);
			}
			if (!isDeepStrictEqual(own, hash))
				this.#warn(
					"",
					`the code of ${id} on node ${node} cannot be compared with the program's; ${ADVICE}, or ${OPT_OUT}`,
				);
			this.code[id] = allowed;
		}
		return undefined;
	}

	/** Warns once for each key. */
	#warn(key: string, message: string): void {
		if (!this.#warned.has(key)) process.emitWarning(message, "SkeinWarning");
		this.#warned.add(key);
	}

	/** As in other calls, `place()` overrides the options of the function. */
	#placerOf(stage: Stage | undefined): Placer {
		const given = stage?.place ?? this.#placer;
		return withOptions(withOptions(given, stage?.placement ?? {}), optionsOfPlacer(given)).withSignal(this.#signal);
	}
}
