/**
 * Sends the events of an actor from its thread to its node, in order.
 *
 * B1  an event that is broadcast while a save is pending waits for it, and is withdrawn if the save fails. It then counts as missed.
 * B2  an event outlives the abort of its message. An actor that stops waits for its events, so its next activation cannot overtake them.
 */
import { errorMessage, LinkedQueue, SkeinError } from "@skein/kernel";
import { callHere, type RunningTask } from "@skein/runtime/seam";
import type { ActorCell } from "../actor-cell.js";
import { describeActor } from "../cell-errors.js";
import { identityOf } from "../identity/identity.js";
import { fieldsOf } from "../state/saved-fields.js";
import { encodeState } from "../state/state-record.js";
import { fitsBatch } from "../topics/subscriptions.js";
import { appendEvents } from "./event-calls.js";
import { ENTRY_OVERHEAD_BYTES, type LogEntry, MAX_EVENT_BYTES } from "./event-log.js";
import { type EventOutbox, outboxes } from "./open-outboxes.js";

const MAX_UNSENT_BYTES = 64 * 2 ** 20;
const MAX_BATCHES_IN_FLIGHT = 16;

export const notKeyed = (): SkeinError =>
	new SkeinError(
		"SKEIN_ACTOR_EVENTS",
		"only keyed actors have events; get one with actorOf(Class, key), or publish to a topic()",
	);

export function broadcast(cell: ActorCell, task: RunningTask, event: unknown): void {
	// A trial instance only reveals the names of the state fields.
	if (cell.birth?.isTrial === true) return;
	if (cell.outcome !== undefined)
		throw new SkeinError("SKEIN_ACTOR_EVENTS", `${describeActor(cell)} has ended, so it cannot broadcast`);
	const bytes = encodeState(event, "the event");
	if (bytes.length > MAX_EVENT_BYTES) {
		const message = `${describeActor(cell)}: the event has ${bytes.length} bytes, and the limit is 1 MiB; broadcast an id, and let listeners fetch the data with a call`;
		throw new SkeinError("SKEIN_ACTOR_EVENTS", message);
	}
	if (!outboxes.has(cell)) {
		if (identityOf(cell.id) === undefined) throw notKeyed();
		outboxes.set(cell, new Outbox(cell, task.successor()));
	}
	outboxes.get(cell)!.add(bytes);
}

interface Unsent {
	readonly bytes: Uint8Array;
	state: "held" | "ready" | "withdrawn";
}

class Outbox implements EventOutbox {
	readonly #cell: ActorCell;
	readonly #task: RunningTask;
	readonly #queue = new LinkedQueue<Unsent>();
	#bytes = 0;
	#inFlight = 0;
	#isScheduled = false;
	#onEmpty: (() => void) | undefined;

	constructor(cell: ActorCell, task: RunningTask) {
		this.#cell = cell;
		this.#task = task;
		cell.signal.addEventListener("abort", () => this.#send(), { once: true });
	}

	add(bytes: Uint8Array): void {
		const cell = this.#cell;
		if (this.#bytes > MAX_UNSENT_BYTES) {
			const message = `${describeActor(cell)} has 64 MiB of unsent events; they leave when the method awaits I/O or a timer, and no save is pending`;
			throw new SkeinError("SKEIN_ACTOR_EVENTS", message);
		}
		const unsent: Unsent = { bytes, state: cell.writes === undefined ? "ready" : "held" };
		this.#queue.push(unsent);
		this.#bytes += ENTRY_OVERHEAD_BYTES + bytes.length;
		if (cell.writes === undefined) this.#schedule();
		else void this.#hold(unsent, cell.writes);
	}

	async flush(): Promise<void> {
		if (this.#queue.size + this.#inFlight === 0) return;
		await new Promise<void>((resolve) => {
			this.#onEmpty = resolve;
		});
	}

	/** `writes` is only the last of the pending writes. An earlier one that fails shows as a rollback. */
	async #hold(unsent: Unsent, writes: Promise<void>): Promise<void> {
		const fields = fieldsOf(this.#cell)!;
		const { lastRollback } = fields;
		try {
			await writes;
			unsent.state = fields.lastRollback === lastRollback ? "ready" : "withdrawn";
		} catch {
			// The error goes to the code that has asked for the write.
			unsent.state = "withdrawn";
		}
		this.#schedule();
	}

	#schedule(): void {
		if (this.#isScheduled) return;
		this.#isScheduled = true;
		void Promise.resolve().then(() => this.#send());
	}

	/** After a crash nothing may wait, because the next activation does not. */
	#send(): void {
		this.#isScheduled = false;
		const hasEnded = this.#cell.outcome !== undefined;
		const hasNext = (): boolean => this.#queue.size > 0 && (hasEnded || this.#queue.first!.state !== "held");
		while (hasNext() && (hasEnded || this.#inFlight < MAX_BATCHES_IN_FLIGHT)) {
			const entries: LogEntry[] = [];
			for (const before = this.#bytes; hasNext();) {
				const { bytes, state } = this.#queue.first!;
				if (!fitsBatch(before - this.#bytes, ENTRY_OVERHEAD_BYTES + bytes.length)) break;
				this.#queue.shift();
				this.#bytes -= ENTRY_OVERHEAD_BYTES + bytes.length;
				entries.push(state === "ready" ? bytes : undefined);
			}
			void this.#sendBatch(entries);
		}
		if (this.#queue.size + this.#inFlight === 0) this.#onEmpty?.();
	}

	async #sendBatch(entries: readonly LogEntry[]): Promise<void> {
		const append = (batch: readonly LogEntry[]) =>
			this.#task.enter(() => callHere().spawnFn(appendEvents, this.#cell.id, batch));
		this.#inFlight += 1;
		try {
			await append(entries);
		} catch (error) {
			this.#task.log(`${describeActor(this.#cell)} has lost ${entries.length} of its events: ${errorMessage(error)}`);
			// If this fails, too, the node is ending, which listeners report as a gap.
			await append(entries.map(() => undefined)).outcome();
		}
		this.#inFlight -= 1;
		this.#send();
	}
}
