/** Counts the messages that a node drops, and prints them without flooding its output. */
import { errorMessage, isSkeinError, type Timer } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import type { Unsaved } from "./actor-call.js";

/** A node prints at most so many lines in an interval, and then the number of further dead letters. */
const MAX_LINES = 5;
const INTERVAL_MS = 10_000;
const UNCOUNTED =
	"any tells in their mailboxes are lost, as are those that they have sent to a starting or moving actor, and do not count as deadLetters";

type Counter = Pick<Runtime, "clock" | "countDeadLetter" | "hasLostData">;

export class DeadLetters {
	readonly #runtime: Counter;
	#interval: Timer | undefined;
	#lines = 0;
	#unprinted = 0;
	/** The dead letters since the node began to stop. Nobody will read them from its metrics. */
	#atStop: number | undefined;
	#isFinal = false;

	constructor(runtime: Counter) {
		this.#runtime = runtime;
	}

	/** @param print is not called while the node stops, because it then warns once of all dead letters */
	add(count: number, print?: () => void): void {
		if (this.#isFinal) return;
		for (let left = count; left > 0; left -= 1) this.#runtime.countDeadLetter();
		if (this.#atStop !== undefined) this.#atStop += count;
		else if (print !== undefined) {
			this.#interval ??= this.#runtime.clock.schedule(INTERVAL_MS, () => this.#endInterval());
			this.#lines += 1;
			if (this.#lines <= MAX_LINES) print();
			else this.#unprinted += count;
		}
	}

	/** A mailbox is in the memory of its thread, so nobody can count the tells that are lost with it. */
	onThreadLost(node: string, error: unknown): void {
		const why = isSkeinError(error, "SKEIN_TASK_CANCELLED")
			? "it was blocked, and was terminated"
			: errorMessage(error);
		this.add(0, () => warn(`on node ${node}, a thread with actors has ended, so ${UNCOUNTED}: ${why}`));
	}

	beginStop(): void {
		this.#atStop ??= 0;
	}

	/** Counts the tells that are still in mailboxes. Their threads may report them again as they end. */
	addLast({ tells: queued = 0, isPartial }: Unsaved): void {
		this.beginStop();
		this.add(queued);
		this.#isFinal = queued > 0;
		if (isPartial !== true) return;
		this.#runtime.hasLostData = true;
		warn(`this node is shutting down, and a thread with actors did not respond, so ${UNCOUNTED}`);
	}

	close(): void {
		this.#endInterval();
		if (this.#atStop)
			warn(
				`${this.#atStop} of the tells and topic values on this node were dropped while it was shutting down: its actors did not handle them within the grace period, a mailbox was full, or no node was left for the receivers`,
			);
	}

	#endInterval(): void {
		if (this.#unprinted > 0)
			warn(
				`${this.#unprinted} more messages to actors were dropped within ${INTERVAL_MS / 1_000} s, and count as deadLetters`,
			);
		this.#interval?.cancel();
		this.#interval = undefined;
		this.#lines = 0;
		this.#unprinted = 0;
	}
}

const warn = (message: string): void =>
	process.emitWarning(message, { type: "SkeinWarning", code: "SKEIN_ACTOR_GONE" });
