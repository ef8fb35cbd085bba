/** The pending calls of a pool. Replies that the pool creates itself go through here, so that each call gets exactly one (P2). */
import { failureFrame } from "@skein/codec";
import {
	bareFrame,
	type Clock,
	type Frame,
	FrameKind,
	LostCause,
	type PoolCall,
	type SkeinError,
	SlotTable,
} from "@skein/kernel";
import { RunTimeouts } from "./run-timeouts.js";
import type { WorkerChannel } from "./worker-channel.js";

export interface OpenCallsOwner {
	/** Removes a call from the pool's queue. */
	dequeue(call: PoolCall): void;
	/** Called when a call that was asked to stop completes. */
	onStopped(call: PoolCall): void;
}

export class OpenCalls {
	/** By `PoolCall.id`. A channel removes the calls that its thread completes. */
	readonly table: SlotTable<PoolCall> = new SlotTable();
	readonly runTimeouts: RunTimeouts;
	readonly #owner: OpenCallsOwner;

	/** @param callClock the clock of `runTimeout` */
	constructor(owner: OpenCallsOwner, callClock: Clock) {
		this.#owner = owner;
		this.runTimeouts = new RunTimeouts(callClock);
	}

	respond(call: PoolCall, frame: Frame): void {
		this.table.delete(call.id);
		call.phase = "done";
		call.channel = undefined;
		if (call.aborted === true) this.#owner.onStopped(call);
		this.runTimeouts.clear(call);
		if (call.isReleased !== true) call.onReply(frame);
	}

	/**
	 * Completes a call that has not started as cancelled. Returns false if a thread has started it, or if it has
	 * completed.
	 */
	cancel(call: PoolCall): boolean {
		if (call.phase === "queued") this.#owner.dequeue(call);
		else if ((call.channel as WorkerChannel | undefined)?.withdraw(call) !== true) return false;
		this.respond(call, bareFrame(FrameKind.cancelled, call.id));
		return true;
	}

	/**
	 * Completes a call that its channel keeps, so that `OverdueTasks` still finds its task if that blocks the thread
	 * later.
	 */
	release(call: PoolCall): void {
		if (call.isReleased === true) return;
		call.isReleased = true;
		call.onReply(bareFrame(FrameKind.cancelled, call.id));
	}

	failAll(error: SkeinError, fails: (call: PoolCall) => boolean = () => true): void {
		for (const call of this.table.values()) {
			if (!fails(call)) continue;
			const kind = call.phase === "queued" ? FrameKind.refused : FrameKind.lost;
			if (call.phase === "queued") this.#owner.dequeue(call);
			const isUnread = (call.channel as WorkerChannel | undefined)?.withdraw(call) === true;
			this.respond(call, failureFrame(kind, error, call.id, isUnread ? LostCause.neverBegan : LostCause.mayHaveRun));
		}
	}

	/** Completes the calls that are still in a channel whose thread has ended. */
	loseAll(channel: WorkerChannel, error: SkeinError): void {
		for (const call of this.table.values()) {
			if (call.channel !== channel) continue;
			// The thread may not have exited yet. Only a call that was withdrawn will certainly never start.
			const cause = call.key === undefined && channel.withdraw(call) ? LostCause.neverBegan : LostCause.mayHaveRun;
			this.respond(call, failureFrame(FrameKind.lost, error, call.id, cause));
		}
	}
}
