/** The caller's end of an awaited message that has gone into a ring. `arrived-message.ts` has the other end. */
import { type Frame, FrameKind, frameKind, type Timer } from "@skein/kernel";
import type { PeerCalls, PeerWriter } from "@skein/pool/thread";
import type { CallFailure, OutgoingCall } from "../call/outgoing-call.js";
import type { DirectHost } from "./direct-call.js";
import type { DirectRoute } from "./task-call.js";

/** What the messages of one link share. */
export interface RingSender {
	readonly host: DirectHost;
	readonly ring: PeerWriter;
	readonly calls: PeerCalls;
	/** Passes a frame to the task of the message. */
	sendDown(message: RingCall, frame: Frame): void;
	/** Called when no reply to the message can come any more. */
	release(message: RingCall): void;
}

export class RingCall implements DirectRoute {
	/** Names the message in frames. Unlike the id of its call, this is not reused while its task may run. */
	readonly sequence: number;
	readonly slot: number;
	/** That of its frame, or -1 when the ring no longer has that. */
	position = -1;
	readonly #link: RingSender;
	/** Undefined once the caller has an outcome. The task may still run. */
	#call: OutgoingCall | undefined;
	#graceTimer: Timer | undefined;

	constructor(link: RingSender, call: OutgoingCall, slot: number) {
		this.sequence = call.sequence >>> 0;
		this.slot = slot;
		this.#link = link;
		this.#call = call;
	}

	stop(reason: "abort" | "kill" | "deadline"): void {
		const { host, ring, calls } = this.#link;
		const now = host.clock.now();
		if (this.position >= 0 && ring.withdraw(this.position)) this.#link.release(this);
		else {
			calls.stop(this.slot, now, reason === "kill");
			ring.wake();
			if (reason === "abort") {
				// Another task may block that thread for longer.
				this.#graceTimer ??= host.clock.schedule(calls.grace(this.slot), () => this.#cancel(host.clock.now()));
				return;
			}
		}
		this.#cancel(now);
	}

	detach(): void {
		this.#link.calls.detach(this.slot);
	}

	send(frame: Frame): void {
		this.#link.sendDown(this, frame);
	}

	/**
	 * Gets the reply, and the reports before it.
	 * @param readAt when the thread began to read its batch
	 */
	onFrame(frame: Frame, readAt: number): void {
		const { caller, activity, clock } = this.#link.host;
		const kind = frameKind(frame.view, frame.start);
		if (kind < FrameKind.items) this.#link.release(this);
		const call = this.#call;
		if (call === undefined) return;
		if (kind >= FrameKind.items) return void caller.receive(call, frame);
		// The other thread may notice the deadline first.
		const now = kind === FrameKind.ok ? readAt : clock.now();
		const isCancelled = kind === FrameKind.cancelled || (kind !== FrameKind.ok && now >= call.deadline);
		if (call.abortAsked || isCancelled) return void this.#cancel(now);
		this.#end();
		activity.countReply(call, frame, elapsed(call, now));
		caller.receive(call, frame);
	}

	/** Called when the link has ended. */
	lose(failure: CallFailure): void {
		const { caller, activity, clock } = this.#link.host;
		const call = this.#call;
		if (call === undefined) return;
		if (call.abortAsked) return void this.#cancel(clock.now());
		this.#end();
		activity.countFailure(call, failure);
		caller.fail(call, failure);
	}

	#cancel(now: number): void {
		const { caller, activity } = this.#link.host;
		const call = this.#call!;
		const deadline = !call.abortAsked && now >= call.deadline;
		this.#end();
		activity.count(call, deadline ? "late" : "cancelled", elapsed(call, now));
		caller.fail(call, { kind: "cancelled", deadline });
	}

	#end(): void {
		this.#call = undefined;
		this.#graceTimer?.cancel();
		this.#link.host.activity.leaves();
	}
}

const elapsed = ({ deadline, timeout }: OutgoingCall, now: number): number => now - (deadline - timeout);
