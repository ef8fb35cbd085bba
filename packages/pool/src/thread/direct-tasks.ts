/**
 * Runs the direct calls of a thread: those that have not passed through its node. So this does for them what the node does for others.
 *
 * D1  a task keeps its id until it completes, even if its caller has timed out. So no reply reaches another call.
 * D2  neither side runs in the async context of the other, and a task never runs inside a function of its caller.
 * D3  a task that was asked to stop is abandoned after its grace period. If it blocks the thread then, the node ends the thread.
 */
import { AsyncResource } from "node:async_hooks";
import {
	atTurnEnd,
	type Clock,
	type Frame,
	FrameKind,
	frameCall,
	frameKind,
	keepFrame,
	SlotTable,
	setFrameCall,
	type Timer,
} from "@skein/kernel";
import type { RegisteredFunction } from "@skein/registry";
import type { DirectOptions } from "../channel-messages.js";
import { WORD } from "../ring/ring-memory.js";
import { enteredStores, resetEnteredStores } from "./entered-stores.js";
import { ReplyHold } from "./reply-hold.js";
import type { RunningTask } from "./running-task.js";
import type { DirectOrigin } from "./task-host.js";
import { Tasks } from "./tasks.js";
import type { PlainCall, TasksOptions } from "./tasks-options.js";

/** A direct call, as the thread that runs it sees it. */
export interface DirectRequest extends DirectOrigin<RunningTask> {
	/** The id of its task while that runs. Otherwise -1. */
	task: number;
	/** In milliseconds. */
	readonly grace: number;
	/** Gets the reply, and the reports before it. The frame is valid only until this returns. */
	onFrame(frame: Frame): void;
	/** Is offered the result first. Returns true if it needs no reply then. */
	onValue(value: unknown): boolean;
}

const MAX_WORD = 2 ** 31 - 1;

export class DirectTasks {
	/** The grace period of a call that names none, in milliseconds. */
	readonly stopGrace: number;
	readonly tasks: Tasks;
	readonly #clock: Clock;
	readonly #words: Int32Array | undefined;
	readonly #requests = new SlotTable<DirectRequest>();
	readonly #graceTimers = new Map<DirectRequest, Timer>();
	readonly #outside = new AsyncResource("skein.direct");
	readonly #mixSeed: number | undefined;
	#watchAfter = Number.POSITIVE_INFINITY;
	#watchers = 0;

	/** @param words those of the ring from the node; undefined in the main thread, which nobody can end */
	constructor(options: Omit<TasksOptions, "sender" | "hold">, direct: DirectOptions, words: Int32Array | undefined) {
		const sendValue = (task: number, value: unknown): boolean => {
			const request = this.#requests.get(task);
			if (request?.onValue(value) !== true) return false;
			this.#forget(request);
			return true;
		};
		const sender = { send: (frame: Frame) => this.#onFrame(frame), sendValue, flush: () => undefined };
		this.tasks = new Tasks({ ...options, sender, hold: new ReplyHold(), isDirect: true });
		this.stopGrace = direct.stopGrace;
		this.#mixSeed = direct.mixesPaths === true ? options.origin : undefined;
		this.#clock = options.clock;
		this.#words = words;
	}

	/** The number of tasks that run. */
	get size(): number {
		return this.#requests.size;
	}

	/** True for a quarter of the calls of a simulation, which its seed selects. */
	avoids(sequence: number): boolean {
		return this.#mixSeed !== undefined && Math.imul(this.#mixSeed ^ sequence, 0x9e37_79b1) >>> 30 === 0;
	}

	/** Runs `body` in the async context of the thread itself (D2). `start` may be called only in there. */
	outside(body: () => void): void {
		this.tasks.now = this.#clock.now();
		this.#outside.runInAsyncScope(body);
	}

	/** Runs the call up to its first await. */
	start(request: DirectRequest, fn: RegisteredFunction, input: Frame | PlainCall): void {
		request.task = this.#requests.add(request);
		const words = request.overdueAt < MAX_WORD * 1000 ? this.#words : undefined;
		// A thread in native code cannot be asked.
		if (words !== undefined) words[WORD.overdueAt] = Math.ceil(request.overdueAt / 1000);
		if ("args" in input) this.tasks.startPlain(fn, request.task, input, request);
		else {
			setFrameCall(input.view, input.start, request.task);
			this.tasks.start(fn, fn.index, input, request);
		}
		if (words !== undefined) words[WORD.overdueAt] = 0;
		if (enteredStores.size > 0) resetEnteredStores();
	}

	/** Fires the signal of a task that runs (D3). */
	abort(request: DirectRequest, grace: number = request.grace): void {
		request.overdueAt = Math.min(request.overdueAt, this.#clock.now() + grace);
		this.watch(grace);
		this.#later(request, () => {
			const giveUp = (): void => this.tasks.giveUp(request.task);
			this.#graceTimers.get(request)?.cancel();
			this.#graceTimers.set(request, this.#clock.schedule(Math.max(0, request.overdueAt - this.#clock.now()), giveUp));
			this.tasks.abort(request.task);
		});
	}

	/** Passes a frame of the caller to the task. */
	receive(request: DirectRequest, frame: Frame): void {
		const kept = keepFrame(frame);
		setFrameCall(kept.view, kept.start, request.task);
		this.#later(request, () => this.tasks.receive(kept));
	}

	/** Fires the signals of all tasks, because the node is about to end. */
	hurry(): void {
		for (const { task } of this.#requests.values()) this.tasks.hurry(task);
	}

	/** Makes the node examine this thread if it is blocked for so many milliseconds, or for fewer if that was requested before. */
	watch(milliseconds: number): void {
		const after = Math.min(MAX_WORD, Math.floor(milliseconds));
		if (after >= this.#watchAfter || this.#words === undefined) return;
		this.#watchAfter = after;
		Atomics.store(this.#words, WORD.watchAfter, Math.max(1, after));
	}

	/** Called before direct calls are made or started. `endWatch` must follow when none of them is in flight. */
	beginWatch(): void {
		this.#watchers += 1;
	}

	endWatch(): void {
		this.#watchers -= 1;
		if (this.#watchers > 0) return;
		this.#watchAfter = Number.POSITIVE_INFINITY;
		if (this.#words !== undefined) Atomics.store(this.#words, WORD.watchAfter, 0);
	}

	#later(request: DirectRequest, body: () => void): void {
		atTurnEnd(() => request.task >= 0 && this.outside(body));
	}

	#forget(request: DirectRequest): void {
		this.#requests.delete(request.task);
		request.task = -1;
		if (this.#graceTimers.size === 0) return;
		this.#graceTimers.get(request)?.cancel();
		this.#graceTimers.delete(request);
	}

	#onFrame(frame: Frame): void {
		const kind = frameKind(frame.view, frame.start);
		const request = kind === FrameKind.started ? undefined : this.#requests.get(frameCall(frame.view, frame.start));
		if (request === undefined) return;
		if (kind < FrameKind.items) this.#forget(request);
		// Only results are always sent from outside of tasks.
		if (kind === FrameKind.ok) request.onFrame(frame);
		else this.#outside.runInAsyncScope(request.onFrame, request, frame);
	}
}
