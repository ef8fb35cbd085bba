/** The caller's record of one spawned task. It decodes the outcome for the handle that shows it. */
import { completeThrown, completeValue, decodeValue, lateValues, readFor, takeLate } from "@skein/codec";
import {
	CancelCause,
	creditFrame,
	type Frame,
	FrameKind,
	findPayload,
	formatTaskId,
	frameKind,
	frameTarget,
	frameTyped,
	isSkeinError,
	JoinError,
	KEPT,
	KEPT_STREAM,
	LOG_STREAM,
	REPORT_STREAM,
	SkeinError,
	TO_CALLEE,
} from "@skein/kernel";
import { mayHaveContext, type StreamInbox, takeContext } from "@skein/pool/thread";
import type { RegisteredFunction } from "@skein/registry";
import { CallInputs } from "../kept/call-arguments.js";
import { declineFrame, type KeptCall, readKeptFrame } from "../kept/kept-call.js";
import type { KeptOffer } from "../kept/object-store.js";
import { findSent } from "../kept/shared-value.js";
import type { CallPlan } from "./call-plan.js";
import { joinStacks, placeOf } from "./join-stacks.js";
import { type CallFailure, type Follower, type HandleOwner, OutgoingCall } from "./outgoing-call.js";
import { decodeFailure } from "./pending-calls.js";
import { ReportInboxes } from "./report-inboxes.js";
import { unawaitedFailures } from "./unawaited-failures.js";

/** The status of a call: `pending` until a node has it, then `running`, and finally its `Outcome`. */
export type TaskStatus = "pending" | "running" | "ok" | "threw" | "cancelled" | "lost";

export class SpawnedCall extends OutgoingCall {
	status: TaskStatus = "pending";
	/** The decoded result or the error. */
	value: unknown = undefined;
	/** The promise of the outcome with its two functions. The handle is that promise, and sets these fields. A call without a handle has only the functions. */
	promise: Promise<unknown> | undefined = undefined;
	resolve: ((value: unknown) => void) | undefined = undefined;
	reject: ((error: unknown) => void) | undefined = undefined;
	/** Whether anybody has awaited the promise or called `then` on it. */
	awaited = false;
	/** Undefined if the receiver cannot move. */
	late: Follower | undefined = undefined;
	readonly #owner: HandleOwner;
	/** Set if the result stays where it is created. */
	kept: KeptCall | undefined = undefined;
	/** Set while the call runs, if it has shared values or may have to be retried. */
	inputs: CallInputs | undefined = undefined;
	/** The task's reports and logs. Created when something arrives, or at the first access. */
	#reports: ReportInboxes | undefined = undefined;
	readonly #spawned: { stack?: string } | undefined;

	constructor(entry: RegisteredFunction, plan: CallPlan, owner: HandleOwner, spawned: { stack?: string } | undefined) {
		super(entry, plan);
		this.#owner = owner;
		this.#spawned = spawned;
		const context = mayHaveContext && entry.service === undefined ? takeContext() : undefined;
		if (context !== undefined) this.ownExtras().context = context;
		// Until the stack is formatted, it retains the objects whose methods were running. A long-lived background call would leak them.
		if (plan.background) void spawned?.stack;
	}

	get id(): string {
		return formatTaskId(this.#owner.origin, this.sequence);
	}

	get detached(): boolean {
		return this.extras.detached;
	}

	/** The task's reports in order, until the task ends. */
	progress(): StreamInbox {
		return this.#openReports().inbox(REPORT_STREAM);
	}

	/** The task's output in order, until the task ends. @throws SKEIN_TASK_LOGS if the caller did not ask for logs */
	logs(): StreamInbox {
		if (this.plan.logs) return this.#openReports().inbox(LOG_STREAM);
		const message = `task ${this.id} (${this.entry.id}) prints to the console of its node; to read its logs, spawn it with place().withLogs()`;
		throw new SkeinError("SKEIN_TASK_LOGS", message);
	}

	/** Resolves when the call has ended, whatever its outcome. This does not handle its error. */
	ended(then: () => void = ignore): Promise<void> {
		const { awaited } = this;
		const over = Promise.prototype.then.call(this.promise!, then, then) as Promise<void>;
		this.awaited = awaited;
		return over;
	}

	override get site(): { readonly stack?: string } | undefined {
		return this.#spawned;
	}

	override get reported(): unknown {
		return this.#reports?.latest(REPORT_STREAM);
	}

	/** A value that waits for a promise stays alive as long as the promise is pending. */
	override hold(args: readonly unknown[], frame: Frame, before: number): void {
		void this.ended(forget.bind(undefined, args));
		const values = findSent(before);
		if (values !== undefined) {
			this.inputs ??= new CallInputs();
			this.inputs.hold(this, values, frame);
		}
		if (this.extras.isKept && this.plan.idempotent) this.remember(frame);
	}

	override remember(frame: Frame): void {
		this.inputs ??= new CallInputs();
		this.inputs.remember(frame);
	}

	override onStream(frame: Frame): void {
		if (frameKind(frame.view, frame.start) !== FrameKind.items) return;
		if (frameTarget(frame.view, frame.start) === KEPT_STREAM) this.#onKept(readKeptFrame(frame));
		else this.#onReport(frame);
	}

	/** A caller with `onFirstReport` must not read `progress` or `logs` itself. */
	#onReport(frame: Frame): void {
		if (this.#reports === undefined) this.plan.overrides?.fence?.onFirstReport?.(this.progress());
		readFor(this.#owner.placer, () => this.#openReports().receive(frame));
	}

	#onKept(message: KeptOffer | string | undefined): void {
		if (typeof message === "string")
			this.#owner.send(this, (this.inputs ?? new CallInputs()).respondToLost(message, this));
		else if (this.kept === undefined || message === undefined) this.#owner.send(this, declineFrame(this.call));
		else this.kept.offered(message);
	}

	#openReports(): ReportInboxes {
		this.#reports ??= new ReportInboxes(this.state === "done", (stream, more) => {
			if (this.isRunning) this.#owner.send(this, creditFrame(TO_CALLEE.credit, this.call, stream, more));
		});
		return this.#reports;
	}

	settleReply(reply: Frame): void {
		const kind = frameKind(reply.view, reply.start);
		if (this.abortAsked || kind === FrameKind.cancelled) {
			const cause = this.abortAsked ? CancelCause.abort : frameTarget(reply.view, reply.start);
			if (cause === CancelCause.runTimeout) this.#exceededRunTimeout();
			else this.settleFailure({ kind: "cancelled", deadline: cause === CancelCause.deadline });
			return;
		}
		// A node refuses calls that its own tasks make in the same way.
		if (kind === FrameKind.refused) {
			this.settleFailure({ kind: "unplaced", error: decodeFailure(reply) });
			return;
		}
		if (kind === FrameKind.ok && this.kept !== undefined && frameTarget(reply.view, reply.start) === KEPT) {
			this.#finishWith(this.kept.taken());
			return;
		}
		try {
			const payload = findPayload(reply);
			if (kind === FrameKind.ok) {
				const value = this.entry.codec.decodeResult(payload, frameTyped(reply.view, reply.start));
				if (lateValues === undefined) this.#finish("ok", value);
				else this.#finishWith(completeValue(value, takeLate()!));
			} else {
				const error = decodeValue(payload.bytes, payload.start, payload.end);
				const unread = takeLate();
				if (this.late?.follows(error, true) === true || this.#waitsForLost(error)) return;
				if (unread === undefined) this.#threw(error);
				else void completeThrown(error, unread).then((whole) => this.state === "done" || this.#threw(whole));
			}
		} catch (error) {
			this.#finish("threw", error);
		}
	}

	/** Settles a call whose result needs no decoding. */
	succeed(value: unknown): void {
		this.#finish("ok", value);
	}

	settleFailure(failure: CallFailure): void {
		const { id: taskId } = this;
		const what = `task ${taskId} (${this.entry.id})`;
		const late = this.abortAsked ? undefined : this.late;
		if (failure.kind === "unplaced") {
			if (late?.follows(failure.error, false) === true) return;
			this.plan.overrides?.fence?.onRefused?.();
			// The call waited for the result of another one, which was aborted.
			const isAborted = failure.error instanceof JoinError && failure.error.code === "SKEIN_TASK_CANCELLED";
			const error = joinStacks(failure.error, this.#spawned, placeOf(this.id, this));
			this.#finish(isAborted ? "cancelled" : "threw", error);
		} else if (failure.kind === "lost") {
			const ran = failure.mayHaveRun ? "it may have run" : "it did not run";
			const node = this.node ?? this.to?.node;
			const message = `${what} was lost${node === undefined ? "" : ` on node ${node}`}, ${ran}: ${failure.error.message}`;
			const error = new JoinError("SKEIN_TASK_LOST", message, {
				taskId,
				mayHaveRun: failure.mayHaveRun,
				cause: failure.error,
			});
			const continues = failure.mayHaveRun ? late?.doubts(failure) : late?.follows(error, false);
			if (continues !== true) this.#finish("lost", error);
		} else if (failure.deadline) {
			const inherited = this.timeout === this.plan.timeout ? "" : " that remained of its parent task's deadline";
			const message = `${what} did not finish within the ${Math.ceil(this.timeout)} ms${inherited} and was aborted${whyOf(failure)}`;
			this.#finish("cancelled", new JoinError("SKEIN_TASK_DEADLINE", message, { taskId }));
		} else {
			this.#finish(
				"cancelled",
				new JoinError("SKEIN_TASK_CANCELLED", `${what} was aborted${whyOf(failure)}`, { taskId, cause: failure.error }),
			);
		}
	}

	#exceededRunTimeout(): void {
		const message = `task ${this.id} (${this.entry.id}) exceeded its runTimeout of ${this.plan.runTimeout} ms and was aborted`;
		this.#finish("cancelled", new JoinError("SKEIN_TASK_DEADLINE", message, { taskId: this.id }));
	}

	/** Returns true if the call is retried, when an argument that was lost has been computed again. */
	#waitsForLost(error: unknown): boolean {
		const decoded = this.inputs?.after(error, this);
		if (decoded === undefined) return false;
		this.retreat();
		// Another call may reuse the id meanwhile.
		this.call = -1;
		decoded.then(
			(args) => this.#owner.begin!(this as never, args),
			() => this.state === "done" || this.#finish("threw", error),
		);
		return true;
	}

	#threw(error: unknown): void {
		this.#finish("threw", joinStacks(error, this.#spawned, placeOf(this.id, this)));
	}

	/** The result takes time to read. The call may be aborted meanwhile. */
	#finishWith(value: Promise<unknown>): void {
		value.then(
			(whole) => this.state === "done" || this.#finish("ok", whole),
			(error: unknown) => this.state === "done" || this.#finish("threw", error),
		);
	}

	#finish(status: TaskStatus, value: unknown): void {
		this.finish();
		this.late?.ended();
		if (this.inputs !== undefined && status === "ok") this.kept?.onSucceeded(this.inputs);
		this.inputs = undefined;
		this.#reports?.end();
		this.status = status;
		this.value = value;
		if (status === "ok") this.resolve!(value);
		else this.#reject(status, value);
	}

	#reject(status: TaskStatus, value: unknown): void {
		this.kept?.drop();
		// If nobody awaits a failed call, the failure is printed. Unlike an ordinary promise, it does not end the
		// process.
		const { awaited } = this;
		this.promise?.catch(ignore);
		this.awaited = awaited;
		this.reject!(value);
		const isMeant = status === "cancelled" && !isSkeinError(value, "SKEIN_TASK_DEADLINE");
		if (!awaited && !this.detached && !isMeant) unawaitedFailures.note(this);
	}
}

const whyOf = ({ error }: CallFailure): string => (error === undefined ? "" : `: ${error.message}`);
const ignore = (): void => undefined;
/** Bound to a value, it refers to that value. A closure that does nothing with it may be simplified away. */
const forget = (_: unknown): void => undefined;
