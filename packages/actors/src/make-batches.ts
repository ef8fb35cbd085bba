/**
 * Constructs many actors with one call from a home to a thread of its own node. This file has both ends of that call.
 *
 * B1  each actor has its own outcome. One that fails, or has an `onStart`, neither fails nor delays the others.
 * B2  slow constructors do not hold the thread: after TIME_SLICE_MS it responds, and the home sends the rest again.
 */
import { afterMicrotasks } from "@skein/kernel";
import type { RunningTask } from "@skein/runtime/seam";
import type { ActorHead, NewActor } from "./actor-call.js";

const TIME_SLICE_MS = 5;
const MAX_BATCH_SIZE = 256;

interface BatchResponse {
	/** How many constructors have run. */
	readonly count: number;
	/** The indexes of the actors whose outcomes the home has to ask for. */
	readonly unsettled: readonly number[];
}

interface Queued {
	readonly actor: NewActor;
	resolve(outcome?: unknown): void;
	reject(error: unknown): void;
}

/** The home's end, for one class in one session. */
export class MakeBatches {
	readonly #session: string;
	readonly #ask: (head: ActorHead) => PromiseLike<unknown>;
	readonly #queued: Queued[] = [];

	constructor(session: string, ask: (head: ActorHead) => PromiseLike<unknown>) {
		this.#session = session;
		this.#ask = ask;
	}

	/** Resolves when the actor has started. Rejects with the error of its constructor. */
	make(actor: NewActor): Promise<unknown> {
		if (this.#queued.length === 0) afterMicrotasks(this.#flush);
		return new Promise((resolve, reject) => this.#queued.push({ actor, resolve, reject }));
	}

	readonly #flush = (): void => {
		while (this.#queued.length > 0) void this.#send(this.#queued.splice(0, MAX_BATCH_SIZE));
	};

	async #send(batch: Queued[]): Promise<void> {
		try {
			while (batch.length > 0) {
				const actors = batch.map(({ actor }) => actor);
				const { count, unsettled } = (await this.#ask(["makeAll", this.#session, actors])) as BatchResponse;
				for (const at of unsettled) batch[at]!.resolve(this.#ask(["made", this.#session, actors[at]![0]]));
				for (const { resolve } of batch.splice(0, count)) resolve();
			}
		} catch (error) {
			for (const { reject } of batch) reject(error);
		}
	}
}

/** The thread's end, for one session. */
export class BatchedStarts {
	readonly #unsettled = new Map<string, Promise<void>>();

	/** @param make returns a promise if the actor has not started yet */
	makeAll(
		task: RunningTask,
		actors: readonly NewActor[],
		make: (task: RunningTask, actor: NewActor) => Promise<void> | undefined,
	): BatchResponse {
		const until = task.clock.now() + TIME_SLICE_MS;
		const unsettled: number[] = [];
		let count = 0;
		do {
			const actor = actors[count]!;
			const own = task.successor();
			let start: Promise<void> | undefined;
			try {
				start = own.enter(() => make(own, actor));
			} catch (error) {
				start = Promise.reject(error);
			}
			if (start !== undefined) {
				// The home gets the error from `take`.
				start.catch(() => undefined);
				this.#unsettled.set(actor[0], start);
				unsettled.push(count);
			}
			count += 1;
		} while (count < actors.length && task.clock.now() < until);
		return { count, unsettled };
	}

	take(id: string): Promise<void> | undefined {
		const start = this.#unsettled.get(id);
		this.#unsettled.delete(id);
		return start;
	}
}
