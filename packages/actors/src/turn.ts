/** One message of an actor. The task that runs it refers to this object, so that an error which comes later finds its actor. */
import type { RunningTask, TaskOwner } from "@skein/runtime/seam";
import type { ActorEnd, CallChain } from "./actor-call.js";
import { identityOf } from "./identity/identity.js";
import { runWithin, toPromise } from "./message-limits.js";

/** The number of messages that all actors of this thread have received. */
let messages = 0;

export interface TurnObserver {
	/** Called when an actor of this thread receives a message. */
	onMessage(cell: object): void;
	/** Called when an actor of this thread sends something. */
	onSend(cell: object, isKeyed: boolean): void;
}

/** Empty unless a program has finished. */
export const turnObservers: Set<TurnObserver> = new Set();

export type ActorMethod = (...args: unknown[]) => unknown;

/** A keyed actor that is starting. */
export interface PendingActivation {
	/** True if it has stopped itself. */
	isUnwanted: boolean;
	readonly isTrial?: true;
	/** Makes its `onStart` fail. Undefined while the constructor runs. */
	readonly fail?: (error: unknown) => void;
}

/** What a message needs from its actor. */
interface TurnOwner<T> {
	/** @internal */
	readonly id: string;
	/** @internal */
	readonly name: string;
	readonly instance: object;
	readonly birth: PendingActivation | undefined;
	/** @internal */
	readonly outcome: ActorEnd | undefined;
	hasHandledMessage: boolean;
	/** @internal */
	lastMessage: number;
	/** @internal */
	lastCall: number;
	end(end: ActorEnd): void;
	stopping(turn: T): void;
}

export class Turn<Cell extends TurnOwner<Turn<Cell>>> implements TaskOwner {
	cell: Cell;
	readonly task: RunningTask;
	readonly chain: CallChain | undefined;
	readonly number: number;
	/** The name of the method. Undefined for a timer callback, a hook, or a message of the runtime. */
	method: string | undefined = undefined;
	/** The milliseconds that a message without a caller may take. 0 if there is no limit. A caller knows its own limit. */
	limit = 0;
	/** True for a `tell`, whose sender does not send it again once it is in the mailbox. */
	isTell = false;
	isStream = false;
	/** @internal True if a new activation has sent this message to itself. */
	isOwn = false;
	/** @internal Set if the gateway has sent this message. */
	client: object | undefined = undefined;
	#longerChain: CallChain | undefined = undefined;

	constructor(cell: Cell, task: RunningTask, chain?: CallChain) {
		this.cell = cell;
		this.task = task;
		this.chain = chain;
		messages += 1;
		this.number = messages;
		cell.lastMessage = messages;
		task.heir = this;
		if (turnObservers.size > 0) for (const observer of turnObservers) observer.onMessage(cell);
	}

	/** @internal */
	get isAlive(): boolean {
		return this.cell.outcome === undefined;
	}

	/** @internal */
	onCall(): void {
		this.cell.lastCall = this.cell.lastMessage;
		if (turnObservers.size > 0) for (const observer of turnObservers) observer.onSend(this.cell, this.isKeyed);
	}

	/** @internal */
	get isKeyed(): boolean {
		return identityOf(this.cell.id) !== undefined;
	}

	get hasCaller(): boolean {
		return this.method !== undefined && !this.isTell;
	}

	/** @internal The chain of the calls that this message makes. */
	get longerChain(): CallChain {
		if (this.#longerChain === undefined) {
			const link = [this.cell.id, this.cell.name, this.number] as const;
			this.#longerChain = this.chain === undefined ? [link] : [...this.chain, link];
		}
		return this.#longerChain;
	}

	inherit(error: unknown): void {
		if (this.cell.birth?.fail === undefined) this.cell.end({ reason: "crashed", error });
		else this.cell.birth.fail(error);
	}

	stopping(): void {
		this.cell.stopping(this);
	}

	run(method: ActorMethod, args: unknown[]): unknown {
		if (this.method !== undefined && !this.isOwn) this.cell.hasHandledMessage = true;
		this.task.runTimer?.start();
		return this.limit === 0 ? toPromise(method.apply(this.cell.instance, args)) : this.#runWithin(method, args);
	}

	#runWithin(method: ActorMethod, args: unknown[]): unknown {
		return runWithin(this.task, this.limit, () => toPromise(method.apply(this.cell.instance, args)));
	}
}
