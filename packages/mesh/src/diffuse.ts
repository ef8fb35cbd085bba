/** `defineJob` describes a job, and `diffuse` does it on all nodes that it reaches from neighbour to neighbour. */
import { SkeinError } from "@skein/kernel";
import { requireFunction } from "@skein/registry";
import { spawnBlocking } from "@skein/runtime/seam";
import { startJob } from "./mesh-service.js";
import type { Votes } from "./vote.js";

/** The options of `diffuse`. */
export interface DiffuseOptions {
	/** The hop limit: how many times a piece may be forwarded to a neighbour. Default: 8. */
	readonly energy?: number;
	/**
	 * How many nodes compute each piece, 1 to 5. The majority result wins. A process warning names nodes that were
	 * outvoted, and says if there were too few nodes. Default: 1.
	 */
	readonly replicas?: number;
}

/** A node asks itself and its neighbours, and some of these may have gone. */
const MAX_REPLICAS = 5;

/**
 * Runs a map-reduce job without a coordinator, and resolves with the merged result. Pieces spread from busy nodes to
 * less busy neighbours, and results are merged on their way back. If a node is lost, others take over its pieces, so
 * `work` may run more than once for a piece.
 *
 * @throws SKEIN_MESH_INVALID, SKEIN_MESH_FAILED if a function of the job threw an error
 * @example const counts = await diffuse(wordCount, "./docs");
 */
export async function diffuse<I, P, R>(job: Job<I, P, R>, input: I, options: DiffuseOptions = {}): Promise<R> {
	const { energy = 8, replicas = 1 } = options;
	if (!Number.isInteger(energy) || energy < 0) {
		throw new SkeinError("SKEIN_MESH_INVALID", `energy must be a whole number of 0 or more, not ${String(energy)}`);
	}
	if (!Number.isInteger(replicas) || replicas < 1 || replicas > MAX_REPLICAS) {
		const message = `replicas must be a whole number from 1 to ${MAX_REPLICAS}, not ${String(replicas)}`;
		throw new SkeinError("SKEIN_MESH_INVALID", message);
	}
	const functions = {
		work: requireFunction(job.work, "the work of a job").id,
		merge: requireFunction(job.merge, "the merge of a job").id,
	};
	const pieces: P[] = [];
	for await (const piece of await job.split(input)) pieces.push(piece);
	if (pieces.length === 0)
		throw new SkeinError("SKEIN_MESH_INVALID", "split returned no pieces, so there is no result");
	const { result, votes } = await spawnBlocking(startJob, functions, pieces, energy, replicas);
	if (votes !== undefined) warnOfVotes(votes, replicas);
	return result as R;
}

function warnOfVotes({ fewest, outvoted }: Votes, replicas: number): void {
	const warn = (message: string): void => process.emitWarning(`diffuse: ${message}`, { type: "SkeinWarning" });
	for (const [node, pieces] of outvoted) {
		warn(`${node} was outvoted: the majority of nodes had a different result for ${pieces} of its pieces`);
	}
	if (fewest < replicas) warn(`too few nodes could vote: some pieces have ${fewest} of ${replicas} votes`);
}

/** A map-reduce job for `diffuse`, with input `I`, pieces `P` and result `R`. */
export interface Job<I, P, R> {
	/** Splits the input into pieces. The program that starts the job calls this. */
	readonly split: (input: I) => Iterable<P> | AsyncIterable<P> | Promise<Iterable<P>>;
	/** Computes the result of one piece. It must be a distributed function that the nodes offer. */
	readonly work: (piece: P) => R | Promise<R>;
	/** Merges two results into one. They may come in any order. This must be a distributed function, too. */
	readonly merge: (one: R, other: R) => R | Promise<R>;
}

/**
 * Checks a job for `diffuse` and returns it.
 *
 * @throws SKEIN_MESH_INVALID
 * @example
 * const total = defineJob({ split: (numbers: number[]) => numbers, work: square, merge: add });
 */
export function defineJob<I, P, R>(job: Job<I, P, R>): Job<I, P, R> {
	for (const name of ["split", "work", "merge"] as const) {
		if (typeof job[name] === "function") continue;
		throw new SkeinError("SKEIN_MESH_INVALID", `defineJob needs three functions, but ${name} is not a function`);
	}
	return job;
}
