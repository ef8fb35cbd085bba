/**
 * The events that wait for one client's socket. Each subscription has its own queue, and the queues take turns with each
 * other and with results. So a busy subscription delays only itself.
 */
import { afterMicrotasks, LinkedQueue } from "@skein/kernel";
import type { SocketWriter } from "./socket-writer.js";

interface Queue {
	readonly messages: LinkedQueue<Buffer>;
	bytes: number;
	onEmpty?(): void;
}

export class EventQueues {
	readonly #writer: SocketWriter;
	readonly #maxBytes: number;
	readonly #onOverflow: (id: number) => void;
	readonly #queues = new Map<number, Queue>();
	#bytes = 0;
	/** The bytes at the start of this turn, if any have been added in it. */
	#before: number | undefined;
	/** The most bytes of one turn. They do not count, so that a fast client loses nothing of a burst. */
	#burst = 0;
	#onFreed: (() => void) | undefined;

	/** @param onOverflow called for each subscription that has more than its share of `maxBytes`, when the queues are full */
	constructor(writer: SocketWriter, maxBytes: number, onOverflow: (id: number) => void) {
		this.#writer = writer;
		this.#maxBytes = maxBytes;
		this.#onOverflow = onOverflow;
	}

	send(id: number, messages: readonly Buffer[]): void {
		for (const message of messages)
			if (this.#writer.isCongested || this.#queues.has(id)) this.#add(id, message);
			else this.#writer.sendEvents(id, message);
	}

	/** Calls back when a subscription that has overflowed has nothing left in its queue. */
	afterEmpty(id: number, callback: () => void): void {
		this.#queues.get(id)!.onEmpty = callback;
	}

	/** Resolves when a replay may be added. Only one may wait at a time. */
	async awaitCapacity(): Promise<void> {
		await this.#writer.drained(false);
		while (this.#isFull)
			await new Promise<void>((resolve) => {
				this.#onFreed = resolve;
			});
	}

	discard(id: number): void {
		const queue = this.#queues.get(id);
		if (queue === undefined) return;
		this.#queues.delete(id);
		this.#bytes -= queue.bytes;
		queue.messages.clear();
		this.#onFreed?.();
	}

	get #isFull(): boolean {
		return this.#bytes - this.#burst > this.#maxBytes;
	}

	#add(id: number, message: Buffer): void {
		if (this.#before === undefined) afterMicrotasks(() => this.#checkOverflow());
		this.#before ??= this.#bytes;
		const queue = this.#queues.get(id) ?? { messages: new LinkedQueue<Buffer>(), bytes: 0 };
		queue.messages.push(message);
		queue.bytes += message.length;
		this.#bytes += message.length;
		if (!this.#queues.has(id)) void this.#write(id, queue);
	}

	async #write(id: number, queue: Queue): Promise<void> {
		this.#queues.set(id, queue);
		while (queue.messages.size > 0) {
			while (queue.messages.size > 0 && this.#writer.isCongested) await this.#writer.nextTurn();
			while (queue.messages.size > 0 && !this.#writer.isCongested) {
				const message = queue.messages.shift()!;
				queue.bytes -= message.length;
				this.#bytes -= message.length;
				this.#writer.sendEvents(id, message);
			}
			this.#onFreed?.();
			// The others that have woken up wait again first, which puts this queue last.
			await undefined;
		}
		if (this.#queues.get(id) === queue) this.#queues.delete(id);
		queue.onEmpty?.();
	}

	#checkOverflow(): void {
		this.#burst = Math.max(Math.min(this.#burst, this.#before!), this.#bytes - this.#before!);
		this.#before = undefined;
		if (!this.#isFull) return;
		for (const [id, { bytes }] of this.#queues) if (bytes > this.#maxBytes / this.#queues.size) this.#onOverflow(id);
	}
}
