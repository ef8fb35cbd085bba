/**
 * A worker channel connects a node with one worker thread, through two rings in shared memory and a message port. This is
 * the node's end. It sends calls, and passes each reply to its call.
 *
 * The pool chooses among channels, and the thread host runs the thread.
 *
 * L1  the frames of one turn wake the thread once. A lone call is sent at the end of its turn.
 * L2  `backlog` is the estimated work of the calls that were sent and have neither been completed nor started
 *     asynchronously.
 * L3  a call is completed once: by the thread, or by the pool if it was withdrawn or the thread has exited.
 */
import type { Worker } from "node:worker_threads";
import {
	atTurnEnd,
	type Frame,
	FrameKind,
	type FunctionSource,
	followCallTime,
	frameCall,
	frameKind,
	frameRemaining,
	frameTarget,
	type PoolCall,
	platform,
	realClock,
	type SkeinError,
	setFrameCall,
	TaskEvent,
	type UpcallOrigin,
} from "@skein/kernel";
import { type ChannelPorts, openPorts } from "../bun-port.js";
import type { ChannelEnds, MemoryResponse, PreloadReply, PreloadRequest } from "../channel-messages.js";
import { decodeDefinition, decodeJsonFrame, encodeDefinition, encodeJsonFrame } from "../channel-messages.js";
import { FrameSender } from "../frame-sender.js";
import { ChannelPrograms } from "../program-tree.js";
import { RequireGuard } from "../require-guard.js";
import { allocateChannel } from "../ring/allocate-channel.js";
import { SLOT_WORD } from "../ring/call-slots.js";
import { openRing, WORD } from "../ring/ring-memory.js";
import { RingWriter } from "../ring/ring-writer.js";
import type { AdaptiveLimits } from "./adaptive-limits.js";
import { ChannelLoad, encodeKeepRequest } from "./channel-load.js";
import type { MemoryLimits } from "./memory-limits.js";
import { ReplyReader } from "./reply-reader.js";
import type { RunTimeouts } from "./run-timeouts.js";
import { type TakeCall, UnstartedFrames } from "./unstarted-frames.js";

/** After this many bytes of calls, a thread that is awake can start before the turn is over. */
const PUBLISH_AT_BYTES = 4 * 1024;

export interface ChannelOwner {
	readonly memory: MemoryLimits;
	readonly adaptive: AdaptiveLimits | undefined;
	readonly runTimeouts: RunTimeouts;
	function(index: number): FunctionSource;
	readonly classModules: ReadonlySet<string>;
	find(id: number): PoolCall | undefined;
	/** Removes and returns the call, because it is being completed now. */
	take(id: number): PoolCall | undefined;
	onResponse(channel: WorkerChannel, call: PoolCall, reply: Frame): void;
	onUpcall(channel: WorkerChannel, frame: Frame): void;
	channels(): readonly WorkerChannel[];
	onPreloaded(channel: WorkerChannel, reply: PreloadReply): void;
	/** Called when the thread has passed its limit of memory, or asks to be replaced because it is stale. */
	onSpent(channel: WorkerChannel, isStale: boolean): void;
	/** Called when everything that the thread has sent so far was processed. */
	onTurn(channel: WorkerChannel): void;
	/** Called before the thread is notified that a test skips time. */
	beforeSkip(): void;
}

export class WorkerChannel extends ChannelLoad implements UpcallOrigin {
	/** The number of replies and starts seen so far. */
	progress = 0;
	/** When the channel was created, by the pool's clock. */
	since = 0;
	worker: Worker | undefined;
	readonly guard: RequireGuard;
	/** What the thread needs to open its end. */
	readonly ends: ChannelEnds;
	readonly #owner: ChannelOwner;
	readonly #ports: ChannelPorts;
	readonly #sender: FrameSender;
	readonly ring: RingWriter;
	readonly unstarted: UnstartedFrames;
	readonly #replies: ReplyReader;
	/** Processes what the thread has sent. */
	readonly poll: () => void;
	/** For each function that the thread knows, with how many class modules it was defined. */
	readonly #sentFunctions: (number | undefined)[] = [];
	readonly #upcallFunctions: FunctionSource[] = [];
	/** Moves the thread's clock with that of this one. */
	readonly #unfollow = followCallTime((skipped) => {
		this.#owner.beforeSkip();
		this.#sender.send(encodeJsonFrame(FrameKind.control, skipped));
	});
	readonly #programs = new ChannelPrograms();
	isKilled = false;
	/** Why the node terminated the thread. Undefined if it did not, or did so on request. */
	verdict: SkeinError | undefined = undefined;

	/**
	 * @param origin half of the ids of the tasks that the thread spawns
	 * @param isOwnThread true if the other end is in this thread, too
	 */
	constructor(origin: number, isOwnThread: boolean, owner: ChannelOwner) {
		super(owner.memory);
		this.#ports = openPorts(isOwnThread);
		const { host: port, thread } = this.#ports;
		this.ends = { ...thread, ...allocateChannel(), origin };
		this.guard = new RequireGuard(this.ends.toThread);
		this.#owner = owner;
		this.ring = new RingWriter(openRing(this.ends.toThread));
		this.#sender = new FrameSender(this.ring, port, PUBLISH_AT_BYTES);
		this.#sender.onPlaced = (id, position) => {
			const call = owner.find(id);
			if (call !== undefined) call.position = position;
		};
		const movable = (call?: PoolCall) => (call?.channel === this && call.key === undefined ? call : undefined);
		const findMovable = (id: number): PoolCall | undefined => movable(owner.find(id));
		this.unstarted = new UnstartedFrames(this.ring, this.#sender, { findMovable, gone: (call) => this.gone(call) });
		this.#replies = new ReplyReader({
			ring: this.ends.toHost,
			port,
			sender: this.#sender,
			onFrame: this.#receive.bind(this),
			onTurn: () => owner.onTurn(this),
			// Only a real worker thread sets this word, so tests and simulations never spin.
			isLone: () => this.inFlight <= 1 && this.waiting <= 1 && this.ring.memory.words[WORD.own] !== 0,
		});
		this.poll = this.#replies.read;
	}

	get origin(): number {
		return this.ends.origin;
	}

	get messages(): number {
		return this.#sender.messages;
	}

	get closed(): boolean {
		return this.#sender.closed;
	}

	/** For how many milliseconds the thread's event loop has idled so far. 0 until the thread is known. */
	get idleMs(): number {
		// Bun does not measure it. A thread that counted as busy would begin its waiting tasks one by one.
		if (platform.isBun) return realClock.now();
		return this.worker?.performance.eventLoopUtilization().idle ?? 0;
	}

	get hasMadeCalls(): boolean {
		return this.#upcallFunctions.length > 0;
	}

	/** If the thread ended by itself while it was importing a module, the index of that module's function. Otherwise -1. */
	get endedLoading(): number {
		return this.isKilled ? -1 : Atomics.load(this.ring.memory.words, WORD.loads) - 1;
	}

	/** Whether a call can be sent now. */
	fits(frame: Frame): boolean {
		return this.#sender.fits(frame);
	}

	/** @param fits whether `fits` has just returned true */
	call(call: PoolCall, frame: Frame, fits = true): void {
		const isDefined = this.#sentFunctions[call.target] === this.#owner.classModules.size;
		if (!isDefined) this.define(call.target);
		setFrameCall(frame.view, frame.start, call.id);
		call.position = this.#sender.send(frame, fits && isDefined);
		call.channel = this;
		this.sent(call);
		if (call.isKept === true) this.#sender.send(encodeKeepRequest(call));
	}

	send(frame: Frame): void {
		this.#sender.send(frame);
	}

	/** Whether the thread has started the call. */
	hasStarted({ phase, position, id }: PoolCall): boolean {
		return phase === "started" || (phase === "sent" && position >= 0 && this.ring.hasStarted(position, id));
	}

	/** Wakes the thread. If its event loop is responsive, `ring.heartbeat` changes. */
	nudge(): void {
		this.#sender.nudge();
	}

	/** Withdraws a call. Returns false if the thread has started it. */
	withdraw(call: PoolCall): boolean {
		if (call.phase !== "sent") return false;
		const kept = this.#sender.blocked ? this.#sender.takeBack(call.id) : undefined;
		if (kept === undefined && !this.#sender.withdraw(call.position, call.id, true)) return false;
		this.gone(call);
		return true;
	}

	/**
	 * Withdraws the newer half of the calls that the thread has not started, and gives them to `other` in their order.
	 * @param capacity how many tasks `other` may take
	 * @param mayMove whether a call may go there, after this many others
	 */
	yieldHalf(other: WorkerChannel, capacity: number, mayMove: (call: PoolCall, moved: number) => boolean): void {
		if (this.movable === 0) return;
		const count = Math.min(capacity, Math.ceil(this.movable / 2));
		this.unstarted.takeNewest(count, mayMove, (call, frame) => other.call(this.movedAway(call), frame, false));
	}

	/** Withdraws all calls that the thread has not started and that another one can run. */
	reclaim(take: TakeCall): void {
		this.unstarted.takeAll(take);
	}

	findCall(id: number): PoolCall | undefined {
		return this.#owner.find(id);
	}

	function(index: number): FunctionSource | undefined {
		return this.#upcallFunctions[index];
	}

	get nestedRoot(): number {
		return Atomics.load(new Int32Array(this.ends.slots!), SLOT_WORD.root) - 1;
	}

	get hasUnreadFrames(): boolean {
		return this.#replies.hasUnread;
	}

	/** False if `poll` would find nothing to do. */
	get hasUnread(): boolean {
		return this.#replies.hasUnread || this.#sender.blocked || this.ring.left > 0;
	}

	/** Kills the child processes of its running tasks. Returns false if there are none. */
	endPrograms(isOver = false): boolean {
		const isActive = (call: number): boolean => this.#owner.find(call)?.channel === this;
		// The id of a thread that has exited may have been reused.
		return this.#programs.end(isOver ? 0 : Atomics.load(this.ring.memory.words, WORD.own), isActive);
	}

	kill(): void {
		this.isKilled = true;
		this.guard.terminate(this.worker);
	}

	/** Sends no more frames. The thread host ends the thread. */
	close(): void {
		this.#unfollow();
		this.#programs.close();
		this.#sender.closed = true;
		Atomics.store(this.ring.memory.words, WORD.closed, 1);
		this.#ports.host.close();
	}

	define(index: number): void {
		const count = this.#owner.classModules.size;
		if (this.#sentFunctions[index] === count) return;
		this.#sentFunctions[index] = count;
		const { id, module, classModules } = this.#owner.function(index);
		this.#sender.send(encodeDefinition({ index, id, module, classModules }));
	}

	preload(target: number): void {
		if (target >= 0) this.define(target);
		this.#sender.send(encodeJsonFrame(FrameKind.control, { preload: target } satisfies PreloadRequest));
	}

	/** Defines the function again, as if the thread did not know it. */
	redefine(index: number): void {
		this.#sentFunctions[index] = undefined;
		this.define(index);
	}

	#receive(frame: Frame): void {
		const kind = frameKind(frame.view, frame.start);
		if (kind >= FrameKind.items) this.#stream(kind, frame);
		else if (kind === FrameKind.call || kind === FrameKind.abort) this.#owner.onUpcall(this, frame);
		else if (kind === FrameKind.started) this.#started(frame);
		else if (kind === FrameKind.control) this.#control(decodeJsonFrame(frame) as MemoryResponse | PreloadReply);
		else if (kind === FrameKind.define) {
			const definition = decodeDefinition(frame);
			this.#upcallFunctions[definition.index] = definition;
		} else this.#reply(frame);
	}

	#control(message: MemoryResponse | PreloadReply): void {
		if ("preload" in message) this.#owner.onPreloaded(this, message);
		else this.memory.onUpdate(this, message);
	}

	/** A frame of a stream. It belongs to a call that the thread runs, or to one that the thread made. */
	#stream(kind: number, frame: Frame): void {
		this.progress += 1;
		// If this thread has become idle, another one may have got its work through a ring. The process must not exit before it knows.
		if (kind === FrameKind.directCalls) atTurnEnd(() => pollAll(this.#owner.channels()));
		if (kind >= FrameKind.itemsDown) this.#owner.onUpcall(this, frame);
		else this.#owner.find(frameCall(frame.view, frame.start))?.onStream(frame);
	}

	#started(frame: Frame): void {
		if (this.#programs.onUpdate(frame)) return;
		const call = this.#owner.find(frameCall(frame.view, frame.start));
		const event = frameTarget(frame.view, frame.start);
		if (event === TaskEvent.full || event === TaskEvent.stale) this.#owner.onSpent(this, event === TaskEvent.stale);
		else if (call === undefined) return;
		else if (event === TaskEvent.runs)
			this.#owner.runTimeouts.set(call, frameRemaining(frame.view, frame.start), this.poll);
		else if (event !== TaskEvent.begins) this.onTaskUpdate(call, event);
		if (call?.phase !== "sent" || event !== TaskEvent.begins) return;
		this.suspended(call);
		this.memory.awaits(call.target);
		this.#owner.adaptive?.onStarted(this, call);
		this.progress += 1;
	}

	#reply(frame: Frame): void {
		const call = this.#owner.take(frameCall(frame.view, frame.start));
		if (call === undefined) return;
		this.progress += 1;
		this.gone(call);
		if (call.epoch !== undefined) this.#owner.adaptive!.onFinished(this, call);
		this.#owner.onResponse(this, call, frame);
		if (call.isReleased !== true) call.onReply(frame);
	}
}

function pollAll(channels: readonly WorkerChannel[]): void {
	for (const channel of channels) if (channel.hasUnread) channel.poll();
}
