/** Everything by which a node with threads takes part in the work of the queue. */
import { type Clock, isSkeinError, realClock, realRandom, type Timer } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import type { QueueServer } from "./queue-server.js";
import type { QueueCounts } from "./run-queue.js";
import { RunTaker } from "./run-taker.js";
import { RunWaker } from "./run-waker.js";
import { RunWorker } from "./run-worker.js";

export interface QueueWork {
	/** Called when a run has read or stored steps through this node. */
	noteSteps(id: string): void;
	/** Called when a run has begun to wait for something, or goes on. */
	rest(id: string, rests: boolean): void;
	/** Takes no more runs, and resolves when the present ones have ended. */
	drain(): Promise<void>;
	/**
	 * Ends the present calls, and gives their runs back to the queue. If the server is away, other nodes get them when
	 * their leases end.
	 */
	close(): Promise<void>;
}

export function startWork(server: QueueServer, runtime: Runtime, threads: number): QueueWork {
	const common = { server, clock: realClock, random: realRandom, runtime, threads };
	const worker = new RunWorker(common);
	const taker = new RunTaker({ ...common, worker });
	const waker = new RunWaker({ ...common, ranked: taker, hasFunction: (id) => worker.functions.has(id) });
	server.onOpen((queue) => queue.removeLeftovers?.());
	taker.start();
	void waker.start();
	return {
		noteSteps: (id) => worker.noteSteps(id),
		rest: (id, rests) => worker.rest(id, rests),
		drain: () => taker.drain(),
		async close() {
			waker.close();
			server.stopWaiting();
			worker.stop();
			await taker.drain();
		},
	};
}

/** Milliseconds. */
const PERIOD = 5_000;

/** Keeps the size of the queue for the metrics of this node, which are read without waiting for the server. */
export class QueueCounter {
	readonly #server: QueueServer;
	readonly #clock: Clock;
	#counts: QueueCounts | undefined;
	#timer: Timer | undefined;
	#isClosed = false;

	constructor(server: QueueServer, clock: Clock) {
		this.#server = server;
		this.#clock = clock;
	}

	/** Undefined until the server has answered for the first time. */
	get counts(): QueueCounts | undefined {
		return this.#counts;
	}

	async start(): Promise<void> {
		try {
			this.#counts = await this.#server.use((queue) => queue.count());
		} catch (error) {
			if (this.#isClosed || isSkeinError(error, "SKEIN_RUNTIME_CLOSED")) return;
			this.#counts = undefined;
			process.emitWarning(`workflows: could not count the queued runs: ${String(error)}`, { type: "SkeinWarning" });
		}
		if (!this.#isClosed) this.#timer = this.#clock.schedule(PERIOD, () => void this.start());
	}

	close(): void {
		this.#isClosed = true;
		this.#timer?.cancel();
	}
}
