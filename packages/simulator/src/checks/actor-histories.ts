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
	readonly sentAt: number;
	readonly repliedAt: number;
	/** Undefined if any response is acceptable. */
	readonly reply: Reply | undefined;
}

export interface History {
	/** Such as `Cart "ann"`. */
	readonly name: string;
	readonly createInstance: () => object;
	/** In the order in which they started. */
	readonly operations: readonly Operation[];
}

interface StartedMessage extends Initiator {
	readonly message: WatchedMessage;
	/** Undefined if they cannot be copied. */
	readonly args: readonly unknown[] | undefined;
	readonly startedAt: number;
	/** Set when it has ended, if the result can be copied. */
	reply?: Reply | undefined;
	/** The other messages that ran concurrently in its instance. */
	readonly concurrent: StartedMessage[];
}

export class ActorHistories {
	readonly #calls: ProgramCalls;
	readonly #deadlocks: Deadlocks;
	/** By the ids of the actors. */
	readonly #startedMessages = new Map<string, StartedMessage[]>();
	/** By instance. */
	readonly #running = new Map<object, Set<StartedMessage>>();
	/** The ids of the actors with timers, whose state can change without a message. */
	readonly #withTimers = new Set<string>();

	constructor(calls: ProgramCalls, deadlocks: Deadlocks) {
		this.#calls = calls;
		this.#deadlocks = deadlocks;
	}

	/** Called when a message arrives. Returns a wrapper of the method that records the message and its response. */
	onMessage(message: WatchedMessage, method: Method): Method {
		const by = currentInitiator();
		const { cell } = message;
		let hasStarted = false;
		this.#calls.names.set(idOf(by), `${shortName(cell.name)}.${message.method}`);
		const blockers = (): StartedMessage[] =>
			[...(this.#running.get(cell) ?? [])].filter((one) => isOrdinary(one.message));
		if (isOrdinary(message) && blockers().length > 0)
			this.#deadlocks.addWait({
				by,
				targets: () => blockers().map(idOf),
				describe: () => `waits for ${blockers().map((one) => this.#calls.nameOf(one))} of the same actor to finish`,
				isPending: () => !hasStarted && by.task?.isOver === false && !by.task.aborted,
			});
		const begin = (run: () => unknown): unknown => {
			hasStarted = true;
			return this.#run(by, message, run);
		};
		return function (this: unknown, ...args) {
			return begin(() => method.apply(this, args));
		};
	}

	/** The histories of keyed actors whose messages did not run sequentially in one instance. */
	historiesToCheck(): readonly History[] {
		const callsById = new Map(this.#calls.all.map((one) => [one.call.id, one]));
		return [...this.#startedMessages].flatMap(([id, all]) => {
			const { cell, key } = all[0]!.message;
			const hasMoved = all.some(({ message }) => message.cell !== cell);
			// An actor without a saved state is expected to restart from scratch.
			if (
				hasMoved ? !all.some(({ message }) => message.hasState) : all.every(({ concurrent }) => concurrent.length === 0)
			)
				return [];
			if (key === undefined || this.#withTimers.has(id) || all.some(({ args }) => args === undefined)) return [];
			const operations = all.map(({ message, args, startedAt, reply, concurrent, ...initiator }): Operation => {
				const call = message.kind === "call" ? callsById.get(idOf(initiator)) : undefined;
				const hasReply = call !== undefined && isAlive(call) && isOwnOutcome(call.call) && reply !== undefined;
				// A reentrant method is meant to see the partial effects of an ordinary one.
				const isReplyChecked = hasReply && !concurrent.some((other) => isOrdinary(other.message));
				return {
					method: message.method,
					args: args!,
					sentAt: call?.sentAt ?? (message.kind === "tell" ? 0 : startedAt),
					repliedAt: hasReply ? call.repliedAt : Number.POSITIVE_INFINITY,
					reply: isReplyChecked ? reply : undefined,
				};
			});
			const createInstance = (): object => new (cell.of as new (key: string) => object)(key);
			return [{ name: `${shortName(cell.name)} ${JSON.stringify(key)}`, createInstance, operations }];
		});
	}

	#run(by: Initiator, message: WatchedMessage, run: () => unknown): unknown {
		const { cell, kind } = message;
		const running = this.#running.get(cell) ?? new Set();
		this.#running.set(cell, running);
		const args = kind === "stream" ? undefined : copyOf(message.args)?.value;
		const one: StartedMessage = { ...by, message, args, startedAt: this.#calls.now(), concurrent: [...running] };
		for (const other of running) other.concurrent.push(one);
		running.add(one);
		if (this.#startedMessages.get(cell.id)?.push(one) === undefined) this.#startedMessages.set(cell.id, [one]);
		const end = (reply: Reply | undefined): void => {
			running.delete(one);
			one.reply = reply;
			if (cell.timers > 0) this.#withTimers.add(cell.id);
		};
		const onResult = (value: unknown): void => end(copyOf(value));
		const onError = (error: unknown): void => end({ error: errorMessage(error) });
		try {
			const result = run();
			if (result instanceof Promise) result.then(onResult, onError);
			else onResult(result);
			return result;
		} catch (error) {
			onError(error);
			throw error;
		}
	}
}

const isOrdinary = ({ kind, isReentrant }: WatchedMessage): boolean => kind !== "stream" && !isReentrant;

/** Whether the caller received the method's own result or error, and not an error of the runtime. */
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
