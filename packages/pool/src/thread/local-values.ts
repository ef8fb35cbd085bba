/**
 * The values of `threadLocal` in one thread. In tests, nodes share the thread of the test, and each has its own values.
 *
 * V1  a value is created and disposed of outside of any task, and without the asynchronous context of the first caller.
 * V2  values are disposed of in the reverse order in which they became ready, so a value can use those that it was
 *     created from.
 * V3  disposal ends after DISPOSE_TIMEOUT_MS. A value that takes more than half of the remaining time does not delay the next.
 * V4  after an uncaught error of a value, `get` creates a new one, and so it does for the values that were created from it. This matters
 *     to actors, which stay in a thread that was replaced. The old values are disposed of later, because tasks may still use them.
 * V5  while the thread ends, a `dispose` may still ask for a value, such as the connection to which it flushes. Each is created once
 *     more at most, and disposed of afterwards.
 */
import { AsyncLocalStorage } from "node:async_hooks";
import { inspect } from "node:util";
import { realClock, SkeinError } from "@skein/kernel";
import {
	addHolder,
	DISPOSE_TIMEOUT_MS,
	type DisposalEnd,
	removeHolder,
	type ValueHolder,
	warnOfDisposal,
	within,
} from "../disposal.js";
import { programTree, signalPrograms } from "../program-tree.js";
import { callExitListeners } from "./exit-listeners.js";

export interface LocalDefinition {
	readonly create: () => unknown;
	readonly dispose: ((value: unknown) => unknown) | undefined;
	/** Has the stack of the call of `threadLocal`. */
	readonly declared: { readonly stack?: string };
}

interface LocalValue {
	readonly promise: Promise<unknown>;
	ready?: { readonly value: unknown };
	/** The definitions whose `create` has asked for this value. */
	readonly users: Set<LocalDefinition>;
}

/** How long a value that has failed is retained for the tasks that have it already. */
const FAILED_VALUE_MS = 60_000;

interface Creation {
	readonly definition: LocalDefinition;
	fail(error: unknown): void;
}

type Enter = <T>(body: () => T) => T;

const withoutContext: Enter = AsyncLocalStorage.snapshot();
const owning = new AsyncLocalStorage<{ readonly values: LocalValues; readonly creation: Creation | undefined }>();

/** The values whose `create` or `dispose` has led to the calling code. */
export const findOwningValues = (): LocalValues | undefined => owning.getStore()?.values;

/**
 * Called with an uncaught error. If a `create` has led to it, its value is discarded (V4). One that has not finished fails, because it may
 * wait for what has failed.
 */
export const failCreation = (error: unknown): void => owning.getStore()?.creation?.fail(error);

export class LocalValues implements ValueHolder {
	/** The child processes that `create` has started and that still run. They get SIGTERM after disposal. */
	readonly programs = new Set<number>();
	readonly #values = new Map<LocalDefinition, LocalValue>();
	readonly #enter: <T>(body: () => T, creation?: Creation) => T;
	/** The word that signals to the host of a worker thread whether there is something to dispose of. */
	#holds: Int32Array | undefined;
	#disposing: Promise<void> | undefined;
	#isEnding = false;
	/** The definitions whose values were created while the thread was ending (V5). */
	readonly #late = new Set<LocalDefinition>();

	/** @param enter runs code on a simulated node */
	constructor(enter: Enter = (body) => body()) {
		this.#enter = (body, creation) => withoutContext(() => enter(() => owning.run({ values: this, creation }, body)));
	}

	get isEmpty(): boolean {
		return this.#values.size === 0 && this.#disposing === undefined;
	}

	get(definition: LocalDefinition): Promise<unknown> {
		const known = this.#values.get(definition);
		const user = owning.getStore()?.creation?.definition;
		if (user !== undefined) known?.users.add(user);
		if (known !== undefined) return known.promise;
		if (this.#isEnding && !this.#admitLate(definition)) {
			const message = `${nameOf(definition)} has no value, because its thread is ending`;
			return Promise.reject(new SkeinError("SKEIN_RUNTIME_CLOSED", message));
		}
		this.#hold(true);
		const local: LocalValue = {
			promise: this.#create(definition, () => this.#values.get(definition) === local && this.#giveUp(definition)),
			users: new Set(user === undefined ? [] : [user]),
		};
		this.#values.set(definition, local);
		const forget = (): boolean => this.#values.get(definition) === local && this.#values.delete(definition);
		local.promise.then((value) => {
			local.ready = { value };
			if (forget()) this.#values.set(definition, local);
		}, forget);
		return local.promise;
	}

	/** Rejects with the error of `dispose`. */
	async close(definition: LocalDefinition): Promise<void> {
		const local = this.#values.get(definition);
		this.#values.delete(definition);
		// The caller that asked for a value whose creation failed has received that error.
		await this.#enter(() => local?.promise.then(definition.dispose, () => undefined));
	}

	dispose(): Promise<void> {
		this.#disposing ??= withoutContext(() => this.#disposeAll()).then(() => {
			this.#disposing = undefined;
			// A task may have created a value in the meantime. The host waits only for those that it has asked for.
			this.#hold(false);
			if (this.#values.size > 0) this.#hold(true);
		});
		return this.#disposing;
	}

	/** Like `dispose`, and no value is created afterwards. */
	end(): Promise<void> {
		this.#isEnding = true;
		return this.dispose();
	}

	/** Lets the host of this worker thread ask for disposal. */
	serve({ port, holds }: DisposalEnd): void {
		this.#holds = new Int32Array(holds);
		// A preloaded module may have created a value already.
		if (this.#values.size > 0) this.#hold(true);
		port.on("message", (isFinal: boolean) => void (isFinal ? this.end().then(callExitListeners) : this.dispose()));
	}

	beforeExit(): void {
		void this.dispose();
	}

	/** Calls each `dispose`, and waits for none. */
	atExit(): void {
		this.#isEnding = true;
		for (const [definition, { ready }] of [...this.#values].reverse()) {
			const dispose = async (): Promise<void> => {
				try {
					if (ready !== undefined) await definition.dispose?.(ready.value);
				} catch (error) {
					warnOfFailure(definition, error);
				}
			};
			void this.#enter(dispose);
		}
		this.#values.clear();
		this.#hold(false);
	}

	#admitLate(definition: LocalDefinition): boolean {
		if (this.#disposing === undefined || findOwningValues() !== this || this.#late.has(definition)) return false;
		this.#late.add(definition);
		return true;
	}

	#giveUp(definition: LocalDefinition): void {
		const local = this.#values.get(definition);
		if (local?.ready === undefined || this.#disposing !== undefined) return;
		// Under a key that nobody asks for, the value keeps its place in the order of disposal.
		const hidden = { ...definition };
		const entries = [...this.#values];
		this.#values.clear();
		for (const [key, value] of entries) this.#values.set(key === definition ? hidden : key, value);
		for (const user of local.users) this.#giveUp(user);
		realClock.schedule(FAILED_VALUE_MS, () => {
			this.close(hidden).catch((error: unknown) => warnOfFailure(hidden, error));
		});
	}

	#create(definition: LocalDefinition, onUncaught: () => void): Promise<unknown> {
		return new Promise((resolve, reject) => {
			let hasFailed = false;
			const fail = (error: unknown): void => {
				hasFailed = true;
				reject(error);
				onUncaught();
			};
			// Nobody gets a value that becomes ready after the failure.
			const deliver = (value: unknown): unknown => (hasFailed ? definition.dispose?.(value) : resolve(value));
			const create = (): Promise<unknown> =>
				Promise.resolve()
					.then(() => definition.create())
					.then(deliver, reject);
			this.#enter(create, { definition, fail }).catch((error: unknown) => warnOfFailure(definition, error));
		});
	}

	async #disposeAll(): Promise<void> {
		const deadline = realClock.now() + DISPOSE_TIMEOUT_MS;
		const programs = [...this.programs];
		const unfinished = new Map<Promise<unknown>, LocalDefinition>();
		do {
			for (const definition of [...this.#values.keys()].reverse()) {
				const closed: Promise<unknown> = this.close(definition)
					.catch((error: unknown) => warnOfFailure(definition, error))
					.finally(() => unfinished.delete(closed));
				unfinished.set(closed, definition);
				await within((deadline - realClock.now()) / 2, closed);
			}
			if (unfinished.size > 0) await within(deadline - realClock.now(), Promise.all(unfinished.keys()));
		} while (this.#isEnding && this.#values.size > 0);
		for (const definition of unfinished.values()) {
			warnOfDisposal(`${nameOf(definition)} was not disposed of within ${DISPOSE_TIMEOUT_MS / 1_000} s`);
		}
		const running = [...this.programs].filter((pid) => this.#isEnding || programs.includes(pid));
		signalPrograms(programTree(running), "SIGTERM");
	}

	#hold(holds: boolean): void {
		(holds ? addHolder : removeHolder)(this);
		if (this.#holds === undefined) return;
		Atomics.store(this.#holds, 0, Number(holds));
		if (!holds) Atomics.notify(this.#holds, 0);
	}
}

/** The values of this thread itself. */
export const threadValues = new LocalValues();

function nameOf({ declared }: LocalDefinition): string {
	const place = /^\s*at (?:.*? \()?(.*?)\)?$/m.exec(declared.stack ?? "")?.[1];
	return place === undefined ? "a threadLocal" : `the threadLocal at ${place.replace(/\?skein=\w+/, "")}`;
}

function warnOfFailure(definition: LocalDefinition, error: unknown): void {
	warnOfDisposal(`disposing of ${nameOf(definition)} failed`, inspect(error));
}
