/** A call that runs in the thread that has made it. The code that queues it calls `deliver` when its turn has come. */
import { type Clock, type Frame, FrameKind, frameKind, setFrameRemaining } from "@skein/kernel";
import type { Delivery, DirectRequest, DirectTasks, PlainCall, RunningTask } from "@skein/pool/thread";
import type { RegisteredFunction } from "@skein/registry";
import type { OutgoingCall } from "../call/outgoing-call.js";
import { isTimedTell } from "../call/tell-progress.js";
import type { DirectActivity } from "./direct-activity.js";
import type { CallSettler, DirectRoute, TaskCall } from "./task-call.js";

/** What all direct calls of a thread share. */
export interface DirectHost {
	readonly caller: CallSettler;
	readonly tasks: DirectTasks;
	readonly activity: DirectActivity;
	readonly clock: Clock;
}

/** False if the call has an option that only the node can honour, or needs a feature of its path. */
export function mayBeDirect({ plan, extras, hasStreams }: OutgoingCall): boolean {
	if (hasStreams || plan.logs || plan.background || plan.runTimeout > 0 || extras.isForRun || extras.isKept)
		return false;
	return plan.claim === undefined || (plan.claim.stopGrace !== undefined && Object.keys(plan.claim).length === 1);
}

/** Longer strings are encoded, so that the limits of the codec apply. */
const MAX_PLAIN_LENGTH = 65_536;

/** True if the arguments from `first` on cannot change, and all satisfy the contract. They need no encoding then. */
export function arePlain({ entry, extras }: OutgoingCall, args: readonly unknown[], first: number): boolean {
	for (let at = first; at < args.length; at += 1) if (!isPlain(args[at])) return false;
	return extras.context === undefined && entry.codec.generated?.checkArguments(args) === undefined;
}

const isPlain = (value: unknown): boolean =>
	typeof value === "number" ||
	(typeof value === "string" && value.length <= MAX_PLAIN_LENGTH) ||
	typeof value === "boolean" ||
	value === undefined ||
	value === null;

export class DirectCall implements DirectRoute, DirectRequest, Delivery {
	behind: Delivery | undefined = undefined;
	task = -1;
	overdueAt: number;
	readonly grace: number;
	readonly #host: DirectHost;
	readonly #fn: RegisteredFunction;
	/** Undefined once the caller has an outcome. The task may still run. */
	#record: TaskCall | undefined;
	/** Undefined once the call has left the queue. */
	#input: Frame | readonly unknown[] | undefined;
	#started = 0;
	/** True until the task has reached its first await. Its thread has just read the clock if it ends before that. */
	#isStarting = true;

	/** @param input a frame that nobody else uses, or plain arguments */
	constructor(host: DirectHost, record: TaskCall, fn: RegisteredFunction, input: Frame | readonly unknown[]) {
		const { plan, timeout, deadline } = record.call;
		this.#host = host;
		this.#record = record;
		this.#fn = fn;
		this.#input = input;
		this.grace = plan.claim?.stopGrace ?? host.tasks.stopGrace;
		this.overdueAt = timeout === 0 ? Number.POSITIVE_INFINITY : deadline + this.grace;
		record.route = this;
		host.activity.begins();
		if (timeout > 0) host.tasks.watch(timeout);
	}

	get parent(): RunningTask | undefined {
		return this.#record?.parent;
	}

	deliver(): void {
		const input = this.#input;
		if (input === undefined) return;
		const { tasks, caller } = this.#host;
		const { call } = this.#record!;
		this.#started = tasks.tasks.now;
		if (isTimedTell(call)) {
			call.deadline = this.#started + call.timeout;
			this.overdueAt = call.deadline + this.grace;
		} else if (isLate(call, this.#started)) return void this.#withdraw(true);
		this.#input = undefined;
		const remaining = call.timeout === 0 ? 0 : Math.min(Math.ceil(call.deadline - this.#started), 0xffff_ffff);
		if ("view" in input) {
			setFrameRemaining(input.view, input.start, remaining);
			tasks.start(this, this.#fn, input);
		} else {
			const plain: PlainCall = { args: input as unknown[], origin: caller.origin, sequence: call.sequence, remaining };
			tasks.start(this, this.#fn, plain);
		}
		this.#isStarting = false;
	}

	stop(reason: "abort" | "kill" | "deadline"): void {
		const { tasks, clock } = this.#host;
		if (this.#input !== undefined) return void this.#withdraw(reason === "deadline");
		tasks.abort(this, reason === "kill" ? 0 : this.grace);
		if (reason === "deadline") this.#cancel(true, clock.now() - this.#started);
	}

	send(frame: Frame): void {
		this.#host.tasks.receive(this, frame);
	}

	onValue(value: unknown): boolean {
		const { caller, activity, clock, tasks } = this.#host;
		const call = this.#record?.call;
		if (call === undefined || call.abortAsked || !isPlain(value)) return false;
		const now = this.#isStarting ? tasks.tasks.now : clock.now();
		if (isLate(call, now) || call.entry.codec.generated?.checkResult(value) !== undefined) return false;
		this.#record = undefined;
		activity.leaves();
		activity.count(call, "ok", now - this.#started);
		caller.succeed(call, value);
		return true;
	}

	onFrame(frame: Frame): void {
		const { caller, activity, clock } = this.#host;
		const kind = frameKind(frame.view, frame.start);
		if (kind < FrameKind.items) activity.leaves();
		const call = this.#record?.call;
		if (call === undefined) return;
		if (kind >= FrameKind.items) return void caller.receive(call, frame);
		const now = clock.now();
		const ran = now - this.#started;
		// No timer can fire while a task blocks the thread.
		if (isLate(call, now)) return void this.#cancel(true, ran);
		if (call.abortAsked || kind === FrameKind.cancelled) return void this.#cancel(false, ran);
		this.#record = undefined;
		activity.countReply(call, frame, ran);
		caller.receive(call, frame);
	}

	/** Called when the node has got the call, which has not started here. */
	protected leave(): void {
		this.#record!.route = undefined;
		this.#record = undefined;
		this.#input = undefined;
		this.#host.activity.leaves();
	}

	#withdraw(isLate: boolean): void {
		this.#input = undefined;
		this.#host.activity.leaves();
		this.#cancel(isLate, 0);
	}

	#cancel(isLate: boolean, ran: number): void {
		const { call } = this.#record!;
		const deadline = isLate && !call.abortAsked;
		this.#record = undefined;
		this.#host.activity.count(call, deadline ? "late" : "cancelled", ran);
		this.#host.caller.fail(call, { kind: "cancelled", deadline });
	}
}

const isLate = ({ timeout, deadline }: OutgoingCall, now: number): boolean => timeout > 0 && now >= deadline;
