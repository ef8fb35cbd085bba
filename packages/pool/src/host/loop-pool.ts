/**
 * Runs calls on the event loop of the thread that creates it, as tasks like those of a worker thread. It serves
 * functions that a node handles itself.
 *
 * O1  every submitted call completes exactly once.
 * O2  a task that ignores its abort delays nobody: `kill` completes its call.
 * O3  a killed task keeps its id until it has ended, so that nothing it sends reaches a later call.
 */

import { failureFrame } from "@skein/codec";
import {
	bareFrame,
	type Clock,
	type Frame,
	FrameKind,
	frameCall,
	frameKind,
	frameRemaining,
	frameTarget,
	keepFrame,
	type Pool,
	type PoolCall,
	type PoolStats,
	SkeinError,
	SlotTable,
	type StreamWindow,
	setFrameCall,
	TaskEvent,
} from "@skein/kernel";
import type { RegisteredFunction } from "@skein/registry";
import { ReplyHold } from "../thread/reply-hold.js";
import { Tasks } from "../thread/tasks.js";
import { RunTimeouts } from "./run-timeouts.js";

export interface LoopPoolOptions {
	/** The name of the node. */
	readonly node: string;
	readonly streams: StreamWindow;
	readonly clock: Clock;
	/** The owner of the tasks. Inside them, `findCurrentTask()?.owner` returns this value. */
	readonly owner: unknown;
	/** Whether the functions ask for their task only before their first await. */
	readonly asksAtOnce?: boolean | undefined;
	/** The function at an index of the node's table, or the error that says why there is none. */
	readonly find: (target: number) => RegisteredFunction | SkeinError;
}

export interface PoolOfLoop extends Pool {
	/** The call that a task names by `RunningTask.call`. Undefined after it has settled. */
	find(call: number): PoolCall | undefined;
}

export function createLoopPool(options: LoopPoolOptions): PoolOfLoop {
	return new LoopPool(options);
}

class LoopPool implements PoolOfLoop {
	readonly #options: LoopPoolOptions;
	readonly #calls = new SlotTable<PoolCall>();
	/** The ids of O3. */
	readonly #killed = new Set<number>();
	readonly #tasks: Tasks;
	#ready = new Map<PoolCall, Frame>();
	readonly #runTimeouts: RunTimeouts;
	#completed = 0;
	#isWorking = false;
	#closed = false;

	constructor(options: LoopPoolOptions) {
		this.#options = options;
		const { node, streams, clock, owner, asksAtOnce } = options;
		this.#runTimeouts = new RunTimeouts(clock);
		const sender = { send: (frame: Frame) => this.#receive(frame), flush() {} };
		this.#tasks = new Tasks({ node, streams, clock, sender, hold: new ReplyHold(), owner, asksAtOnce });
	}

	submit(call: PoolCall, frame: Frame): void {
		call.id = this.#calls.add(call);
		call.phase = "queued";
		this.#ready.set(call, keepFrame(frame));
		if (this.#isWorking) return;
		this.#isWorking = true;
		queueMicrotask(() => this.#work());
	}

	takeBack(call: PoolCall): boolean {
		if (!this.#ready.has(call)) return false;
		this.abort(call);
		return true;
	}

	abort(call: PoolCall): void {
		call.aborted = true;
		if (this.#ready.delete(call)) this.#respond(call, bareFrame(FrameKind.cancelled, call.id));
		else this.#tasks.abort(call.id);
	}

	hurry(call: PoolCall): void {
		this.#tasks.hurry(call.id);
	}

	kill(call: PoolCall): void {
		this.abort(call);
		if (this.#calls.get(call.id) !== call) return;
		this.#calls.withhold(call.id);
		this.#killed.add(call.id);
		const error = new SkeinError(
			"SKEIN_TASK_LOST",
			"the call was killed; its function may still be running on its node's main thread",
		);
		this.#respond(call, failureFrame(FrameKind.lost, error, call.id));
	}

	find(call: number): PoolCall | undefined {
		return this.#calls.get(call);
	}

	calls(): readonly PoolCall[] {
		return this.#calls.values();
	}

	stats(): PoolStats {
		const running = this.#calls.size - this.#ready.size;
		return { threads: 0, queued: this.#ready.size, running, completed: this.#completed, threadsLost: 0, messages: 0 };
	}

	async close(): Promise<void> {
		if (this.#closed) return;
		this.#closed = true;
		const error = new SkeinError("SKEIN_RUNTIME_CLOSED", "the node was closed before the call finished");
		for (const call of this.#calls.values()) {
			this.#tasks.abort(call.id);
			const kind = this.#ready.delete(call) ? FrameKind.refused : FrameKind.lost;
			this.#respond(call, failureFrame(kind, error, call.id));
		}
	}

	#work(): void {
		this.#isWorking = false;
		for (const [call, frame] of [...this.#ready]) {
			if (this.#ready.delete(call)) this.#start(call, frame);
		}
		// An old map would keep its deleted calls alive until a major collection (see `InFlight`).
		if (this.#ready.size === 0) this.#ready = new Map();
	}

	#start(call: PoolCall, frame: Frame): void {
		call.phase = "started";
		call.channel = { send: (message) => this.#tasks.receive(message) };
		setFrameCall(frame.view, frame.start, call.id);
		this.#tasks.now = this.#options.clock.now();
		this.#tasks.start(this.#options.find(call.target), call.target, frame);
	}

	/** Called with what a task sends: values of a stream, or its outcome. */
	#receive(frame: Frame): void {
		const kind = frameKind(frame.view, frame.start);
		const id = frameCall(frame.view, frame.start);
		const call = this.#calls.get(id);
		if (call === undefined) {
			if (kind < FrameKind.started && this.#killed.delete(id)) this.#calls.free(id);
		} else if (kind >= FrameKind.items) call.onStream(frame);
		else if (kind !== FrameKind.started) this.#respond(call, frame);
		else if (frameTarget(frame.view, frame.start) === TaskEvent.runs)
			this.#runTimeouts.set(call, frameRemaining(frame.view, frame.start));
	}

	#respond(call: PoolCall, frame: Frame): void {
		this.#calls.delete(call.id);
		if (this.#runTimeouts.timers.size > 0) this.#runTimeouts.clear(call);
		this.#completed += 1;
		call.phase = "done";
		call.channel = undefined;
		call.onReply(frame);
	}
}
