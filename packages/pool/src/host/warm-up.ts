/**
 * Loads the modules of functions in every thread before their first call.
 *
 * U1  a thread that starts later loads them, too, so that a replacement is as warm as the thread that it replaces.
 * U2  if a module fails to load, its waiters get the error, and later threads do not try it.
 * U3  if threads keep failing outside of any task before a call has finished, the modules may be the cause, and U1 ends.
 */
import { SkeinError } from "@skein/kernel";

/** Stands for no function. A thread confirms it as soon as it runs. */
const STARTUP_TARGET = -1;

export interface WarmChannel {
	/** Asks the thread to load the module of the function at this index, if there is one, and to confirm. */
	preload(target: number): void;
}

interface Waiter {
	readonly targets: readonly number[];
	resolve(): void;
	reject(error: SkeinError): void;
}

export class WarmUp<L extends WarmChannel> {
	readonly #channels: () => readonly L[];
	readonly #targets = new Set<number>();
	readonly #loaded = new WeakMap<L, Set<number>>();
	readonly #waiters = new Set<Waiter>();
	/** The threads that have failed since the pool had finished `completed` calls (U3). */
	#failed = { completed: -1, channels: new Set<L>() };

	/** @param channels those that take new calls */
	constructor(channels: () => readonly L[]) {
		this.#channels = channels;
	}

	/** Resolves when every thread has loaded these functions. */
	add(functions: readonly number[]): Promise<void> {
		const targets = [STARTUP_TARGET, ...functions];
		for (const target of targets) {
			if (this.#targets.has(target)) continue;
			this.#targets.add(target);
			for (const channel of this.#channels()) channel.preload(target);
		}
		return new Promise((resolve, reject) => {
			this.#waiters.add({ targets, resolve, reject });
			this.check();
		});
	}

	onOpened(channel: L): void {
		for (const target of this.#targets) channel.preload(target);
	}

	onLoaded(channel: L, target: number): void {
		this.#loaded.set(channel, (this.#loaded.get(channel) ?? new Set<number>()).add(target));
		this.check();
	}

	/** @param completed how many calls the pool has finished */
	onUncaughtError(channel: L, completed: number): void {
		if (this.#targets.size === 0) return;
		if (this.#failed.completed !== completed) this.#failed = { completed, channels: new Set() };
		if (this.#failed.channels.add(channel).size <= 2 * this.#channels().length) return;
		this.#failed.channels.clear();
		const error = new SkeinError(
			"SKEIN_FUNCTION_LOAD",
			"threads that load the functions keep failing with unhandled errors; see the warnings SKEIN_TASK_UNAWAITED for those errors, and handle them in the code that the modules start when they are imported",
		);
		for (const target of this.#targets) if (target !== STARTUP_TARGET) this.fail(error, target);
	}

	/** @param target the function that could not be loaded; default: the threads themselves have failed */
	fail(error: SkeinError, target: number = STARTUP_TARGET): void {
		this.#targets.delete(target);
		for (const waiter of this.#waiters) {
			if (waiter.targets.includes(target) && this.#waiters.delete(waiter)) waiter.reject(error);
		}
	}

	/** Also called when a channel has gone, because the others may be ready. */
	check(): void {
		const channels = this.#channels();
		if (channels.length === 0) return;
		for (const waiter of this.#waiters) {
			const isWarm = (channel: L): boolean => waiter.targets.every((target) => this.#loaded.get(channel)?.has(target));
			if (channels.every(isWarm) && this.#waiters.delete(waiter)) waiter.resolve();
		}
	}
}
