/**
 * Follows the chunks of a map from their call to the outcomes of their items.
 *
 * F1  each item that was sent either gets one outcome or is handed back.
 * F2  an item is handed back only if it has not started, or if it was lost and its function is idempotent.
 */
import { unpackValues } from "@skein/codec";
import { createResultCheck } from "@skein/codec/typed";
import {
	CHUNK_STREAM,
	ChunkEvent,
	type ChunkMessage,
	chunkFrame,
	FrameKind,
	isSkeinError,
	type JoinError,
	SkeinError,
} from "@skein/kernel";
import { failedEnd } from "../stream/streamed-call.js";
import type { ChunkCall } from "./chunk-call.js";
import { ChunkSender, type MapHost, type SentChunk } from "./chunk-sender.js";
import { type ItemRange, sliceRange } from "./item-range.js";
import type { MapPacer } from "./map-pacer.js";

export interface ItemFailure {
	readonly status: "threw" | "cancelled" | "lost";
	readonly error: unknown;
}

/** Items with consecutive indexes that have ended, either each with its value or all with the same failure. */
export interface EndedItems {
	readonly from: number;
	readonly items: readonly unknown[];
	readonly values?: readonly unknown[];
	readonly failure?: ItemFailure;
}

export interface ChunksOwner {
	ended(items: EndedItems): void;
	handedBack(range: ItemRange): void;
	/** Called when there may be capacity for further chunks. */
	changed(): void;
}

interface Chunk {
	/** The items that have no outcome and were not handed back. */
	range: ItemRange;
	readonly sentAt: number;
	sent?: SentChunk;
	report?: number;
}

export class ChunksInFlight {
	/** The number of chunks whose last item is waiting for something. */
	waiting = 0;
	items = 0;
	readonly sender: ChunkSender;
	readonly #host: MapHost;
	readonly #pacer: MapPacer;
	readonly #owner: ChunksOwner;
	readonly #chunks = new Set<Chunk>();
	readonly #stopping: Promise<unknown>[] = [];
	readonly #checkResult: ((value: unknown) => Error | undefined) | undefined;

	constructor(host: MapHost, pacer: MapPacer, owner: ChunksOwner) {
		const { id, codec } = host.entry;
		this.sender = new ChunkSender(host, pacer);
		this.#host = host;
		this.#pacer = pacer;
		this.#owner = owner;
		this.#checkResult = codec.generated && createResultCheck(id, codec.generated);
	}

	get calls(): number {
		return this.#chunks.size;
	}

	/** Sends as many of the first items as can share a call, and hands back the others. */
	send(all: ItemRange): void {
		const packed = this.sender.pack(all);
		const { count } = packed;
		if (count < all.items.length) this.#pacer.cut(count);
		const range = this.#keepFirst(all, count);
		const chunk: Chunk = { range, sentAt: this.#host.caller.clock.now() };
		try {
			chunk.sent = this.sender.send(packed, range, (message) => this.#receive(chunk, message));
		} catch (error) {
			this.#failAll(this.#keepFirst(range, 1), { status: "threw", error });
			return;
		}
		this.#chunks.add(chunk);
		this.items += count;
		const { handle } = chunk.sent;
		handle.then(
			(value) => this.#end(chunk, { values: [value] }),
			(error: unknown) => this.#end(chunk, { failure: { status: handle.status as ItemFailure["status"], error } }),
		);
	}

	/** Aborts the chunks from this index on, and returns their items, which get no outcome here. */
	abortFrom(index: number): ItemRange[] {
		const aborted = [...this.#chunks].filter(({ range }) => range.from >= index);
		for (const chunk of aborted) {
			const { handle } = chunk.sent!;
			this.#remove(chunk);
			handle.abort();
			this.#stopping.push(handle.outcome());
		}
		return aborted.map(({ range }) => range);
	}

	/** Resolves when the tasks of all aborted chunks have stopped. */
	async stopped(): Promise<void> {
		await Promise.all(this.#stopping);
	}

	#receive(chunk: Chunk, message: ChunkMessage): void {
		if (!this.#chunks.has(chunk)) return;
		if (message.event === ChunkEvent.captured) this.#sendCaptured(chunk.sent!.call!);
		else if (message.event === ChunkEvent.threads) this.#pacer.threads = Math.max(1, message.number);
		// A single item that is retried reports once for each attempt.
		else if (message.event <= ChunkEvent.waits && chunk.report === undefined) this.#report(chunk, message);
		this.#owner.changed();
	}

	#report(chunk: Chunk, { event, number, bytes }: ChunkMessage): void {
		const { from, items } = chunk.range;
		let values: unknown[];
		try {
			values = unpackValues(bytes);
			if (values.length >= items.length) throw protocolError("sent too many results for", chunk.range);
		} catch (error) {
			chunk.sent!.handle.abort();
			this.#end(chunk, { failure: { status: "threw", error } });
			return;
		}
		const done = values.length;
		chunk.report = event;
		chunk.range = this.#keepFirst(sliceRange(chunk.range, done), 1);
		this.items -= items.length - 1;
		if (event === ChunkEvent.waits) {
			this.waiting += 1;
			this.#pacer.usedThread(number);
		} else this.#pacer.ran(done + 1, number);
		if (event !== ChunkEvent.ran) this.#pacer.cut(done + 1);
		if (done === 0) return;
		this.#pacer.receivedBytes(bytes.length / done);
		this.#deliver(from, items.slice(0, done), values);
	}

	/** The sender may have another contract, so each result is checked here. */
	#deliver(from: number, items: readonly unknown[], values: readonly unknown[]): void {
		const check = this.#checkResult;
		if (check === undefined || values.every((value) => check(value) === undefined)) {
			this.#owner.ended({ from, items, values });
			return;
		}
		for (const [at, value] of values.entries()) {
			const error = check(value);
			const outcome = error === undefined ? { values: [value] } : { failure: { status: "threw", error } as const };
			this.#owner.ended({ from: from + at, items: [items[at]], ...outcome });
		}
	}

	#end(chunk: Chunk, { values, failure }: Pick<EndedItems, "values" | "failure">): void {
		if (!this.#remove(chunk)) return;
		const { range, report, sent } = chunk;
		if (report === ChunkEvent.waits || sent!.call === undefined) {
			this.#pacer.tookTime(this.#host.caller.clock.now() - chunk.sentAt);
		} else if (report === undefined && sent!.call.milliseconds > 0) this.#pacer.ran(1, sent!.call.milliseconds);
		if (failure !== undefined) this.#fail(chunk, failure);
		else if (range.items.length === 1) this.#owner.ended({ from: range.from, items: range.items, values: values! });
		else this.#fail(chunk, { status: "threw", error: protocolError("did not send all results of", range) });
		this.#owner.changed();
	}

	#fail({ range, sent }: Chunk, failure: ItemFailure): void {
		const { status, error } = failure;
		const { call, losses } = sent!;
		if (call?.isUnsupported === true) {
			this.sender.sendSingly();
			this.#owner.handedBack(range);
		} else if (status === "lost" && losses !== undefined && this.#mayRetry(error as JoinError)) {
			const { cause, mayHaveRun } = error as JoinError;
			// Only the dispatcher counts its own retries, so a map in a task knows just those that were due to losses.
			const attempts = range.attempts + Math.max(call!.attempt + 1, losses - range.losses);
			// A node that is lost once has most likely failed for another reason than an item.
			const isSuspect = (losses > 1 || isSkeinError(cause, "SKEIN_TASK_LOST")) && losses === this.sender.retries;
			if (isSkeinError(cause, "SKEIN_TASK_EVICTED")) this.#owner.handedBack({ ...range, attempts, mayHaveRun });
			else this.#owner.handedBack({ ...range, attempts, mayHaveRun, losses, isSuspect });
		} else {
			// The thread has refused the first item, so it has not started the others.
			const failed = isSkeinError(error, "SKEIN_CONTRACT_VIOLATION") ? this.#keepFirst(range, 1) : range;
			this.#failAll(failed, failure);
		}
	}

	#failAll({ from, items }: ItemRange, failure: ItemFailure): void {
		this.#owner.ended({ from, items, failure });
	}

	/** The rule of the dispatcher for the first loss of a call. An eviction needs no retry. */
	#mayRetry({ cause, mayHaveRun }: JoinError): boolean {
		const { isIdempotent, retries } = this.sender;
		return isSkeinError(cause, "SKEIN_TASK_EVICTED") ? isIdempotent || !mayHaveRun : retries > 0;
	}

	#keepFirst(range: ItemRange, count: number): ItemRange {
		if (count === range.items.length) return range;
		this.#owner.handedBack(sliceRange(range, count));
		return sliceRange(range, 0, count);
	}

	#remove(chunk: Chunk): boolean {
		if (!this.#chunks.delete(chunk)) return false;
		this.items -= chunk.range.items.length;
		if (chunk.report === ChunkEvent.waits) this.waiting -= 1;
		return true;
	}

	#sendCaptured(call: ChunkCall): void {
		const { caller } = this.#host;
		const message = { event: ChunkEvent.captured, number: 0, bytes: this.sender.encodedVariables };
		try {
			caller.send(call, chunkFrame(FrameKind.itemsDown, call.call, message));
		} catch (error) {
			caller.send(call, failedEnd(call.call, CHUNK_STREAM, error));
		}
	}
}

const protocolError = (what: string, { items }: ItemRange): SkeinError =>
	new SkeinError(
		"SKEIN_LINK_FRAME",
		`a node ${what} a batch of ${items.length} map items, so they count as failed although they may have run. This is a protocol error and not an error of your function; report it with the Skein versions of your nodes`,
	);
