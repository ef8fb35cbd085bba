/** Passes on the frames of one link: calls and aborts go to the node, and replies to the dispatcher. */
import type { Member } from "@skein/cluster";
import {
	AbortMode,
	bareFrame,
	CancelCause,
	type ControlMessage,
	eachFrame,
	type Frame,
	FrameKind,
	findAddress,
	findPreferredThread,
	findStreams,
	frameCall,
	frameKind,
	frameSections,
	frameTarget,
	type Link,
	readClaim,
	SkeinError,
} from "@skein/kernel";
import { AdmittedCall, CallIndex, type ReplySink } from "@skein/node";
import { failureFrame } from "@skein/pool";
import type { LinkAccess } from "../access/link-access.js";
import { claimToReserve } from "../call/call-choice.js";
import { firstTask, sendFrame } from "../call/send-frame.js";
import { keepResult } from "../kept/keep-result.js";
import { HeldCalls } from "./held-calls.js";
import type { RouterOptions } from "./router-options.js";

/** Reserved beyond `maxStreams`, so that a program's streams cannot shut out those of services, such as the events of actors. */
const RESERVED_STREAMS = 64;

export class LinkRouter implements ReplySink {
	reserved?: NonNullable<ReplySink["reserved"]>;
	readonly admitted = new CallIndex<AdmittedCall>();
	readonly #link: Link;
	readonly #peer: Member;
	readonly #options: RouterOptions;
	/** Calls that came while too many replies waited on the link. */
	#held: HeldCalls;
	#isFull = false;
	/** The number of CALL frames so far, modulo 2^32. */
	read = 0;
	/** The task of the first of them. */
	first = "";
	/** The ids of the calls that had not started when the link ended, and never will. */
	unbegun: readonly number[] = [];
	/** The number of calls that were held or admitted and are not completed yet. */
	#open = 0;
	/** The calls of the peer that run here and have streams. */
	readonly #streamed = new Set<number>();
	/** The errors of calls whose stream could not be sent. Each replaces the reply, because the peer uses an id again after one reply. */
	readonly #failed = new Map<number, unknown>();
	/** The last calls that the peer has withdrawn. It may not have got the replies when the link ends. */
	readonly #withdrawn = new Set<number>();

	constructor(link: Link, peer: Member, options: RouterOptions) {
		this.#link = link;
		this.#peer = peer;
		this.#options = options;
		this.access = options.access;
		this.#held = new HeldCalls(options.window);
	}

	/** @param afterFrames see `Environment` */
	attach(afterFrames?: () => void): void {
		this.#link.attach({
			onFrames: (bytes, start, end) => {
				eachFrame(bytes, start, end, this.#receive);
				afterFrames?.();
			},
			onControl: (message) => this.#control(message),
			onAllSent: () => this.#allSent(),
			onBusy: (busy) => this.#options.onBusy(this.#peer, busy),
			callsRead: () => this.read,
		});
	}

	/** Reservations belong to the link over which they were requested. */
	#control(message: ControlMessage): void {
		const { node, dispatcher, onControl } = this.#options;
		if (message.kind === "reserve") {
			const { id, amounts, gpus } = message;
			const problem =
				this.access?.findGpuProblem(amounts.gpu) ?? node.reserve(this, id, claimToReserve(amounts, gpus))?.message;
			this.#link.control({ kind: "reserved", id, reason: problem ?? "" });
		} else if (message.kind === "release") node.release(this, message.id);
		else if (message.kind === "reserved") dispatcher.gangs.onReserved(this.#link, message.id, message.reason);
		// Nodes older than 0.2.0 send control messages. A node that lacks the permission gets no response.
		else if (message.kind === "manage" && this.access?.may("change") === false) return;
		else if (message.kind === "explain" && this.access?.may("read") === false) return;
		else onControl(this.#peer, message);
	}

	/** Undefined if the peer may do everything. */
	access: LinkAccess | undefined;

	get caller(): string {
		return this.#peer.name;
	}

	/** The number of calls so far. Undefined while a call is unanswered or a reservation exists. */
	get use(): number | undefined {
		const { reserved }: ReplySink = this;
		return this.#open > 0 || (reserved !== undefined && reserved.size > 0) ? undefined : this.read;
	}

	/** Whether the peer waits for a call that is not internal, or for replies that could not be written yet. */
	get hasWork(): boolean {
		return this.#isFull || this.#held.size > 0 || this.admitted.all().some(({ isBusiness }) => !isBusiness);
	}

	/** Further calls do not count as read, so the peer places them again when the link closes (W52). */
	ignoreCalls(): void {
		const receive = this.#receive;
		this.#receive = (frame) => (frameKind(frame.view, frame.start) === FrameKind.call ? undefined : receive(frame));
	}

	/** Aborts the calls of the peer after its link has ended. */
	abandon(): void {
		this.unbegun = [...this.unbegun, ...this.#held.numbers(), ...this.#withdrawn, ...this.#options.node.abandon(this)];
		this.#held = new HeldCalls(this.#options.window);
	}

	/** Takes a frame of a stream that belongs to a call of the peer. */
	stream(frame: Frame): void {
		const call = frameCall(frame.view, frame.start);
		try {
			if (!this.#failed.has(call)) this.#options.dispatcher.streams.send(this.#link, frame);
		} catch (error) {
			if (this.admitted.find(call) !== undefined) this.#failed.set(call, error);
			this.#stop(call, AbortMode.abort);
		}
	}

	reply(frame: Frame): void {
		const call = frameCall(frame.view, frame.start);
		this.#open -= 1;
		if (this.#streamed.size > 0) this.#streamed.delete(call);
		try {
			if (this.#failed.size > 0 && this.#failed.has(call)) throw this.#failed.get(call);
			if (this.#options.dispatcher.streams.holdReply(this.#link, frame)) return;
			this.#isFull = !sendFrame(this.#link, frame);
		} catch (error) {
			this.#failed.delete(call);
			this.#respond(call, FrameKind.threw, error as SkeinError);
		}
	}

	/** Called when all replies have been sent. Calls are taken again, and the peer need not wait any longer either. */
	#allSent(): void {
		this.#isFull = false;
		this.#held.wasRead();
		while (!this.#isFull) {
			const held = this.#held.shift();
			if (held === undefined) break;
			this.#submit(held.frame);
			if (held.detached) this.#stop(held.call, AbortMode.detach);
			if (held.isKept) this.#stop(held.call, AbortMode.keep);
		}
		this.#options.dispatcher.streams.allSent(this.#link);
		this.#options.dispatcher.links.allSent(this.#link);
	}

	#receive = (frame: Frame): void => {
		const kind = frameKind(frame.view, frame.start);
		if (kind === FrameKind.call) this.#call(frame);
		else if (kind === FrameKind.abort) this.#abort(frame);
		else if (kind >= FrameKind.itemsDown) {
			const admitted = this.admitted.find(frameCall(frame.view, frame.start));
			if (admitted !== undefined) this.#options.node.stream(admitted, frame);
		} else this.#options.dispatcher.onReply(this.#link, frame);
	};

	/** Takes a call. If the caller does not read its replies, its calls are held in order, so that no further replies are created. */
	#call(frame: Frame): void {
		const { window } = this.#options;
		this.read = (this.read + 1) >>> 0;
		if (this.read === 1) this.#begin(frame);
		if (this.#withdrawn.size > 0) this.#withdrawn.delete(frameCall(frame.view, frame.start));
		if (this.#open >= window) this.#refuse(frame, `${window} calls are in flight`);
		else if (!this.#isFull && this.#held.size === 0) {
			this.#open += 1;
			this.#submit(frame);
		} else if (this.#held.add(frame)) this.#open += 1;
		else this.#refuse(frame, "it sends calls without reading the replies, and the buffer for those calls is full");
	}

	/** @throws SKEIN_LINK_TIMEOUT if the peer has been notified that none of these calls will start */
	#begin(frame: Frame): void {
		this.first = firstTask(frame);
		if (this.#options.isGivenUp?.(this.first) !== true) return;
		throw new SkeinError("SKEIN_LINK_TIMEOUT", `node ${this.#peer.name} has abandoned this link`);
	}

	#refuse({ view, start }: Frame, why: string): void {
		const message = `node ${this.#peer.name} exceeded the limits of its link: ${why}`;
		this.#countUnreadReply();
		this.#respond(frameCall(view, start), FrameKind.refused, new SkeinError("SKEIN_NODE_OVERLOADED", message));
	}

	#abort(frame: Frame): void {
		const call = frameCall(frame.view, frame.start);
		const mode = frameTarget(frame.view, frame.start);
		if (mode === AbortMode.withdraw) this.#withdraw(call);
		// Other modes are those of a later version.
		if (mode > AbortMode.detach && mode !== AbortMode.keep) return;
		const held = this.#held.find(call);
		if (held === undefined) this.#stop(call, mode as AbortMode);
		else if (mode === AbortMode.detach) held.detached = true;
		else if (mode === AbortMode.keep) held.isKept = true;
		else {
			this.#held.remove(call);
			this.#countUnreadReply();
			this.reply(bareFrame(FrameKind.cancelled, call));
		}
	}

	/** Withdraws a call if it has not started. If its reply was already sent, that reply is the only one. */
	#withdraw(call: number): void {
		const admitted = this.admitted.find(call);
		if (admitted === undefined && this.#held.remove(call) === undefined) return;
		this.#countUnreadReply();
		if (admitted === undefined) this.reply(bareFrame(FrameKind.cancelled, call, CancelCause.withdrawn));
		else if (!this.#options.node.withdraw(admitted)) {
			this.#isFull = !sendFrame(this.#link, bareFrame(FrameKind.started, call));
			return;
		}
		this.#withdrawn.add(call);
		if (this.#withdrawn.size > this.#options.window) this.#withdrawn.delete(this.#withdrawn.values().next().value!);
	}

	/** Stops a call. If it has already completed, there is nothing to stop. */
	#stop(call: number, mode: AbortMode): void {
		const admitted = this.admitted.find(call);
		if (admitted === undefined) return;
		if (mode === AbortMode.detach) admitted.detached = true;
		else if (mode === AbortMode.keep) keepResult(this.#options.node, admitted);
		else if (mode === AbortMode.kill) this.#options.node.kill(admitted);
		else this.#options.node.abort(admitted);
	}

	/** Counts the reply to a call that never ran. A peer that does not read its replies could otherwise fill this node's memory with them. */
	#countUnreadReply(): void {
		if (this.#isFull) this.#held.countUnread();
	}

	/** The frame must not be read afterwards, because its buffer may have been transferred to a thread. */
	#submit(frame: Frame): void {
		const call = frameCall(frame.view, frame.start);
		try {
			const target = frameTarget(frame.view, frame.start);
			const entry = this.#options.functions.list[target];
			if (entry === undefined) throw new SkeinError("SKEIN_FUNCTION_UNKNOWN", `no function has the index ${target}`);
			const admitted = new AdmittedCall(target, readClaim(frame), this, call);
			const { claim } = admitted;
			this.access?.check(entry, claim?.reservation ? { ...claim, ...this.reserved?.get(claim.reservation) } : claim);
			if (entry.service !== undefined || frameSections(frame.view, frame.start) !== 0) {
				admitted.host = this.#options.hosts?.of(entry, findAddress(frame)?.key);
				admitted.thread = findPreferredThread(frame);
				admitted.isServed = entry.service !== undefined;
			}
			const refusal = this.#admitStreams(frame, admitted) ?? this.#options.node.submit(admitted, frame);
			if (refusal === undefined) return;
			this.#streamed.delete(call);
			this.#refused(call, refusal);
		} catch (error) {
			this.#refused(call, error as SkeinError);
		}
	}

	#refused(call: number, error: SkeinError): void {
		this.#open -= 1;
		this.#respond(call, FrameKind.refused, error);
	}

	#admitStreams({ bytes, view, start }: Frame, { call, isServed }: AdmittedCall): SkeinError | undefined {
		if (frameSections(view, start) === 0 || findStreams(bytes, view, start) === undefined) return undefined;
		const max = this.#options.maxStreams + (isServed ? RESERVED_STREAMS : 0);
		if (this.#streamed.size < max) return void this.#streamed.add(call);
		const message = `${this.#streamed.size} streaming calls from node ${this.#peer.name} are running here, which is the limit for one link (limits.maxStreams)`;
		return new SkeinError("SKEIN_NODE_OVERLOADED", message);
	}

	#respond(call: number, kind: typeof FrameKind.refused | typeof FrameKind.threw, error: SkeinError): void {
		// A peer that does not read its replies would not read this either.
		if (kind === FrameKind.refused && !this.#isFull)
			this.#link.control({ kind: "state", state: this.#options.node.state() });
		const failure = failureFrame(kind, error, call);
		if (this.#options.dispatcher.streams.holdReply(this.#link, failure)) return;
		this.#isFull = !sendFrame(this.#link, failure);
	}
}
