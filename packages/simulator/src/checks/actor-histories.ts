/** The history of each actor in an explored run: its messages and its responses. */
import { errorMessage, isSkeinError, type WatchedMessage } from "@skein/kernel";
import { type Deadlocks, idOf } from "./deadlocks.js";
import { currentInitiator, type Initiator, isAlive, type ProgramCalls, shortName } from "./program-calls.js";

type Method = (...args: unknown[]) => unknown;

/** An error is identified by its message. */
export type Reply = { readonly value: unknown } | { readonly error: string };

export interface Operation {
	readonly method: string;
	readonly args: readonly unknown[];
	/** The interval in which it took effect. `repliedAt` is infinite if it may also have had no effect. */
	readonly sent: number;
	readonly repliedAt: number;
	/** Undefined if any response is acceptable. */
	readonly reply: Reply | undefined;
}

export interface History {
	/** Such as `Cart "ann"`. */
	readonly name: string;
	readonly make: () => object;
	/** In the order in which they have begun. */
	readonly operations: readonly Operation[];
}

interface StartedMessage extends Initiator {
	readonly message: WatchedMessage;
	/** Undefined if they cannot be copied. */
	readonly args: readonly unknown[] | undefined;
	readonly begun: number;
	/** Set when it has ended, if the result can be copied. */
	reply?: Reply | undefined;
	/** The other messages that ran concurrently in its instance. */
	readonly beside: StartedMessage[];
}

export class ActorHistories {
	readonly #calls: ProgramCalls;
	readonly #deadlocks: Deadlocks;
	/** By the ids of the actors. */
	readonly #startedMessages = new Map<string, StartedMessage[]>();
	/** By instance. */
	readonly #running = new Map<object, Set<StartedMessage>>();
	/** The ids of the actors that also change without a message. */
	readonly #timed = new Set<string>();

	constructor(calls: ProgramCalls, deadlocks: Deadlocks) {
		this.#calls = calls;
		this.#deadlocks = deadlocks;
	}

	/** Returns what is called in place of the method. */
	arrives(message: WatchedMessage, method: Method): Method {
		const by = currentInitiator();
		const { cell } = message;
		let hasBegun = false;
		this.#calls.names.set(idOf(by), `${shortName(cell.name)}.${message.method}`);
		const first = (): StartedMessage[] => [...(this.#running.get(cell) ?? [])].filter((one) => isOrdinary(one.message));
		if (isOrdinary(message) && first().length > 0)
			this.#deadlocks.begin({
				by,
				targets: () => first().map(idOf),
				text: () => `waits for ${first().map((one) => this.#calls.nameOf(one))} of the same actor to finish`,
				isOpen: () => !hasBegun && by.task?.isOver === false && !by.task.aborted,
			});
		const begin = (run: () => unknown): unknown => {
			hasBegun = true;
			return this.#run(by, message, run);
		};
		return function (this: unknown, ...args) {
			return begin(() => method.apply(this, args));
		};
	}

	/** The histories of keyed actors whose messages did not run sequentially in one instance. */
	doubtful(): readonly History[] {
		const made = new Map(this.#calls.all.map((one) => [one.call.id, one]));
		return [...this.#startedMessages].flatMap(([id, all]) => {
			const { cell, key } = all[0]!.message;
			const hasMoved = all.some(({ message }) => message.cell !== cell);
			// An actor without a saved state is expected to restart from scratch.
			if (hasMoved ? !all.some(({ message }) => message.hasState) : all.every(({ beside }) => beside.length === 0))
				return [];
			if (key === undefined || this.#timed.has(id) || all.some(({ args }) => args === undefined)) return [];
			const operations = all.map(({ message, args, begun, reply, beside, ...doer }): Operation => {
				const call = message.kind === "call" ? made.get(idOf(doer)) : undefined;
				const hasReply = call !== undefined && isAlive(call) && isOwnOutcome(call.call) && reply !== undefined;
				// A reentrant method is meant to see the partial effects of an ordinary one.
				const isSeen = hasReply && !beside.some((other) => isOrdinary(other.message));
				return {
					method: message.method,
					args: args!,
					sent: call?.sent ?? (message.kind === "tell" ? 0 : begun),
					repliedAt: hasReply ? call.repliedAt : Number.POSITIVE_INFINITY,
					reply: isSeen ? reply : undefined,
				};
			});
			const make = (): object => new (cell.of as new (key: string) => object)(key);
			return [{ name: `${shortName(cell.name)} ${JSON.stringify(key)}`, make, operations }];
		});
	}

	#run(by: Initiator, message: WatchedMessage, run: () => unknown): unknown {
		const { cell, kind } = message;
		const running = this.#running.get(cell) ?? new Set();
		this.#running.set(cell, running);
		const args = kind === "stream" ? undefined : copyOf(message.args)?.value;
		const one: StartedMessage = { ...by, message, args, begun: this.#calls.now(), beside: [...running] };
		for (const other of running) other.beside.push(one);
		running.add(one);
		if (this.#startedMessages.get(cell.id)?.push(one) === undefined) this.#startedMessages.set(cell.id, [one]);
		const end = (reply: Reply | undefined): void => {
			running.delete(one);
			one.reply = reply;
			if (cell.timers > 0) this.#timed.add(cell.id);
		};
		const gave = (value: unknown): void => end(copyOf(value));
		const threw = (error: unknown): void => end({ error: errorMessage(error) });
		try {
			const result = run();
			if (result instanceof Promise) result.then(gave, threw);
			else gave(result);
			return result;
		} catch (error) {
			threw(error);
			throw error;
		}
	}
}

const isOrdinary = ({ kind, isReentrant }: WatchedMessage): boolean => kind !== "stream" && !isReentrant;

/** Whether the caller has got what the method has returned or thrown. */
const isOwnOutcome = ({ status, value }: { readonly status: string; readonly value: unknown }): boolean =>
	status === "ok" || (status === "threw" && !isSkeinError(value));

/** Undefined if it cannot be copied. */
export function copyOf<T>(value: T): { readonly value: T } | undefined {
	try {
		return { value: structuredClone(value) };
	} catch {
		return undefined;
	}
}
