/**
 * One actor in its thread: the instance, and the messages that wait for it.
 *
 * A1  one message at a time: the next one begins when the promise of the one before is settled. Streams and reentrant methods run beside
 *     them.
 * A2  messages begin in the order in which they came.
 * A3  an error goes to who sent the message, and the actor lives on. One that nobody catches, outside of a call, ends the instance.
 * A4  after the end no message begins. What waited is refused as not begun, so that its caller may find the next instance; the callers of
 *     what ran, also beside the messages, are told at once.
 * A5  a message that was asked to stop and still runs after its grace period keeps no others waiting, if another instance may follow this
 *     one. This one ends, and those that wait go over to the next cell, where they begin in their order when its instance is there.
 * A6  the disposer has the time limits of the class. If it exceeds them, the actor ends without it, and it can no longer save.
 */
import { setMaxListeners } from "node:events";
import { isThenable, SkeinError } from "@skein/kernel";
import type { ActorClass } from "@skein/registry";
import type { RunningTask } from "@skein/runtime/seam";
import type { ActorEnd } from "./actor-call.js";
import { deadlockOf } from "./actor-call.js";
import { calledByOwnDisposer, describeActor, describeOverdue, endedDuringCall, mailboxFull } from "./cell-errors.js";
import { BesideTasks, MessageQueue } from "./cell-messages.js";
import { dispose } from "./dispose-actor.js";
import { identityOf } from "./identity/identity.js";
import type { IdleWatch } from "./identity/idle-watch.js";
import { classLimits } from "./message-limits.js";
import { type ActorMethod, Turn } from "./turn.js";

export type { ActorMethod };

/** One message of an actor. */
export class ActorTurn extends Turn<ActorCell> {}

interface Message {
	readonly turn: ActorTurn;
	readonly method: ActorMethod;
	readonly args: unknown[];
	/** True if it runs beside the others, and waits only because there is no instance yet. */
	readonly isBeside?: boolean;
}

export interface CellOptions {
	readonly id: string;
	/** The id of its class. */
	readonly name: string;
	readonly node: string;
	/** The number of this instance of the actor, counted from 1. */
	readonly generation: number;
	readonly of: ActorClass;
	readonly stay: CellOwner;
	/** True if another instance may follow this one. Default false. */
	readonly isReplaceable?: boolean;
}

/** The address of the actor, which its references need. */
export interface CellOwner {
	/** The name of the node that supervises the actor. */
	readonly home: string;
	/** The number of its thread. */
	readonly key: number;
	/**
	 * The actor calls this once, at its end.
	 * @param end undefined if the instance was never there
	 * @param next set if another instance replaces this one
	 */
	ended(cell: ActorCell, end: ActorEnd | undefined, next?: NextCell): void;
}

export interface NextCell {
	/** The messages wait there until the home has made the instance. */
	readonly cell: ActorCell;
	/** Why the actor begins anew, for people. */
	readonly why: string;
}

export class ActorCell {
	readonly id: string;
	readonly name: string;
	readonly node: string;
	generation: number;
	readonly of: ActorClass;
	readonly stay: CellOwner;
	readonly #isReplaceable: boolean;
	instance: object = {};
	/** The number of its timers that still fire. */
	timers = 0;
	/** The number of its open subscriptions to topics. */
	subscriptions = 0;
	/** Set only while the constructor of an actor by identity runs. */
	birth: { isUnwanted: boolean } | undefined = undefined;
	/** True until the home knows that the instance has started. */
	isStarting = false;
	/** Only actors by identity have one. */
	idle: IdleWatch | undefined = undefined;
	#waiting: MessageQueue<Message> | undefined;
	#running: ActorTurn | undefined;
	#beside: BesideTasks | undefined;
	#stopping: Promise<void> | undefined;
	/** `onStart` or the disposer, while it runs. */
	#hook: ActorTurn | undefined;
	/** How the instance has ended. Undefined while it lives. */
	outcome: ActorEnd | undefined = undefined;
	/** True if the grace period of the running message is over. */
	#isOverdue = false;
	/** True if somebody waits for the next instance of an actor that stops. */
	#isMissed = false;
	/** True if another instance has taken the place of this one although its method goes on. */
	isReplaced = false;
	#controller: AbortController | undefined;

	constructor({ id, name, node, generation, of, stay, isReplaceable = false }: CellOptions) {
		this.id = id;
		this.name = name;
		this.node = node;
		this.generation = generation;
		this.of = of;
		this.stay = stay;
		this.#isReplaceable = isReplaceable;
	}

	/** This signal fires when the instance has ended. */
	get signal(): AbortSignal {
		if (this.#controller === undefined) {
			this.#controller = new AbortController();
			// Each timer and subscription listens.
			setMaxListeners(0, this.#controller.signal);
		}
		if (this.#isOver) this.#controller.abort();
		return this.#controller.signal;
	}

	get #isOver(): boolean {
		return this.outcome !== undefined;
	}

	/** True if the actor takes messages. */
	get isOpen(): boolean {
		return this.#stopping === undefined && !this.#isOver;
	}

	get isStopping(): boolean {
		return this.#stopping !== undefined;
	}

	/** True if nothing runs, not even beside the messages. */
	get isIdle(): boolean {
		return this.#running === undefined && !this.isRead;
	}

	/** True if streams of the actor are read, or reentrant methods run. */
	get isRead(): boolean {
		return this.#beside?.isEmpty === false;
	}

	/** The number of messages that run or wait. */
	get messages(): number {
		return (this.#running === undefined ? 0 : 1) + (this.#waiting?.size ?? 0);
	}

	/** True if a call or a `tell` waits in the mailbox. */
	get hasCallers(): boolean {
		return this.#waiting?.messages().some(({ turn }) => turn.method !== undefined) === true;
	}

	get hasQueuedTells(): boolean {
		return this.#waiting?.messages().some(({ turn }) => turn.isTell) === true;
	}

	/** Runs the method when all earlier messages are done. */
	send(turn: ActorTurn, method: ActorMethod, args: unknown[]): unknown {
		if (!this.isOpen) throw this.#missed(turn);
		return this.#running === undefined ? this.#begin(turn, method, args) : this.#enqueue({ turn, method, args });
	}

	/** Runs the method beside the messages. */
	beside(turn: ActorTurn, method: ActorMethod, args: unknown[]): unknown {
		if (!this.isOpen) throw this.#missed(turn);
		if (this.isStarting || this.#hook !== undefined) return this.#enqueue({ turn, method, args, isBeside: true });
		const result = turn.run(method, args);
		this.#beside ??= new BesideTasks();
		this.#beside.add(turn.task, result);
		return result;
	}

	/**
	 * Ends the actor after the running message, with `drain` after all that wait. Further ones are refused at once. Who stops an actor that is
	 * drained does not wait for the rest.
	 * @param task the clean-up runs in a successor of it
	 * @param beforeDispose runs after the last message, and must not reject
	 */
	stop(drain: boolean, task: RunningTask, beforeDispose?: () => Promise<void>): Promise<void> {
		if (!drain) this.#waiting?.refuse(() => this.#missed());
		this.#stopping ??= this.#isOver ? Promise.resolve() : this.#stop(task.successor(), beforeDispose);
		return this.#stopping;
	}

	/** Called when a message was asked to stop: its time is over, or its caller has given up. */
	stopping(turn: ActorTurn): void {
		if (turn !== this.#running || turn === this.#hook) return;
		turn.task.clock.schedule(classLimits(this.of).stopGrace, () => {
			if (turn !== this.#running || this.#isOver) return;
			this.#isOverdue = true;
			this.#giveWay();
		});
	}

	/** Makes all messages wait for `onStart`, which runs in this turn, until `started` or `failStart`. */
	hold(turn: ActorTurn): void {
		this.#running = turn;
		this.#hook = turn;
	}

	/** Called when the instance is ready for the messages that wait. */
	started(generation: number): void {
		this.generation = generation;
		this.isStarting = false;
		this.#hook = undefined;
		this.#next();
	}

	/** Ends an instance whose `onStart` has failed. The messages that wait get the error. */
	failStart(error: unknown): void {
		this.#waiting?.refuse(() => error);
		this.isReplaced = true;
		this.end({ reason: "crashed", error });
	}

	/** Ends the actor at once. The instance is abandoned, and its clean-up does not run. */
	end(end: ActorEnd, next?: NextCell): void {
		if (this.#isOver) return;
		this.outcome = end;
		this.#waiting?.refuse(() => this.gone());
		this.#waiting?.release();
		this.#running?.task.fail(endedDuringCall(this, end));
		this.#beside?.fail(endedDuringCall(this, end));
		this.#controller?.abort();
		this.stay.ended(this, this.isStarting ? undefined : end, next);
	}

	/** Returns the error for a message that does not begin. Its caller waits until the home knows of the end of this instance. */
	gone(): SkeinError {
		const details = { actor: this.id, generation: this.generation };
		return new SkeinError("SKEIN_ACTOR_GONE", `the actor ${this.name} has ended`, { details });
	}

	#enqueue(message: Message): Promise<unknown> {
		const { chain, method } = message.turn;
		const deadlock = chain && deadlockOf(chain, this, this.#running!.number);
		if (deadlock !== undefined) throw deadlock;
		this.#waiting ??= new MessageQueue();
		const { mailbox } = classLimits(this.of);
		// Timers and moves must work under any load, and each of them queues only one message.
		if (this.#waiting.size >= mailbox && method !== undefined) throw mailboxFull(this, mailbox);
		const answer = this.#waiting.push(message);
		if (this.#isOverdue) this.#giveWay();
		return answer;
	}

	/** Callers of a keyed actor wait for its next activation, which its own disposer must not do. */
	#missed(turn?: ActorTurn): SkeinError {
		this.#isMissed = identityOf(this.id) !== undefined;
		const isOwn = this.#hook && turn?.chain && deadlockOf(turn.chain, this, this.#hook.number);
		if (this.#isMissed && isOwn) return this.#running === undefined ? calledByOwnDisposer(this) : isOwn;
		if (this.#isOverdue) this.#giveWay();
		return this.gone();
	}

	/** Called when the running message is overdue. Nothing happens as long as nobody waits. */
	#giveWay(): void {
		const waiting = this.#waiting?.messages() ?? [];
		if (!this.#isMissed && waiting.every(({ turn }) => turn.task.aborted)) return;
		// For this message it is not done or said again.
		this.#isOverdue = false;
		const { task, method } = this.#running!;
		const [who, why] = [describeActor(this), describeOverdue(method, classLimits(this.of).stopGrace)];
		if (this.#isReplaceable) {
			this.isReplaced = true;
			// An actor that is being stopped is not replaced. If it is an actor by identity, the next call makes it again.
			const next = this.isOpen ? { cell: this.#createNext(task), why: `${who} is restarted: ${why}` } : undefined;
			this.end({ reason: "crashed", error: new SkeinError("SKEIN_TASK_DEADLINE", `${who}: ${why}`) }, next);
		} else {
			const message = `${who}: ${why}, and its mailbox is blocked. Set \`restart\` to have the actor restarted in this case`;
			task.enter(() => process.emitWarning(message, { type: "SkeinWarning", code: "SKEIN_TASK_DEADLINE" }));
		}
	}

	/** Returns the cell of the next instance, which has the messages that wait. */
	#createNext(task: RunningTask): ActorCell {
		const next = new ActorCell({ ...this, generation: this.generation + 1, isReplaceable: true });
		next.isStarting = true;
		next.#running = new ActorTurn(next, task.successor());
		next.#waiting = this.#waiting ?? new MessageQueue();
		this.#waiting = undefined;
		for (const { turn } of next.#waiting.messages()) turn.cell = next;
		return next;
	}

	async #stop(task: RunningTask, beforeDispose?: () => Promise<void>): Promise<void> {
		if (this.#running !== undefined) {
			this.#waiting ??= new MessageQueue();
			await this.#waiting.emptied();
		}
		if (this.#isOver) return;
		this.#hook = new ActorTurn(this, task);
		this.end(await dispose(this, task, { beside: this.#beside, beforeDispose }));
	}

	#begin(turn: ActorTurn, method: ActorMethod, args: unknown[]): unknown {
		const result = turn.run(method, args);
		if (!isThenable(result)) return result;
		this.#running = turn;
		if (turn.task.aborted) this.stopping(turn);
		const over = (): void => this.#next();
		result.then(over, over);
		return result;
	}

	#next(): void {
		this.#running = undefined;
		this.#isOverdue = false;
		while (this.#running === undefined && !this.#isOver) {
			const next = this.#waiting?.take();
			if (next === undefined) return;
			const { resolve, reject } = next;
			const { turn, method, args, isBeside = false } = next.message;
			// The caller gave up while the message waited.
			if (turn.task.aborted) resolve(undefined);
			else {
				try {
					resolve(
						turn.task.enter(() => (isBeside ? this.beside(turn, method, args) : this.#begin(turn, method, args))),
					);
				} catch (error) {
					reject(error);
				}
			}
		}
	}
}
