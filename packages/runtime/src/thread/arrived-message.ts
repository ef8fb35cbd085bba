/** The messages that a thread has read from a ring, from their place in its inbox until their tasks have ended. */
import { failureFrame } from "@skein/codec";
import {
	bareFrame,
	type Frame,
	FrameKind,
	frameCall,
	frameKind,
	frameSequence,
	frameTarget,
	LostCause,
	SkeinError,
	setFrameCall,
	setFrameRemaining,
} from "@skein/kernel";
import {
	type Acknowledgement,
	type Delivery,
	type DirectRequest,
	type DirectTasks,
	decodeDefinition,
	type PeerCalls,
	type PeerReader,
	type RunningTask,
	type TellCounter,
} from "@skein/pool/thread";
import { findFunctionById } from "@skein/registry";

/** The caller may kill a task at any time. So the node examines the thread once it has been blocked for this long. */
const KILL_CHECK_MS = 1_000;

/** What the messages of one ring share. */
export interface RingReceiver {
	readonly reader: PeerReader;
	readonly calls: PeerCalls;
	/** Counts the writer's tells. */
	readonly tells: TellCounter;
	readonly tasks: DirectTasks;
	/** The task that serves the ring. */
	readonly task: RunningTask;
	/** The ids of functions, by the indexes that the writer has given them. */
	readonly ids: string[];
	/** The awaited messages whose tasks run, by their slots. */
	readonly running: (ArrivedCall | undefined)[];
	/** Whether the thread of the writer has ended. */
	readonly isWriterGone: boolean;
	reply(frame: Frame): void;
	/** Called once for each frame, when nothing more follows from it. */
	ended(): void;
}

abstract class ArrivedMessage implements Delivery, DirectRequest {
	behind: Delivery | undefined = undefined;
	task = -1;
	abstract overdueAt: number;
	abstract readonly parent: RunningTask | undefined;
	abstract readonly grace: number;
	readonly sequence: number;
	protected readonly ring: RingReceiver;
	/** Undefined once it is acknowledged. */
	protected frame: Frame | undefined;

	constructor(ring: RingReceiver, frame: Frame) {
		this.ring = ring;
		this.frame = frame;
		this.sequence = frameSequence(frame.view, frame.start);
	}

	deliver(): void {
		const { reader, ids } = this.ring;
		const frame = this.frame!;
		const isCall = frameKind(frame.view, frame.start) === FrameKind.call;
		if (!isCall) {
			const { index, id } = decodeDefinition(frame);
			ids[index] = id;
		}
		if (isCall && reader.claim(frame)) this.start(frame);
		else this.ring.ended();
		this.acknowledge(FrameKind.started);
	}

	abstract onValue(): boolean;

	onFrame(reply: Frame): void {
		const isLast = frameKind(reply.view, reply.start) < FrameKind.items;
		setFrameCall(reply.view, reply.start, this.sequence);
		this.ring.reply(reply);
		if (isLast) this.ring.ended();
	}

	protected start(frame: Frame): void {
		const { tasks, ids } = this.ring;
		const fn = findFunctionById(ids[frameTarget(frame.view, frame.start)]!);
		if (fn !== undefined && fn.isElsewhere !== true) return void tasks.start(this, fn, frame);
		const error = new SkeinError("SKEIN_TASK_LOST", "the thread of the actor was replaced");
		this.onFrame(failureFrame(FrameKind.lost, error, 0, LostCause.neverBegan));
	}

	protected acknowledge(as: Acknowledgement): void {
		if (this.frame !== undefined) this.ring.reader.acknowledge(this.frame, as);
		this.frame = undefined;
	}
}

/** A tell, or the definition of a function. */
export class ArrivedTell extends ArrivedMessage {
	overdueAt: number = Number.POSITIVE_INFINITY;
	readonly parent = undefined;
	readonly grace = 0;

	onValue(): boolean {
		if (this.frame === undefined) return false;
		this.ring.tells.confirm();
		this.acknowledge(FrameKind.ok);
		this.ring.ended();
		return true;
	}

	override onFrame(reply: Frame): void {
		const kind = frameKind(reply.view, reply.start);
		// Nobody reads the reports of a tell.
		if (kind >= FrameKind.items) return;
		if (kind === FrameKind.ok) this.ring.tells.confirm();
		// The writer expects a reply only after it has read this.
		this.acknowledge(FrameKind.started);
		super.onFrame(reply);
	}
}

/** An awaited message. Its slot is valid only from its start until its reply. */
export class ArrivedCall extends ArrivedMessage {
	readonly #slot: number;
	/** The end of the grace period for which the task was aborted, if it was. */
	#abortedUntil: number | undefined;

	constructor(ring: RingReceiver, frame: Frame) {
		super(ring, frame);
		this.#slot = frameCall(frame.view, frame.start);
	}

	/** So the node knows whose child processes to kill when it ends the thread. */
	get parent(): RunningTask {
		return this.ring.task;
	}

	get grace(): number {
		return this.ring.calls.grace(this.#slot);
	}

	get overdueAt(): number {
		return Math.min(this.#abortedUntil ?? Number.POSITIVE_INFINITY, this.ring.calls.overdueAt(this.#slot));
	}

	set overdueAt(time: number) {
		this.#abortedUntil = time;
	}

	/** Whether the caller has stopped the call, or its thread has ended. */
	isStopped(): boolean {
		const { calls, isWriterGone } = this.ring;
		return calls.isStopped(this.#slot) || (isWriterGone && !calls.isDetached(this.#slot));
	}

	/** Aborts the task if it is stopped or late, and again if a kill has shortened its grace period. */
	check(now: number): void {
		if (!this.isStopped() && now < this.ring.calls.deadline(this.#slot)) return;
		if (this.#abortedUntil === undefined || this.overdueAt < this.#abortedUntil) this.ring.tasks.abort(this);
	}

	onValue(): boolean {
		return false;
	}

	override onFrame(reply: Frame): void {
		if (frameKind(reply.view, reply.start) < FrameKind.items) this.ring.running[this.#slot] = undefined;
		super.onFrame(reply);
	}

	protected override start(frame: Frame): void {
		const { calls, tasks, running } = this.ring;
		const remaining = Math.ceil(calls.deadline(this.#slot) - tasks.tasks.now);
		if (remaining <= 0 || this.isStopped()) return void this.onFrame(bareFrame(FrameKind.cancelled, 0));
		running[this.#slot] = this;
		tasks.watch(Math.min(this.grace, KILL_CHECK_MS));
		setFrameRemaining(frame.view, frame.start, Math.min(remaining, 0xffff_ffff));
		super.start(frame);
	}
}
