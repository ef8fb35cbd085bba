/**
 * Each resource that is held on a node is one long-running background call. The program may exit while the call runs, but not while it
 * waits for the call to start or end.
 */
import { keepAliveUntil } from "@skein/kernel";
import type { JoinHandle } from "@skein/runtime";

interface Held<T> {
	readonly call: HeldCall;
	readonly first: T;
	readonly node: string | undefined;
}

export class HeldCall {
	readonly #life: JoinHandle<void>;

	private constructor(life: JoinHandle<void>) {
		this.#life = life;
	}

	/**
	 * Resolves with the first report of the call, which is usually the name of the node. At that time the node holds what
	 * was asked for. `node` is the name by which this process calls the node, which differs if several nodes have one name.
	 * Threads of a node do not know it.
	 */
	static async start<T = string>(life: JoinHandle<void>): Promise<Held<T>> {
		const { value, done } = await keepAliveUntil(life.progress.next());
		if (done === true) await life;
		// The end of this call is not a failure.
		life.then(undefined, () => undefined);
		return { call: new HeldCall(life), first: value as T, node: life.node };
	}

	/** Further reports of the call, until it ends. */
	get reports(): AsyncIterable<unknown> {
		return this.#life.progress;
	}

	/** Whether the node has gone, or nothing is held there any more. */
	get isOver(): boolean {
		return this.#life.isFinished();
	}

	/** Ends the call without waiting for the node. */
	drop(): void {
		this.#life.abort();
	}

	/** Resolves when the node has released what it held. */
	end(): Promise<void> {
		return keepAliveUntil(this.#life[Symbol.asyncDispose]());
	}
}
