/**
 * Sends calls where the scheduler decides, and brings each call to exactly one outcome.
 *
 * D1  a call that no node can take now waits, in order, until a change of the view helps it. At most `maxPending` calls
 *     wait.
 * D2  a call that no node could ever take fails at once, unless the address of a further node is still being dialled.
 * D3  a lost call is retried only if its function allows it, and on another node if there is one. So is a call for a
 *     durable run that has stopped at the signal of a shutdown, unless it has streams, or belongs to a map or a gang.
 * D4  a reply counts only if it comes over the link of the current attempt.
 * D5  a link carries at most `window` calls in flight. Further calls wait in order, at most `maxPending` in
 *     all.
 * D6  at its deadline, a call settles its handle on time, whatever the task, its thread or its node do. Only a burst of messages can move it (`TellProgress`).
 * D7  a call that has not started moves to a node that is idle (`Rebalancer`).
 */
import {
	AbortMode,
	type Explanation,
	type Frame,
	FrameKind,
	frameCall,
	frameKind,
	isSkeinError,
	type Link,
	type NodeView,
	type SkeinError,
} from "@skein/kernel";
import type { ReplySink } from "@skein/node";
import { keepResult } from "../kept/keep-result.js";
import { LinkStreams } from "../stream/link-streams.js";
import { CallMover, isWithdrawalResponse } from "./call-mover.js";
import { CallPlacing } from "./call-placing.js";
import type { DispatcherOptions } from "./dispatcher-options.js";
import { GangCalls } from "./gang-calls.js";
import { InDoubtCalls } from "./in-doubt-calls.js";
import { LinkCalls } from "./link-calls.js";
import { LocalCalls } from "./local-calls.js";
import type { CallFailure, OutgoingCall } from "./outgoing-call.js";
import { decodeFailure, mayHaveRun, PendingCalls } from "./pending-calls.js";
import { mayGoElsewhere } from "./placement-errors.js";
import { prepareRetry } from "./prepare-retry.js";
import { Rebalancer } from "./rebalancer.js";
import { repeatsForRun } from "./repeats-for-run.js";
import { RetainedFrames } from "./retained-frames.js";

export class Dispatcher implements ReplySink {
	readonly pending: PendingCalls;
	readonly #options: DispatcherOptions;
	/** The name of this node. */
	readonly #name: string;
	readonly #retained = new RetainedFrames();
	readonly links: LinkCalls;
	readonly #here: LocalCalls;
	readonly #placing: CallPlacing;
	readonly streams = new LinkStreams();
	readonly gangs: GangCalls;
	readonly doubts: InDoubtCalls;
	readonly mover: CallMover;
	readonly #rebalancer: Rebalancer;
	#closed: SkeinError | undefined;
	/** The number of replies that were dropped because they belong to an earlier attempt. */
	lateReplies = 0;
	retried = 0;

	constructor(options: DispatcherOptions) {
		this.#options = options;
		this.#name = options.node.description.name;
		this.#here = new LocalCalls(options, this.#retained, this);
		this.links = new LinkCalls(options, this.#retained, {
			failed: (call, error) => this.mover.takesBack(call) || this.#unplaced(call, error),
			gone: (call, frame) => this.#placing.queue.defer(call, frame),
			again: (call) => this.#placeAgain(call),
		});
		this.pending = new PendingCalls(options.clock, (call) => this.#expire(call));
		this.doubts = new InDoubtCalls(options, {
			isPending: (call) => this.pending.has(call),
			again: (call) => this.#placeAgain(call),
			lost: (call, cause, mayHaveRun) => this.#lost(call, cause, mayHaveRun),
		});
		this.gangs = new GangCalls(options, this.#retained, {
			sink: this,
			unplaced: (call, error) => this.#unplaced(call, error),
			send: (call, frame, node) => this.#send(call, frame, node, false),
		});
		this.#placing = new CallPlacing(options, this.#retained, {
			here: this.#here,
			gangs: this.gangs,
			send: (call, frame, node, preempts) => {
				if (this.doubts.holdsPlaced(call, node)) this.#retained.keep(call.call, frame);
				else this.#send(call, frame, node, preempts);
			},
			sendHere: (call, frame) => this.#sendHere(call, frame, false),
			unplaced: (call, error) => this.#unplaced(call, error),
		});
		this.mover = new CallMover(options, this.#retained, {
			links: this.links,
			// The call was accepted before, so `maxPending` does not apply.
			send: (call, frame, node) => this.#send(call, frame, node, false, Number.NEGATIVE_INFINITY),
			placing: this.#placing,
			cancel: (call) => this.#cancel(call, false),
		});
		this.#rebalancer = new Rebalancer(options, { pending: this.pending, mover: this.mover });
	}

	/** Takes a call that is in `pending`. Unless `frame` is large, it is valid only until this returns. */
	dispatch(call: OutgoingCall, frame: Frame): void {
		this.#options.log.begins(call, frame);
		if (this.#closed !== undefined) this.#fail(call, { kind: "cancelled", deadline: false, error: this.#closed });
		else if (call.to === undefined) this.#placing.place(call, frame, this.#placing.failing.names());
		else if (this.doubts.holds(call)) this.#retained.keep(call.call, frame);
		else this.#send(call, frame, call.to.node, false);
	}

	stop(call: OutgoingCall, mode: typeof AbortMode.abort | typeof AbortMode.kill): void {
		call.abortAsked = true;
		// While a call waits for a new address or reads its result, another one may have its slot.
		if (!this.pending.has(call)) call.call = -1;
		if (call.state === "local") this.#here.stop(call.here!, mode);
		else if (call.state === "remote") this.links.tell(call, mode);
		else if (call.state !== "done") this.#cancel(call, false);
	}

	/** From now on the call continues when this node ends, or when its link to the call's node ends. */
	detach(call: OutgoingCall): void {
		call.ownExtras().detached = true;
		this.links.tell(call, AbortMode.detach);
	}

	/** The result of the call stays on the node that runs it. */
	keep(call: OutgoingCall): void {
		call.ownExtras().isKept = true;
		if (call.here === undefined) this.links.tell(call, AbortMode.keep);
		else keepResult(this.#options.node, call.here);
	}

	/** The frame of a call that may have to be sent again. */
	frameOf(call: OutgoingCall): Frame | undefined {
		return this.pending.has(call) ? this.#retained.get(call.call) : undefined;
	}

	/** Gets a reply frame from this node's own threads. */
	reply(frame: Frame): void {
		this.onReply(undefined, frame);
	}

	stream(frame: Frame): void {
		this.onReply(undefined, frame);
	}

	/** Sends a frame of a stream associated with `call` to its task. */
	sendStreamFrame(call: OutgoingCall, frame: Frame): void {
		if (call.state === "remote") this.streams.send(call.link!, frame);
		else if (call.state === "local") this.#options.node.stream(call.here!, frame);
	}

	/** Gets a reply frame, or a frame of a stream of a call. `link` is undefined if it comes from this node. */
	onReply(link: Link | undefined, frame: Frame): void {
		const call = this.pending.get(frameCall(frame.view, frame.start));
		if (call === undefined || call.link !== link || call.state !== (link === undefined ? "local" : "remote")) {
			this.lateReplies += 1;
			this.pending.onLateFrame(link, frame);
			return;
		}
		const kind = frameKind(frame.view, frame.start);
		if (kind === FrameKind.lost) this.#lost(call, decodeFailure(frame), mayHaveRun(frame));
		else if (kind === FrameKind.refused) this.#refused(call, decodeFailure(frame));
		else if (kind >= FrameKind.items) {
			call.ownExtras().hasSpoken = true;
			call.onStream(frame);
			return;
		} else if (kind !== FrameKind.ok && isWithdrawalResponse(frame)) this.mover.onAnswer(call, kind);
		else {
			// The callee has read the whole call, so none of it is still being written.
			if (link !== undefined) this.#options.recycle(this.#retained.attachments(call.call));
			if (call.deadline !== 0 || kind === FrameKind.threw) this.pending.tells.onReply(call, kind);
			this.#placing.failing.answered(call, kind, frame);
			if (link !== undefined) this.links.leave(call);
			this.#drop(call);
			this.#options.log.answered(call, kind, frame);
			call.settleReply(frame);
		}
		if (this.#rebalancer.wantsReplies) this.#rebalancer.wake();
	}

	/**
	 * Called when a link has ended. The calls on it are lost, even if there is another link to the same node. Calls
	 * that the peer has not read, according to its last message, are placed again, like those that were still waiting
	 * for the link.
	 */
	onLinkLost(link: Link, cause: Error, callsRead?: number, node: string = link.peer.node.name): void {
		this.#placing.onLinkLost(node, callsRead === undefined);
		this.links.close(link);
		if (callsRead === undefined) this.links.probe(node);
		this.streams.close(link);
		this.gangs.onLinkLost(link);
		this.pending.onLinkLost(link);
		const calls = this.pending.callsOn(link);
		for (const call of calls) {
			if (this.links.mayGoAgain(call, callsRead)) this.#placeAgain(call);
			else if (callsRead === undefined && this.doubts.take(call, cause, calls.length)) {
				this.links.leave(call);
				call.doubt();
			} else this.#lost(call, cause, call.mayHaveBegun(callsRead));
		}
	}

	/** Called when the peer does not respond. Calls that were still waiting for their turn on the link go elsewhere. */
	onLinkSilent(link: Link): void {
		for (const call of this.pending.callsOn(link)) if (call.isQueued && call.to === undefined) this.#placeAgain(call);
	}

	/**
	 * Called when the view has changed. `node` is given if the change concerns one node only. Waiting calls that it can
	 * help are placed again.
	 */
	onViewChange(node?: NodeView): void {
		this.#placing.queue.wake(node);
		this.gangs.wake();
		if (node === undefined) this.#rebalancer.onMembers();
		else this.#rebalancer.wake();
	}

	explain(call: OutgoingCall): Explanation {
		return this.#placing.queue.explain(call);
	}

	/** Settles every pending call. */
	close(error: SkeinError): void {
		this.#closed = error;
		this.doubts.close();
		this.#rebalancer.close();
		const calls = this.pending.values();
		// The others stay in their windows, so that no queued call is sent in their place.
		for (const call of calls) if (call.isQueued) this.links.leave(call);
		for (const call of calls) this.#fail(call, { kind: "cancelled", deadline: false, error });
		this.pending.close();
	}

	#sendHere(call: OutgoingCall, frame: Frame, preempts: boolean): void {
		const refusal = this.#here.send(call, frame, preempts);
		if (refusal !== undefined) this.#refused(call, refusal, frame);
	}

	/** @param waiting how many calls count against `maxPending` besides those that wait for links */
	#send(call: OutgoingCall, frame: Frame, node: string, preempts: boolean, waiting?: number): void {
		if (this.#placing.failing.any) this.#placing.failing.tries(node);
		if (node === this.#name) this.#sendHere(call, frame, preempts);
		else this.links.send(call, frame, node, waiting ?? this.#placing.queue.size);
	}

	/** `frame` is the frame of the call, if the caller has it. */
	#refused(call: OutgoingCall, error: Error, frame?: Frame): void {
		const from = call.node!;
		this.links.leave(call);
		const sent = frame ?? this.#retained.get(call.call);
		this.#placing.failing.refused(from, call, error);
		if (this.mover.takesBack(call, frame)) return;
		if (call.abortAsked) this.#cancel(call, false);
		else if (!mayGoElsewhere(call, error) || sent === undefined) this.#unplaced(call, error);
		else if (!this.#placing.queue.defers(call, sent, error)) this.#placing.place(call, sent, [from]);
	}

	#lost(call: OutgoingCall, error: Error, mayHaveRun: boolean): void {
		const from = call.node!;
		this.links.leave(call);
		const evicted = isSkeinError(error, "SKEIN_TASK_EVICTED");
		const isInterrupted = evicted && error.details.hasStopped === true && repeatsForRun(call, this.frameOf(call));
		// An attempt at a durable run must not start twice with one fencing token. Its queue makes the next attempt.
		const mayRepeat = (call.plan.idempotent || isInterrupted) && call.plan.overrides?.fence === undefined;
		const again = evicted ? mayRepeat || !mayHaveRun : call.attempt - call.extras.evictions < call.plan.retries;
		const frame = again && call.to === undefined ? this.#retained.get(call.call) : undefined;
		if (frame !== undefined && !call.abortAsked && this.#closed === undefined) {
			prepareRetry(call, error, mayHaveRun);
			this.retried += 1;
			this.#placing.place(call, frame, [from]);
		} else if (call.abortAsked) this.#fail(call, { kind: "cancelled", deadline: false });
		else this.#fail(call, { kind: "lost", mayHaveRun: mayHaveRun || call.extras.mayHaveRun, error });
	}

	/** Settles the call at once, whether or not the task stops. The handle is settled first, so that no reply can overtake the timeout. */
	#expire(call: OutgoingCall): void {
		const { here } = call;
		this.links.tell(call, AbortMode.abort);
		this.pending.expectLateReply(call);
		this.#cancel(call, !call.abortAsked);
		if (here !== undefined) this.#here.stop(here, AbortMode.abort);
	}

	#cancel(call: OutgoingCall, deadline: boolean): void {
		this.links.leave(call);
		this.#fail(call, { kind: "cancelled", deadline });
	}

	#drop(call: OutgoingCall): void {
		if (call.state !== "returned") call.leave();
		this.pending.remove(call);
		this.#retained.drop(call.call);
		if (call.extras.hasWaited) this.#placing.queue.leave(call);
		if (call.plan.gang) this.gangs.leave(call);
	}

	#placeAgain(call: OutgoingCall): void {
		this.links.leave(call);
		if (call.abortAsked) return void this.#cancel(call, false);
		call.retreat();
		this.dispatch(call, this.#retained.get(call.call)!);
	}

	#unplaced(call: OutgoingCall, error: Error): void {
		this.#fail(call, { kind: "unplaced", error });
	}

	#fail(call: OutgoingCall, failure: CallFailure): void {
		this.#drop(call);
		this.#options.log.failed(call, failure);
		call.settleFailure(failure);
	}
}
