/** Warns a process that waits for the result, the stream or the progress of a run if the store says that no node will continue that run for now. */
import { backoff, type Clock, errorMessage, InFlight, type Timer } from "@skein/kernel";
import { runsWith } from "./run-lists.js";
import type { RunStore, StoreAccess } from "./run-store.js";

/** The time between checks doubles for as long as there are waits. */
const FIRST_CHECK_MS = 5_000;
const MAX_PERIOD_MS = 30_000;
/** How many runs one check reads. The next check continues with the others. */
const MAX_READS = 20;
const MAX_WARNINGS = 100;
const DRAINED = "the queue is drained, and nodes take no runs until `skein durable resume`";
const NO_WORKER = "this node has no worker threads, and no other node is running a run of this store";

export class ResultWatch {
	readonly #connection: Pick<StoreAccess, "use">;
	readonly #clock: Clock;
	readonly #takesRuns: boolean;
	/** The ids of the runs, under ascending keys. */
	readonly #waits = new InFlight<string>();
	/** The causes that were reported. Many runs may have the same one. */
	readonly #warned = new Set<string>();
	#lastAdded = 0;
	#lastRead = 0;
	/** It stays set during a check. */
	#timer: Timer | undefined;
	#isClosed = false;

	constructor(connection: Pick<StoreAccess, "use">, clock: Clock, takesRuns = true) {
		this.#takesRuns = takesRuns;
		this.#connection = connection;
		this.#clock = clock;
	}

	/** Watches the run until `end` settles. */
	add(id: string, end: Promise<unknown>): void {
		const key = this.#waits.add(id);
		this.#lastAdded = key;
		const remove = (): boolean => this.#waits.delete(key);
		end.then(remove, remove);
		this.#timer ??= this.#schedule(0);
	}

	close(): void {
		this.#isClosed = true;
		this.#timer?.cancel();
	}

	#schedule(checks: number): Timer | undefined {
		if (this.#isClosed || this.#waits.size === 0) return undefined;
		// Only waits that last for a whole period cost a read.
		const newest = this.#lastAdded;
		return this.#clock.schedule(backoff(checks, FIRST_CHECK_MS, MAX_PERIOD_MS), () => void this.#check(newest, checks));
	}

	async #check(newest: number, checks: number): Promise<void> {
		const keys = this.#waits.keys().filter((key) => key > this.#lastRead && key <= newest);
		this.#lastRead = keys.length > MAX_READS ? keys[MAX_READS - 1]! : 0;
		try {
			if (keys.length > 0) await this.#connection.use((store) => this.#read(store, keys.slice(0, MAX_READS)));
		} catch (error) {
			this.#warn("could not read the status of the awaited runs", errorMessage(error));
		}
		this.#timer = this.#schedule(checks + 1);
	}

	async #read(store: RunStore, keys: readonly number[]): Promise<void> {
		const isDrained = await store.isDrained();
		const isIdle = !this.#takesRuns && (await runsWith(store, ["running"], 1).next()).done === true;
		for (const key of keys) {
			const id = this.#waits.get(key);
			const run = id === undefined ? undefined : await store.find(id);
			if (run?.status !== "waiting" && run?.status !== "sleeping") continue;
			const cause = isDrained ? DRAINED : (run.problem ?? (isIdle && run.status === "waiting" ? NO_WORKER : undefined));
			if (cause !== undefined) this.#warn(`still waiting for the run ${id} of ${run.function}`, cause);
		}
	}

	#warn(what: string, cause: string): void {
		if (this.#isClosed || this.#warned.has(cause) || this.#warned.size >= MAX_WARNINGS) return;
		this.#warned.add(cause);
		process.emitWarning(`workflows: ${what}: ${cause}`, { type: "SkeinWarning" });
	}
}
