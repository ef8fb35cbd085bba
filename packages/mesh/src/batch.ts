/** Neighbours send each other batches with pieces of a job. The results are merged on their way back. */
import { isSkeinError } from "@skein/kernel";
import { addVotes, type Votes } from "./vote.js";

/** The ids of the two functions of a job that nodes call. */
export interface JobFunctions {
	readonly work: string;
	readonly merge: string;
}

export interface Piece {
	readonly number: number;
	readonly data: unknown;
}

export interface Batch {
	readonly pieces: readonly Piece[];
	/** How many more times a piece may be passed on to a neighbour. */
	readonly energy: number;
	/** How many nodes do each piece and vote on its result. */
	readonly replicas: number;
}

/** The results of some pieces, merged into one. */
export interface Part {
	/** The node that has the part may add to this list. */
	readonly numbers: number[];
	readonly result: unknown;
	/** It is undefined if each piece was done by one node only. */
	readonly votes?: Votes | undefined;
}

/** A merge that is lost this many times in a row probably ends its thread each time. Nodes that die cause fewer losses. */
const MAX_LOSSES = 10;

interface ResultsHost {
	merge(one: unknown, other: unknown): Promise<unknown>;
	/** This is called when two results have been merged. */
	changed(): void;
	fail(error: unknown): void;
}

/** Merges the results of a batch, two at a time, until there is one. */
export class Results {
	readonly #host: ResultsHost;
	readonly #parts: Part[] = [];
	#isMerging = false;
	/** How many merges in a row were lost. */
	#lost = 0;

	constructor(host: ResultsHost) {
		this.#host = host;
	}

	add(part: Part): void {
		this.#parts.push(part);
		void this.#merge();
	}

	/** Undefined as long as some results are not merged. */
	get merged(): Part | undefined {
		return this.#isMerging || this.#parts.length !== 1 ? undefined : this.#parts[0];
	}

	clear(): void {
		this.#parts.length = 0;
	}

	async #merge(): Promise<void> {
		while (!this.#isMerging && this.#parts.length > 1) {
			const [one, other] = this.#parts.splice(0, 2) as [Part, Part];
			this.#isMerging = true;
			try {
				const result = await this.#host.merge(one.result, other.result);
				this.#lost = 0;
				const votes = addVotes(one.votes, other.votes);
				const [few, many] = [one.numbers, other.numbers].sort((a, b) => a.length - b.length) as [number[], number[]];
				// The longer list is not copied: a long job merges thousands of times.
				for (const number of few) many.push(number);
				this.#parts.push({ numbers: many, result, votes });
			} catch (error) {
				this.#lost += 1;
				if (isSkeinError(error, "SKEIN_TASK_LOST") && this.#lost < MAX_LOSSES) this.#parts.push(one, other);
				else this.#host.fail(error);
			}
			this.#isMerging = false;
			this.#host.changed();
		}
	}
}
