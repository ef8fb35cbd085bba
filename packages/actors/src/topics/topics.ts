/**
 * The part that one node has in topics.
 *
 * P1  each node has the subscriptions of its own threads, and of the programs that have chosen it. Who publishes tells all nodes.
 * P2  each subscription gets the values of one publisher in their order, and each value once.
 * P3  a subscription that is not read loses the oldest values, and is told how many. It delays nobody.
 * P4  a value that is published after `subscribe` was called in the same program reaches that subscription.
 */
import { wait } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import { type AddressedSpawns, callAt } from "@skein/runtime/seam";
import { NodeNames } from "../identity/node-names.js";
import { HEAR, hearValue, subscribeTopic, type TopicNews } from "./topic-calls.js";

/** How many values wait for a subscription. */
const MAX_UNREAD_VALUES = 10_000;
/** Milliseconds before a program chooses another node, because its own has gone. */
const PAUSE = 100;

class Subscription {
	#values: Uint8Array[] = [];
	#dropped = 0;
	#isOver = false;
	#wake: () => void = () => undefined;

	take(value: Uint8Array): void {
		if (this.#values.push(value) > MAX_UNREAD_VALUES) {
			this.#values.shift();
			this.#dropped += 1;
		}
		this.#wake();
	}

	/** Lets who waits go on, with no values. */
	end(): void {
		this.#isOver = true;
		this.#wake();
	}

	async next(): Promise<TopicNews> {
		if (this.#values.length === 0 && !this.#isOver)
			await new Promise<void>((resolve) => {
				this.#wake = resolve;
			});
		const news = [this.#values, this.#dropped] as const;
		this.#values = [];
		this.#dropped = 0;
		return news;
	}
}

export class Topics {
	readonly #runtime: Runtime;
	readonly #nodes: NodeNames;
	readonly #subscriptions = new Map<string, Set<Subscription>>();
	/** Resolves when the subscriptions that were asked for here have begun. */
	#begun: Promise<unknown> = Promise.resolve();

	constructor(runtime: Runtime) {
		this.#runtime = runtime;
		this.#nodes = new NodeNames(runtime, HEAR);
	}

	async publish(name: string, value: Uint8Array): Promise<void> {
		await this.#begun;
		const { self } = this.#nodes;
		const others = this.#nodes.members().filter((member) => member !== self);
		const told = others.map((member) => this.#at(member)?.spawnFn(hearValue, name, value).outcome());
		this.hear(name, value);
		// A node that has gone has no subscriptions any more.
		await Promise.all(told);
	}

	hear(name: string, value: Uint8Array): void {
		for (const one of this.#subscriptions.get(name) ?? []) one.take(value);
	}

	subscribe(name: string, signal: AbortSignal): AsyncGenerator<TopicNews, void, never> {
		let begin: () => void = () => undefined;
		const begun = new Promise<void>((resolve) => {
			begin = resolve;
		});
		this.#begun = Promise.all([this.#begun, begun]);
		return this.#read(name, signal, begin);
	}

	async *#read(name: string, signal: AbortSignal, begin: () => void): AsyncGenerator<TopicNews, void, never> {
		try {
			await this.#runtime.settled;
			if (this.#nodes.members().includes(this.#nodes.self)) {
				begin();
				yield* this.#readHere(name, signal);
			} else yield* this.#readThere(name, signal, begin);
		} finally {
			begin();
		}
	}

	async *#readHere(name: string, signal: AbortSignal): AsyncGenerator<TopicNews, void, never> {
		const all = this.#subscriptions.get(name) ?? new Set();
		this.#subscriptions.set(name, all);
		const own = new Subscription();
		all.add(own);
		signal.addEventListener("abort", () => own.end(), { once: true });
		try {
			yield [[], 0];
			while (!signal.aborted) yield await own.next();
		} finally {
			all.delete(own);
			if (all.size === 0) this.#subscriptions.delete(name);
		}
	}

	/** A program that uses nodes has its subscription on one of them, and on another one when that has gone. */
	async *#readThere(name: string, signal: AbortSignal, begin: () => void): AsyncGenerator<TopicNews, void, never> {
		while (!signal.aborted) {
			const [node] = this.#nodes.members().flatMap((member) => this.#at(member) ?? []);
			const stream = node?.spawnStream(subscribeTopic, name);
			const end = (): void => stream?.abort();
			signal.addEventListener("abort", end, { once: true });
			try {
				for await (const news of stream ?? []) {
					begin();
					yield news;
				}
			} catch {
				// The node has gone, or stops.
			} finally {
				signal.removeEventListener("abort", end);
				end();
			}
			if (signal.aborted) return;
			await wait(this.#runtime.clock, PAUSE);
		}
	}

	#at(member: string): AddressedSpawns | undefined {
		const node = this.#nodes.nameOf(member);
		return node === undefined ? undefined : callAt({ node }, { background: true }, this.#runtime.place());
	}
}
