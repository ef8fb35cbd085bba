/** Keeps the size of the queue for the metrics of this node, which are read without waiting for the store. */
import { type Clock, isSkeinError, type Timer } from "@skein/kernel";
import type { QueueCounts } from "./run-store.js";
import type { StoreConnection } from "./store-connection.js";

const MIN_INTERVAL_MS = 5_000;
const MAX_INTERVAL_MS = 60_000;
/** Counting reads an index, so a large queue is counted less often: a million runs every 40 s. */
const RUNS_PER_MS = 25;

export class QueueCounter {
	readonly #connection: StoreConnection;
	readonly #clock: Clock;
	#counts: QueueCounts | undefined;
	#timer: Timer | undefined;
	#isClosed = false;

	constructor(connection: StoreConnection, clock: Clock) {
		this.#connection = connection;
		this.#clock = clock;
	}

	/** Undefined until the store has responded for the first time. */
	get counts(): QueueCounts | undefined {
		return this.#counts;
	}

	async start(): Promise<void> {
		try {
			this.#counts = await this.#connection.use((store) => store.count());
		} catch (error) {
			if (this.#isClosed || isSkeinError(error, "SKEIN_RUNTIME_CLOSED")) return;
			this.#counts = undefined;
			process.emitWarning(`workflows: could not count the queued runs: ${String(error)}`, { type: "SkeinWarning" });
		}
		const { waiting = 0, sleeping = 0, failed = 0 } = this.#counts ?? {};
		const period = Math.min(MAX_INTERVAL_MS, Math.max(MIN_INTERVAL_MS, (waiting + sleeping + failed) / RUNS_PER_MS));
		if (!this.#isClosed) this.#timer = this.#clock.schedule(period, () => void this.start());
	}

	close(): void {
		this.#isClosed = true;
		this.#timer?.cancel();
	}
}
