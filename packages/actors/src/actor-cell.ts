/**
 * One actor in its thread: the instance and its mailbox.
 *
 * A1  one message at a time: the next one starts when the promise of the previous one has settled. Streams and reentrant methods run
 *     concurrently with them.
 * A2  messages start in the order of their arrival.
 * A3  an error goes to the sender of the message, and the actor survives. An uncaught error outside of a call ends the instance.
 * A4  no message starts after the end. Queued messages are rejected as not started, so that their callers can find the next instance. The
 *     callers of running messages, including concurrent ones, get an error at once.
 * A5  a message that was asked to stop and still runs after its grace period does not block the mailbox, if the actor may be restarted.
 *     This instance ends, and the queued messages move to the next cell, where they start in order once its instance exists.
 * A6  if the disposer exceeds its time limits (dispose-actor.ts), the actor ends without it, and it can no longer save.
 * A7  a result is encoded before the next message or the disposer can change it.
 */
import { afterMicrotasks, createSharedController, isThenable, type SkeinError } from "@skein/kernel";
import type { ActorClass } from "@skein/registry";
import type { RunningTask } from "@skein/runtime/seam";
import { type ActorEnd, type CallChain, deadlockOf, hasLink } from "./actor-call.js";
import { mayEnterMailbox } from "./callbacks.js";
import { calledByOwnDisposer, endedDuringCall, mailboxFull } from "./cell-errors.js";
import { ConcurrentTasks, hasRunningTells, Mailbox, type Message, startQueued } from "./cell-messages.js";
import { awaitNextActivation, dispose } from "./dispose-actor.js";
import { refusalBy } from "./identity/early-crashes.js";
import { identityOf } from "./identity/identity.js";
import type { IdleWatch } from "./identity/idle-watch.js";
import { classLimits } from "./message-limits.js";
import { type Replacement, replaceOrWarn } from "./overdue-message.js";
import { fenceSender } from "./sender-fences.js";
import { isExempted } from "./store-waits.js";
import { type ActorMethod, type PendingActivation, Turn } from "./turn.js";

export type { ActorMethod };

/** One message of an actor. */
export type ActorTurn = Turn<ActorCell>;
export const ActorTurn = Turn<ActorCell>;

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

/** The session that hosts the actor. It has the address that references need. The fields named `stay` are in the published types. */
export interface CellOwner {
	/** The name of the node that supervises the actor. */
	readonly home: string;
	/** The number of its thread. */
	readonly key: number;
	/** @internal See `HostedSession`. */
	readonly queuedTells?: Int32Array | undefined;
	/**
	 * The actor calls this once, at its end.
	 * @param end undefined if the instance never started
	 * @param next set if another instance replaces this one
	 */
	ended(cell: ActorCell, end: ActorEnd | undefined, next?: NextCell): void;
}

export type NextCell = Replacement<ActorCell>;

export class ActorCell {
	readonly id: string;
	readonly name: string;
	readonly node: string;
	generation: number;
	readonly of: ActorClass;
	readonly stay: CellOwner;
	readonly isReplaceable: boolean;
	instance: object = {};
	/** The number of its timers that still fire. */
	timers = 0;
	/** Set only while the constructor or `onStart` of a keyed actor runs. */
	birth: PendingActivation | undefined = undefined;
	/** True until the home knows that the instance has started. */
	isStarting = false;
	/** True once a call, a `tell` or a stream has started that the actor has not sent to itself. */
	hasHandledMessage = false;
	/** @internal The number of the latest message that it has received. */
	lastMessage = 0;
	/** @internal Its `lastMessage` when it last sent something. So an unreferenced timer does not change it with each call. */
	lastCall = 0;
	/** Only keyed actors have one. */
	idle: IdleWatch | undefined = undefined;
	/** When a keyed actor got its last message. `actors.maxActive` does not end it before this time. Undefined without that limit. */
	lastUsed: number | undefined = undefined;
	/** Settles when the pending writes of its state are done. Undefined if there are none. */
	writes: Promise<void> | undefined = undefined;
	#mailbox: Mailbox<Message<ActorTurn>> | undefined;
	#running: ActorTurn | undefined;
	#concurrent: ConcurrentTasks | undefined;
	#stopping: Promise<void> | undefined;
	/** `onStart` or the disposer, while it runs. */
	#hook: ActorTurn | undefined;
	/** How the instance has ended. Undefined while it is alive. */
	outcome: ActorEnd | undefined = undefined;
	/** True if the grace period of the running message is over. */
	#isOverdue = false;
	/** True if the actor is stopping, and a caller waits for its next activation. */
	#isNextAwaited = false;
	/** True if another instance has replaced this one although its method is still running. */
	isReplaced = false;
	#controller: AbortController | undefined;

	constructor({ id, name, node, generation, of, stay, isReplaceable = false }: CellOptions) {
		this.id = id;
		this.name = name;
		this.node = node;
		this.generation = generation;
		this.of = of;
		this.stay = stay;
		this.isReplaceable = isReplaceable;
	}

	/** This signal fires when the instance has ended. */
	get signal(): AbortSignal {
		this.#controller ??= createSharedController();
		if (this.outcome !== undefined) this.#controller.abort();
		return this.#controller.signal;
	}

	/** True if the actor accepts messages. */
	get isOpen(): boolean {
		return this.#stopping === undefined && this.outcome === undefined;
	}

	get isStopping(): boolean {
		return this.#stopping !== undefined;
	}

	/** True if nothing runs, not even a stream or a reentrant method. */
	get isIdle(): boolean {
		return this.#running === undefined && !this.isRead;
	}

	/** True if streams of the actor are read, or reentrant methods run. */
	get isRead(): boolean {
		return this.#concurrent?.isEmpty === false || hasRunningTells(this);
	}

	/** The number of messages that run or wait. */
	get messages(): number {
		return (this.#running === undefined ? 0 : 1) + (this.#mailbox?.size ?? 0);
	}

	/** True if a call or a `tell` waits in the mailbox. */
	get hasCallers(): boolean {
		return this.#mailbox?.messages().some(({ turn }) => turn.method !== undefined) === true;
	}

	get queuedTells(): number {
		return this.#mailbox?.messages().filter(({ turn }) => turn.isTell).length ?? 0;
	}

	/** Runs the method when all earlier messages are done. */
	send(turn: ActorTurn, method: ActorMethod, args: unknown[]): unknown {
		if (!this.isOpen) return this.#sendToStopping(turn, method, args);
		return this.#running === undefined ? this.#run(turn, method, args) : this.#enqueue({ turn, method, args });
	}

	/** Runs the method concurrently with other messages, bypassing the mailbox. */
	beside(turn: ActorTurn, method: ActorMethod, args: unknown[]): unknown {
		if (this.waitsFor(turn.chain)) return this.#runConcurrently(turn, method, args);
		if (!this.isOpen) throw this.#refusal(turn);
		if (this.isStarting || this.#hook !== undefined) return this.#enqueue({ turn, method, args, isConcurrent: true });
		return this.#runConcurrently(turn, method, args);
	}

	/** @internal Whether the actor stops, and cannot end before the call with this chain. That call must not go to the next instance. */
	waitsFor(chain: CallChain | undefined): boolean {
		const running = this.#hook === undefined && this.outcome === undefined ? this.#running?.number : undefined;
		return this.isStopping && hasLink(chain, this.id, (number) => number === running || this.#concurrent?.has(number));
	}

	/**
	 * Ends the actor after the running message, with `drain` after all queued ones. Further ones are refused at once. Stopping a
	 * draining actor without `drain` rejects the rest.
	 * @param task the clean-up runs in a successor of it
	 * @param beforeDispose runs after the last message, and must not reject
	 */
	stop(drain: boolean, task: RunningTask, beforeDispose?: () => Promise<void>): Promise<void> {
		if (!drain) this.#mailbox?.refuse(({ turn }) => this.#refusal(undefined, turn));
		this.#stopping ??= this.outcome !== undefined ? Promise.resolve() : this.#stop(task.successor(), beforeDispose);
		return this.#stopping;
	}

	/** Called when a message was asked to stop: it has timed out, or its caller has aborted it. */
	stopping(turn: ActorTurn): void {
		if (turn !== this.#running || turn === this.#hook) return;
		turn.task.clock.schedule(classLimits(this.of).stopGrace, () => {
			if (turn !== this.#running || this.outcome !== undefined) return;
			this.#isOverdue = true;
			this.#handleOverdue();
		});
	}

	/** Called when a caller finds the actor stopping. A keyed one then blocks its next activation only within its time limits. */
	onMissed(): void {
		this.#isNextAwaited = identityOf(this.id) !== undefined;
		if (this.#isNextAwaited) awaitNextActivation(this);
		if (this.#isOverdue) this.#handleOverdue();
	}

	/** Makes all messages wait for `onStart`, which runs in this turn, until `started` or `failStart`. */
	hold(turn: ActorTurn): void {
		this.#running = turn;
		this.#hook = turn;
	}

	/** Called when the instance is ready for the queued messages. */
	started(generation: number): void {
		this.generation = generation;
		this.isStarting = false;
		this.birth = undefined;
		this.#hook = undefined;
		this.#next();
		for (const next of this.#mailbox?.takeConcurrent() ?? []) startQueued(next, (message) => this.#runQueued(message));
	}

	/** Ends an instance whose `onStart` has failed. The queued messages get the error. */
	failStart(error: unknown): void {
		this.#mailbox?.refuse(() => error);
		this.isReplaced = true;
		this.end({ reason: "crashed", error });
	}

	/** Gives the readers of its streams the error that the end of a stopping actor would give them. */
	endStreams(): void {
		this.#concurrent?.fail(endedDuringCall(this, { reason: "stopped" }));
	}

	/** Ends the actor at once. The instance is abandoned, and its clean-up does not run. */
	end(end: ActorEnd, next?: NextCell): void {
		if (this.outcome !== undefined) return;
		this.outcome = end;
		this.#mailbox?.refuse(({ turn }) => this.gone(turn.task));
		this.#mailbox?.release();
		this.#running?.task.fail(endedDuringCall(this, end));
		this.#concurrent?.fail(endedDuringCall(this, end));
		this.#controller?.abort();
		this.idle?.cancel();
		this.stay.ended(this, this.isStarting ? undefined : end, next);
	}

	/** Returns the error for a message that does not start. Its caller waits until the home knows of the end of this instance. */
	gone(message?: RunningTask): SkeinError {
		if (message !== undefined && this.isReplaceable) fenceSender(message, this.id);
		return refusalBy(this);
	}

	/** A reentrant method may need an ordinary one before it can end. The disposer then waits for both. */
	#sendToStopping(turn: ActorTurn, method: ActorMethod, args: unknown[]): unknown {
		if (!mayEnterMailbox(turn, this.#running?.number)) throw this.#refusal(turn);
		const result = this.#running === undefined ? this.#run(turn, method, args) : this.#enqueue({ turn, method, args });
		return this.#concurrent!.add(turn.task, result, false);
	}

	#enqueue(message: Message<ActorTurn>): Promise<unknown> {
		const { chain, method } = message.turn;
		const deadlock = chain && deadlockOf(chain, this, this.#running!.number);
		if (deadlock !== undefined) throw deadlock;
		this.#mailbox ??= new Mailbox(this.stay.queuedTells);
		const { mailbox } = classLimits(this.of);
		const { size, exempt } = this.#mailbox;
		const isExempt = isExempted(this.#running!, exempt);
		// Timers and moves must work under any load, and each of them queues only one message.
		if (size - exempt >= mailbox && method !== undefined && !isExempt) throw mailboxFull(this, mailbox);
		const response = this.#mailbox.push(isExempt ? { ...message, isExempt } : message);
		if (this.#isOverdue) this.#handleOverdue();
		return response;
	}

	/** Callers of a keyed actor wait for its next activation, which its own disposer must not do. */
	#refusal(turn?: ActorTurn, refused = turn): SkeinError {
		const isOwn = this.#hook && turn?.chain && deadlockOf(turn.chain, this, this.#hook.number);
		if (isOwn && identityOf(this.id)) return this.#running === undefined ? calledByOwnDisposer(this) : isOwn;
		// Nobody sends a timer's tick or a move to the next activation.
		if (refused?.method !== undefined) this.onMissed();
		return this.gone(refused?.task);
	}

	/** Called when the running message is overdue. Nothing happens as long as nobody waits. */
	#handleOverdue(): void {
		if (!this.#isNextAwaited && (this.#mailbox?.messages() ?? []).every(({ turn }) => turn.task.aborted)) return;
		// Handle this only once for each message.
		this.#isOverdue = false;
		replaceOrWarn(this, this.#running!, (task) => this.#createNext(task));
	}

	/** Returns the cell of the next instance, which takes over the mailbox. */
	#createNext(task: RunningTask): ActorCell {
		const next = new ActorCell({ ...this, generation: this.generation + 1, isReplaceable: true });
		next.isStarting = true;
		next.#running = new ActorTurn(next, task.successor());
		next.#mailbox = this.#mailbox ?? new Mailbox(this.stay.queuedTells);
		this.#mailbox = undefined;
		for (const { turn } of next.#mailbox.messages()) turn.cell = next;
		return next;
	}

	async #stop(task: RunningTask, beforeDispose?: () => Promise<void>): Promise<void> {
		if (this.#running !== undefined) {
			this.#mailbox ??= new Mailbox(this.stay.queuedTells);
			await this.#mailbox.emptied();
		}
		if (this.outcome !== undefined) return;
		this.#hook = new ActorTurn(this, task);
		this.end(await dispose(this, task, { concurrent: this.#concurrent, beforeDispose }));
	}

	#run(turn: ActorTurn, method: ActorMethod, args: unknown[], wasQueued = false): unknown {
		const result = turn.run(method, args);
		if (isThenable(result) || this.#mayChange(turn, result, wasQueued)) this.#block(turn, result, wasQueued);
		return result;
	}

	#runConcurrently(turn: ActorTurn, method: ActorMethod, args: unknown[]): unknown {
		this.#concurrent ??= new ConcurrentTasks();
		return this.#concurrent.add(turn.task, turn.run(method, args), turn.isStream);
	}

	#block(turn: ActorTurn, result: unknown, wasQueued: boolean): void {
		this.#running = turn;
		if (turn.task.aborted) this.stopping(turn);
		// A result reaches its encoder through several promises (A7).
		const onSettled = (value: unknown) =>
			this.#mayChange(turn, value, wasQueued) ? afterMicrotasks(() => this.#next()) : this.#next();
		if (isThenable(result)) result.then(onSettled, onSettled);
		else onSettled(result);
	}

	/** Whether what follows the message could change a result that its caller waits for. A direct message may follow a queued one at once. */
	#mayChange(turn: ActorTurn, result: unknown, wasQueued: boolean): boolean {
		return typeof result === "object" && turn.hasCaller && (wasQueued || this.isStopping || !!this.#mailbox?.size);
	}

	#next(): void {
		this.#running = undefined;
		this.#isOverdue = false;
		while (this.#running === undefined && this.outcome === undefined) {
			const next = this.#mailbox?.take();
			if (next === undefined) return;
			startQueued(next, (message) => this.#runQueued(message));
		}
	}

	/** An actor that drains its mailbox handles all of it, except for streams. They would end with it, so their readers get the next one. */
	#runQueued({ turn, method, args, isConcurrent }: Message<ActorTurn>): unknown {
		if (isConcurrent !== true) return this.#run(turn, method, args, true);
		return turn.isStream ? this.beside(turn, method, args) : this.#runConcurrently(turn, method, args);
	}
}
