/** The pipes of a node. They belong to channels whose ends were given to functions. */
import { SkeinError, untilAborted } from "@skein/kernel";
import { currentTask, distributed, type NodeService, serviceFunctions } from "@skein/runtime/seam";
import { type Batch, Gate, openQueue, type Permission, pour, receiverSource, type Sink, type Source } from "./flow.js";

export class EndService implements NodeService {
	readonly name = "ends";
	readonly functions = serviceFunctions.ends;
	readonly runsOn = "main";
	readonly asksAtOnce = true;
	readonly module = import.meta.url;
	start(): void {}
	async drain(): Promise<void> {}
	async close(): Promise<void> {}
}

/** The pipes on this loop. In worker threads there are none. */
export const pipesHere = new Map<string, Pipe>();

const place = { module: import.meta.url, service: "ends" };

/** A pipe can be entered as long as this call runs. Its end ends the side that was given to a function. */
export const holdPipe = distributed(
	{ id: "skein/ends/hold", ...place },
	async (id: string, given: Side): Promise<void> => {
		const task = currentTask();
		const pipe = new Pipe();
		pipesHere.set(id, pipe);
		task.report(task.node);
		await untilAborted(task.signal);
		pipesHere.delete(id);
		pipe.leave(given);
	},
);

export const giveValues = distributed(
	{ id: "skein/ends/give", ...place },
	async (id: string, batches: AsyncIterable<Batch>): Promise<void> => {
		const task = currentTask();
		await findPipe(id).give(batches, (permission) => task.report(permission));
	},
);

/** It reports once when the values begin, and again if nobody will read them any more. */
export const takeValues = distributed(
	{ id: "skein/ends/take", ...place },
	(id: string, allowed: AsyncIterable<number>): AsyncGenerator<Batch, void, undefined> => {
		const task = currentTask();
		const values = findPipe(id).take(allowed, () => task.report("over"));
		task.report("begun");
		return values;
	},
);

function findPipe(id: string): Pipe {
	const pipe = pipesHere.get(id);
	if (pipe !== undefined) return pipe;
	throw new SkeinError("SKEIN_SYNC_CLOSED", "the call that this end of a channel was moved to has ended");
}

export type Side = "giver" | "taker";

/** How many values wait on the main loop for a taker in another thread. */
const BUFFER_CAPACITY = 64;

/**
 * Brings values from one thread to another, through the main loop of the node where their channel was created. If the
 * channel itself is on that loop, the pipe ends in it.
 *
 * P1  values arrive in order. If the giver dies, an error comes after those that have arrived.
 * P2  the taker says how many values it has capacity for, in total, and the giver sends no more.
 * P3  when the taker wants no more, the giver is notified. What it has accepted by then still arrives.
 * P4  the end of the function that has one of the ends closes that end: what it has sent arrives, what it has not read
 *     is dropped.
 */
class Pipe {
	readonly #here = new Set<Side>();
	#permission: Permission = { allowed: 0, isClosed: false };
	#notifyGiver: (permission: Permission) => void = () => undefined;
	#notifyTaker: () => void = () => undefined;
	#sink: Sink;
	#source: Source;
	/** The sides whose ends are on this loop. */
	readonly #ends = new Set<Side>();
	/** Holds back what leaves this loop. */
	readonly #gate = new Gate();
	#isDropped = false;

	constructor() {
		const { sink, receiver } = openQueue(BUFFER_CAPACITY);
		this.#sink = sink;
		this.#source = receiverSource(receiver);
	}

	/** The giver is in another thread. Resolves when the last value was taken over. */
	async give(batches: AsyncIterable<Batch>, notify: (permission: Permission) => void): Promise<void> {
		this.#enter("giver");
		this.#notifyGiver = notify;
		notify(this.#permission);
		await this.#pour(batches);
	}

	/**
	 * The taker is in another thread.
	 * @param allowed how many values it has capacity for, in total; it ends when no more are wanted
	 */
	take(allowed: AsyncIterable<number>, notify: () => void): AsyncGenerator<Batch, void, undefined> {
		this.#enter("taker");
		this.#notifyTaker = notify;
		void this.#follow(allowed);
		return this.#leaving();
	}

	/** The giver is on this loop. */
	giveFrom(source: Source): void {
		this.#enter("giver");
		this.#source = source;
		this.#notifyGiver = ({ isClosed }) => {
			if (isClosed) source.close();
		};
		this.#notifyGiver(this.#permission);
		this.#begin("giver");
	}

	/** The taker is on this loop. */
	takeInto(sink: Sink): void {
		this.#enter("taker");
		this.#sink = sink;
		this.#permit({ allowed: sink.window });
		void sink.closed.then(() => this.#permit({ isClosed: true }));
		this.#begin("taker");
	}

	/** This is called when the function has ended that one of the ends was given to. */
	leave(side: Side): void {
		if (side === "taker") {
			this.#drop();
			this.#notifyTaker();
		} else if (this.#here.has("giver")) this.#permit({ isClosed: true });
		else this.#sink.end();
	}

	/** @throws SKEIN_SYNC_CLOSED if the end was taken before, as by an earlier attempt of the same call */
	#enter(side: Side): void {
		if (this.#here.has(side))
			throw new SkeinError("SKEIN_SYNC_CLOSED", "this end of the channel was already taken by another function");
		this.#here.add(side);
	}

	/** If both ends are on this loop, nobody else moves the values. */
	#begin(side: Side): void {
		this.#ends.add(side);
		if (this.#ends.size === 2) void this.#pour(this.#gate.let(this.#source));
	}

	#pour(batches: AsyncIterable<Batch>): Promise<void> {
		return pour(this.#untilDropped(batches), this.#sink, (allowed) => {
			// A taker in another thread says itself how much capacity it has.
			if (this.#ends.has("taker")) this.#permit({ allowed });
		});
	}

	async *#untilDropped(batches: AsyncIterable<Batch>): AsyncGenerator<Batch, void, undefined> {
		for await (const batch of batches) {
			if (this.#isDropped) return;
			yield batch;
		}
	}

	async *#leaving(): AsyncGenerator<Batch, void, undefined> {
		try {
			yield* this.#untilDropped(this.#gate.let(this.#source));
		} finally {
			this.#drop();
		}
	}

	async #follow(allowed: AsyncIterable<number>): Promise<void> {
		try {
			for await (const count of allowed) this.#permit({ allowed: count });
			this.#permit({ isClosed: true });
		} catch {
			// The taker has died.
			this.#drop();
		}
	}

	#drop(): void {
		if (this.#isDropped) return;
		this.#isDropped = true;
		this.#source.close();
		this.#permit({ isClosed: true });
	}

	#permit(change: Partial<Permission>): void {
		this.#permission = { ...this.#permission, ...change };
		this.#gate.set(this.#permission);
		this.#notifyGiver(this.#permission);
	}
}
