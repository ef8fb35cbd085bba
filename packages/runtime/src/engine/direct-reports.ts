/**
 * The node's view of the direct calls of its threads, from their reports (`direct-activity.ts`).
 *
 * These calls keep the process alive. But a program may end between two of them, as it does between calls through the node, or the timers of
 * keyed actors would keep it running. Reports are too coarse to show such a gap, so the node also polls the memory of the threads.
 */
import { KeepAlive, nextTurn, realClock, type Timer, type UpcallOrigin } from "@skein/kernel";
import type { DirectReport } from "../thread/direct-activity.js";

const POLL_MS = 10;

export class DirectReports {
	/** The number of direct calls that have ended. */
	completed = 0;
	/** The threads that have direct calls, with the number of those in flight. */
	readonly #busy = new Map<UpcallOrigin, number>();
	/** The threads that have tells in flight. */
	readonly #withTells = new Set<UpcallOrigin>();
	readonly #areThreadsIdle: (() => boolean) | undefined;
	#alive: KeepAlive | undefined;
	#timer: Timer | undefined;
	#onIdle: (() => void)[] = [];

	/** @internal */
	constructor(areThreadsIdle: (() => boolean) | undefined) {
		this.#areThreadsIdle = areThreadsIdle;
	}

	get open(): number {
		return [...this.#busy.values()].reduce((sum, open) => sum + open, 0);
	}

	isBusy(origin: UpcallOrigin): boolean {
		return this.#busy.has(origin);
	}

	onReport(origin: UpcallOrigin, { isBusy, hasTells, open, ended }: DirectReport): void {
		for (const { calls } of ended) this.completed += calls;
		if (isBusy) this.#busy.set(origin, open);
		else this.#busy.delete(origin);
		if (hasTells) this.#withTells.add(origin);
		else this.#withTells.delete(origin);
		this.#onChange();
	}

	forget(origin: UpcallOrigin): void {
		this.onReport(origin, { isBusy: false, hasTells: false, open: 0, ended: [] });
	}

	/** Resolves when no thread has a direct call or a tell in flight. Undefined if that is so now. */
	idle(): Promise<void> | undefined {
		return this.#isIdle ? undefined : new Promise((resolve) => this.#onIdle.push(resolve));
	}

	close(): void {
		this.#busy.clear();
		this.#withTells.clear();
		this.#onChange();
	}

	get #isIdle(): boolean {
		return this.#busy.size + this.#withTells.size === 0;
	}

	#onChange(): void {
		if (!this.#isIdle) {
			this.#alive ??= new KeepAlive();
			this.#alive.hold();
			if (this.#areThreadsIdle !== undefined) this.#timer ??= realClock.schedule(POLL_MS, this.#poll);
		} else {
			for (const resolve of this.#onIdle.splice(0)) resolve();
			this.#alive?.close();
			this.#alive = undefined;
			this.#timer?.cancel();
			this.#timer = undefined;
		}
	}

	/** The process can end in this turn only. If something else keeps it alive, it may start further calls. */
	readonly #poll = (): void => {
		this.#timer = realClock.schedule(POLL_MS, this.#poll);
		if (!this.#areThreadsIdle!()) return;
		this.#alive!.release();
		(nextTurn(() => this.#alive?.hold()) as NodeJS.Immediate).unref();
	};
}
