/**
 * Runs the items of a chunk one after the other, as one task.
 *
 * H1  the last item that starts is the task: its outcome is the reply. So errors, aborts and results that are not plain
 *     data take the same way as for any call.
 * H2  no further item starts after one that has thrown, has waited for more than microtasks, or has used its own
 *     part of `currentTask()` (`item-task.ts`), or when the budget is used up.
 * H3  one report precedes the reply. It has the results before the last item, and thereby says which items never start.
 * H4  a result is encoded before the next item starts, which may change it.
 * H5  what an item enters into an `AsyncLocalStorage` does not reach the next item.
 */
import { AsyncResource } from "node:async_hooks";
import { unpackValues, ValuePacker } from "@skein/codec";
import { createArgumentsCheck, genericCodec } from "@skein/codec/typed";
import {
	afterMicrotasks,
	ChunkEvent,
	type ChunkSection,
	chunkFrame,
	type Frame,
	FrameKind,
	findPayload,
	frameTyped,
	isThenable,
	NO_BYTES,
} from "@skein/kernel";
import type { RegisteredFunction } from "@skein/registry";
import { type Captured, withCaptured } from "./captured-values.js";
import { watchVariables } from "./change-check.js";
import { enteredStores, restoreEnteredStores } from "./entered-stores.js";
import { ItemTask } from "./item-task.js";
import type { RunningTask } from "./running-task.js";

/** The maximum size of the results in a report. With them it is still a small frame. */
const MAX_RESULT_BYTES = 15 * 1024;
/** A single item that took less than this many milliseconds needs no report, because its reply has all the information. */
const SHORT_ITEM_MS = 0.5;

export interface ChunkContext {
	readonly task: RunningTask;
	readonly entry: RegisteredFunction;
	readonly send: (frame: Frame) => void;
}

/** Decodes the call. Returns its arguments, and the function that is called with them. */
export function openChunk(
	context: ChunkContext,
	section: ChunkSection,
	frame: Frame,
): { readonly fn: (...args: unknown[]) => unknown; readonly args: unknown[] } {
	const { task, entry } = context;
	task.earlierAttempts = section.attempts;
	const run = new ChunkRun(context, section);
	const isComplete = section.captured.length === 0;
	const codec = isComplete ? entry.codec : genericCodec;
	const args = codec.decodeArguments(findPayload(frame), frameTyped(frame.view, frame.start));
	if (isComplete) return { fn: (...all) => run.start(all, undefined), args };
	// The memory of the frame will be used again.
	const part = Buffer.from(section.captured);
	return { fn: (...own) => withCaptured(context, part, (captured) => run.start(captured.join(own), captured)), args };
}

/** Packers that no chunk uses at present. */
const sparePackers: ValuePacker[] = [];
const MAX_SPARE_PACKERS = 8;

class ChunkRun {
	readonly #context: ChunkContext;
	readonly #items: readonly unknown[];
	readonly #budget: number;
	readonly #omitsItem: boolean;
	#args: unknown[] = [];
	#check: ((args: readonly unknown[]) => void) | undefined;
	#results: ValuePacker | undefined;
	/** Undefined until the running item asks for its task. */
	#itemTask: ItemTask | undefined;
	/** The async context before the first item. Undefined if there is only one item. */
	#scope: AsyncResource | undefined;
	#startedAt = 0;
	#isOverBudget = false;
	#isReported = false;

	constructor(context: ChunkContext, { items, budget, omitsItem }: ChunkSection) {
		this.#context = context;
		this.#items = unpackValues(items);
		this.#budget = budget;
		this.#omitsItem = omitsItem;
	}

	/** @param captured undefined if the arguments were checked when they were decoded */
	start(args: unknown[], captured: Captured | undefined): unknown {
		const { task, entry } = this.#context;
		const { generated } = entry.codec;
		this.#args = args;
		const skip = this.#omitsItem ? args.length : args.length - 1;
		const sharesVariables = skip > 0 && this.#items.length > 0;
		const compare = sharesVariables
			? watchVariables(entry.id, captured?.inGaps(args) ?? args.slice(0, skip))
			: undefined;
		this.#startedAt = task.clock.now();
		if (this.#items.length > 0) task.chunk = this;
		task.ended = () => {
			this.#report(false);
			captured?.changes.afterChunk(entry.id, task.clock);
			compare?.();
		};
		if (this.#items.length > 0) this.#results = sparePackers.pop() ?? new ValuePacker(MAX_RESULT_BYTES);
		if (generated !== undefined) {
			this.#check = createArgumentsCheck(entry.id, generated, skip);
			if (captured?.isChecked === false) createArgumentsCheck(entry.id, generated, 0)(args);
			else if (captured !== undefined) this.#check(args);
			if (captured !== undefined) captured.isChecked = true;
		}
		if (this.#items.length > 0) this.#scope = new AsyncResource("skein.chunk");
		for (let result = this.#leaveItem(entry.fn.apply(entry.owner, args)); ; result = this.#callNext()) {
			if (isThenable(result)) return this.#continueAsync(result);
			if (!this.#pack(result)) return result;
		}
	}

	itemTask(): ItemTask {
		this.#itemTask ??= new ItemTask(this.#context.task);
		return this.#itemTask;
	}

	async #continueAsync(first: PromiseLike<unknown>): Promise<unknown> {
		afterMicrotasks(() => this.#report(true));
		for (let pending: unknown = first; ; pending = this.#callNext()) {
			const result = await pending;
			if (!this.#pack(result)) return result;
		}
	}

	/** Returns false if this result is the reply (H2). */
	#pack(result: unknown): boolean {
		const { task } = this.#context;
		const results = this.#results;
		if (results === undefined || results.count === this.#items.length || task.aborted) return false;
		if (this.#itemTask !== undefined && ItemTask.isUsed(this.#itemTask)) return false;
		this.#isOverBudget = task.clock.now() - this.#startedAt > this.#budget;
		return !this.#isOverBudget && results.add(result);
	}

	#callNext(): unknown {
		const { fn, owner } = this.#context.entry;
		const args = this.#args;
		if (this.#itemTask !== undefined) ItemTask.end(this.#itemTask, this.#results!.count - 1);
		this.#itemTask = undefined;
		if (!this.#omitsItem) args[args.length - 1] = this.#items[this.#results!.count - 1];
		this.#check?.(args);
		return this.#leaveItem(args.length === 1 ? fn.call(owner, args[0]) : fn.apply(owner, args));
	}

	/** Passes on what an item has returned (H5). */
	#leaveItem(result: unknown): unknown {
		if (enteredStores.size === 0 || this.#scope === undefined) return result;
		// The `then` of a query builder starts the work, so it needs the item's values.
		const started = isThenable(result) ? Promise.resolve(result) : result;
		restoreEnteredStores(this.#scope);
		return started;
	}

	#report(isWaiting: boolean): void {
		if (this.#isReported) return;
		this.#isReported = true;
		const { task, send } = this.#context;
		const results = this.#results;
		this.#results = undefined;
		const number = task.clock.now() - this.#startedAt;
		if (results === undefined && !isWaiting && number < SHORT_ITEM_MS) return;
		const isStopped = results !== undefined && results.count < this.#items.length && !this.#isOverBudget;
		const event = isWaiting ? ChunkEvent.waits : isStopped ? ChunkEvent.stopped : ChunkEvent.ran;
		send(chunkFrame(FrameKind.items, task.call, { event, number, bytes: results?.bytes() ?? NO_BYTES }));
		results?.clear();
		if (results !== undefined && sparePackers.length < MAX_SPARE_PACKERS) sparePackers.push(results);
	}
}
