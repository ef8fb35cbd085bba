/** The signals of a run that its function has not got yet, and its waits for them. */
import { spawnBlocking } from "@skein/runtime/seam";
import { durableCalls } from "../durable-calls.js";
import type { Signal } from "../run-store.js";
import type { Named, NewEntry } from "./stored-journal.js";
import type { WaitHost } from "./wait-host.js";

interface Listener {
	/** Whether signals are needed although no wait is open. */
	listens(): boolean;
	onSignal(signal: Signal): void;
}

export interface SignalWait {
	/** The name of its entry. */
	readonly wait: string;
	/** Greater for a wait that the function has asked for later. */
	readonly order: number;
	/** Whether nobody would get its result now. */
	readonly hasLost: () => boolean;
	/** Called when it is about to get a signal. */
	readonly takes: (bytes: Uint8Array) => void;
}

/** A signal that the journal has given to a wait, and that the code has not seen (U4 of `WaitUse`). */
export interface UnseenSignal {
	/** The name of that wait's entry. */
	readonly wait: string;
	/**
	 * Only waits with a greater `order` may take it, because the code may still be polling concurrently with the older
	 * ones.
	 */
	readonly order: number;
	readonly bytes: Uint8Array;
	readonly onTaken?: () => void;
}

/** The number of such a signal. It comes before all that are queued. */
const UNSEEN = -1;

export class ReceivedSignals {
	/** By the name of the signal. */
	readonly unseen: Map<string, UnseenSignal> = new Map();
	/** The number of the last signal that was read. */
	last = 0;
	readonly #execution: WaitHost;
	readonly #listener: Listener;
	/** By the name of the signal: the open waits, and the signals. Both have the newest at the end, and no empty lists. */
	readonly #waits = new Map<string, SignalWait[]>();
	readonly #queued = new Map<string, Signal[]>();
	/** Those that the journal has. The store may not have removed them yet. */
	readonly #taken = new Set<number>();
	/** The request in flight. It would keep the process alive for a suspended run. */
	#read: { abort(): void } | undefined;

	constructor(execution: WaitHost, listener: Listener) {
		this.#execution = execution;
		this.#listener = listener;
	}

	get isListening(): boolean {
		return this.#waits.size > 0 || this.#listener.listens();
	}

	skip(number: number): void {
		this.#taken.add(number);
	}

	add(name: string, wait: SignalWait): void {
		push(this.#waits, name, wait);
		this.listen();
	}

	remove(name: string, wait: string): void {
		const waits = this.#waits.get(name)!;
		waits.splice(
			waits.findLastIndex((one) => one.wait === wait),
			1,
		);
		if (waits.length === 0) this.#waits.delete(name);
	}

	/** The oldest signal for which a wait is open. */
	next(): Signal | undefined {
		for (const [name, { order, bytes }] of this.unseen)
			if ((this.#takerOf(name)?.order ?? order) > order) return { name, number: UNSEEN, bytes, at: 0 };
		let oldest: Signal | undefined;
		for (const name of (this.#waits.size < this.#queued.size ? this.#waits : this.#queued).keys()) {
			const first =
				this.#queued.has(name) && this.#takerOf(name) !== undefined ? this.#queued.get(name)![0] : undefined;
			if (first !== undefined && first.number < (oldest?.number ?? Number.POSITIVE_INFINITY)) oldest = first;
		}
		return oldest;
	}

	/** Whether a signal of this name is queued that had come by then. */
	hasCome(name: string, time: number): boolean {
		return (this.#queued.get(name)?.[0]?.at ?? Number.POSITIVE_INFINITY) <= time;
	}

	/** Whether signals of both names are queued, and one of the first had come before the other. */
	precedes(name: string, other: string): boolean {
		return this.hasCome(name, this.#queued.get(other)?.[0]?.at ?? Number.NEGATIVE_INFINITY);
	}

	/** Whether a signal is queued for this wait, and for no other open one. */
	isOnlyFor(wait: string): boolean {
		const served = [...this.#queued.keys()].flatMap((queued) => this.#waits.get(queued) ?? []);
		return served.length === 1 && served[0]!.wait === wait;
	}

	/** Gives `next` to its wait. */
	take(): NewEntry {
		const { name, number, bytes } = this.next()!;
		const { wait, takes } = this.#takerOf(name)!;
		takes(bytes);
		this.remove(name, wait);
		if (number === UNSEEN) {
			this.unseen.get(name)!.onTaken?.();
			this.unseen.delete(name);
			return { group: "signal", name: wait, bytes };
		}
		const queued = this.#queued.get(name)!;
		queued.shift();
		if (queued.length === 0) this.#queued.delete(name);
		return { group: "signal", name: wait, bytes, signal: number };
	}

	takeAll(isMeant: (named: Named) => boolean): readonly Named[] {
		const all = [...this.#waits].flatMap(([signal, waits]) =>
			waits.map(({ wait }) => ({ signal, group: "signal" as const, name: wait })),
		);
		const taken = all.filter(isMeant);
		for (const { signal, name } of taken.toReversed()) this.remove(signal, name);
		return taken;
	}

	#takerOf(name: string): SignalWait | undefined {
		return this.#waits.get(name)?.findLast(({ hasLost }) => !hasLost());
	}

	/** Two requests may bring the same signals. */
	receive(signals: readonly Signal[]): void {
		for (const signal of signals) {
			if (signal.number <= this.last) continue;
			this.last = signal.number;
			if (this.#taken.delete(signal.number)) continue;
			push(this.#queued, signal.name, signal);
			this.#listener.onSignal(signal);
		}
	}

	listen(): void {
		const execution = this.#execution;
		if (this.#read !== undefined || !this.isListening || execution.task.isOver || execution.task.aborted) return;
		const read = execution.request(() => spawnBlocking(durableCalls.signals, execution.run, this.last));
		this.#read = read;
		read.then(
			(signals) => {
				if (this.#read !== read) return;
				this.#read = undefined;
				this.receive(signals);
				this.listen();
			},
			(error: unknown) => this.#read === read && execution.fail(error),
		);
	}

	stop(): void {
		const read = this.#read;
		this.#read = undefined;
		read?.abort();
	}
}

function push<T>(lists: Map<string, T[]>, key: string, item: T): void {
	const list = lists.get(key);
	if (list === undefined) lists.set(key, [item]);
	else list.push(item);
}
