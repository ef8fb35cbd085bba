/**
 * Does what others ask of the records, in groups, and tells them what has changed. It is in a thread of its own, because
 * the disk and other processes can make it wait. For a store in memory it is beside those who ask.
 *
 * H1  what one message asks for is stored in one commit, which also takes the runs that are wanted.
 *     If that is not possible, each request is tried by itself.
 * H2  the commit that takes a run for the first time also records that its attempt begins, unless something has kept it from that.
 */
import { type Database, inOneCommit, isSkeinError } from "@skein/kernel";
import { keptRun } from "../kept-run.js";
import { bodyOf } from "../stored-record.js";
import type { Change, Records, TakenRow } from "./run-table.js";

type Operation = Exclude<keyof Records, "changes" | "last" | "take" | "hasWork" | "prune">;

export interface Request {
	readonly number: number;
	readonly operation: Operation;
	readonly values: readonly unknown[];
}

export interface Answer {
	readonly number: number;
	readonly value?: unknown;
	readonly error?: { readonly code: string; readonly message: string };
}

export interface Asked {
	readonly requests: readonly Request[];
	/** How many runs are wanted now. */
	readonly wanted: number;
	/** The name of the node that wants them. */
	readonly node?: string | undefined;
}

export interface Told {
	readonly answers: readonly Answer[];
	readonly runs: readonly TakenRow[];
	readonly changes: readonly Change[];
}

const READS: ReadonlySet<Operation> = new Set<Operation>(["find", "list", "taken", "count", "sleeping"]);

export interface TableHostOptions {
	readonly database: Pick<Database, "exec" | "checkpoint">;
	readonly table: Records;
	/** Milliseconds. */
	readonly lease: number;
	readonly tell: (told: Told) => void;
	/** Called when something was stored that other processes may wait for. */
	readonly wakeOthers?: () => void;
}

export class TableHost {
	readonly #options: TableHostOptions;
	#wanted = 0;
	#node: string | undefined;
	/** The number of the last record whose change was told. */
	#last: number;

	constructor(options: TableHostOptions) {
		this.#options = options;
		this.#last = options.table.last();
	}

	accept({ requests, wanted, node }: Asked): void {
		this.#wanted = wanted;
		this.#node = node;
		if (requests.every(({ operation }) => READS.has(operation)))
			this.#tell(this.#answerEach(requests), this.#takeAlone());
		else this.#store(requests);
		if (requests.some(isAwaited)) this.#options.wakeOthers?.();
	}

	/** Tells what others have stored, and takes runs if some are wanted. */
	look(): void {
		this.#tell([], this.#takeAlone());
	}

	/** Removes what was kept for long enough. @param keep how many milliseconds ends are kept */
	prune(keep: number): void {
		inOneCommit(this.#options.database, () => this.#options.table.prune(keep));
	}

	#store(requests: readonly Request[]): void {
		let done: readonly [readonly Answer[], readonly TakenRow[]];
		try {
			done = inOneCommit(this.#options.database, () => [requests.map((one) => this.#answer(one)), this.#take()]);
		} catch {
			done = [this.#answerEach(requests), this.#takeAlone()];
		}
		this.#tell(...done);
	}

	#tell(answers: readonly Answer[], runs: readonly TakenRow[]): void {
		const { table, tell } = this.#options;
		const changes = table.changes(this.#last);
		this.#last = changes.at(-1)?.sequence ?? this.#last;
		this.#wanted -= runs.length;
		if (answers.length + changes.length + runs.length > 0) tell({ answers, changes, runs });
	}

	#take(): readonly TakenRow[] {
		const { table, lease } = this.#options;
		const node = this.#node;
		return (this.#wanted > 0 ? table.take(this.#wanted, lease) : []).map((run) => {
			if (node === undefined || run.given > 1) return run;
			const begun = keptRun.begun({ node, attempt: 0, args: bodyOf(run.bytes) });
			return { ...run, token: table.put("begun", run.id, begun, { sequence: 0 }) };
		});
	}

	#takeAlone(): readonly TakenRow[] {
		const { database, table } = this.#options;
		try {
			return this.#wanted > 0 && table.hasWork() ? inOneCommit(database, () => this.#take()) : [];
		} catch {
			// It is tried again soon, and who asks for something else gets the reason.
			return [];
		}
	}

	#answerEach(requests: readonly Request[]): readonly Answer[] {
		return requests.map((request) => {
			const answer = (): Answer => this.#answer(request);
			try {
				return READS.has(request.operation) ? answer() : inOneCommit(this.#options.database, answer);
			} catch (error) {
				return { number: request.number, error: told(error) };
			}
		});
	}

	#answer({ number, operation, values }: Request): Answer {
		const { table } = this.#options;
		return { number, value: Reflect.apply(table[operation], table, values) };
	}
}

/** True if others may wait for what the request stores. */
const isAwaited = ({ operation, values: [stream] }: Request): boolean =>
	operation === "giveBack" || (operation === "put" && stream !== "begun" && stream !== "steps");

/** An error in a form that survives its way to another thread. */
export function told(error: unknown): NonNullable<Answer["error"]> {
	const { message } = error as Error;
	if (isSkeinError(error)) return { code: error.code, message };
	if (/full/i.test(message))
		return { code: "SKEIN_DURABLE_FULL", message: `the disk of the workflow store is full: ${message}` };
	if (/too big/i.test(message))
		return { code: "SKEIN_DURABLE_TOO_LARGE", message: `a durable call is larger than SQLite can store: ${message}` };
	return { code: "SKEIN_TRANSPORT_UNREACHABLE", message: `the workflow store is not responding: ${message}` };
}
